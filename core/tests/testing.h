// What the tests share. They run in this folder, and end with the status 1 if a check fails.

#pragma once

#include <mdflow.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#define CHECK(holds) ((holds) ? void() : (std::printf("%s:%d: not %s\n", __FILE__, __LINE__, #holds), std::exit(1)))

inline const char *const PRESETS[] = {"fastest", "fast", "balanced", "best"};
inline const char *const NETWORKS[] = {"half", "full", "headless"};  // the FastFlowNets in this file:
inline const char NETWORKS_FILE[] = "recorded/fastflownet.mdflow";

// The file of a preset or a network; `presets` is null for the built-in ones.
inline const char *file_with(const char *name, const char *presets = nullptr)
{
    for (const char *network : NETWORKS)
        if (name && !std::strcmp(name, network)) return NETWORKS_FILE;
    return presets;
}

template <class Number> std::vector<Number> content(const std::string &path)
{
    std::FILE *file = std::fopen(path.c_str(), "rb");
    CHECK(file && !std::fseek(file, 0, SEEK_END));
    std::vector<Number> numbers(std::ftell(file) / sizeof(Number));
    std::rewind(file);
    CHECK(std::fread(numbers.data(), sizeof(Number), numbers.size(), file) == numbers.size());
    std::fclose(file);
    return numbers;
}

// A patch that moves over a texture that turns, in RGB; or the upper left corner of that.
struct Frames {
    static constexpr int WIDTH = 203, HEIGHT = 150;
    const std::vector<uint8_t> files[2] = {content<uint8_t>("recorded/1.ppm"), content<uint8_t>("recorded/2.ppm")};
    mdflow_image one, two;

    Frames(int width = WIDTH, int height = HEIGHT)
    {
        for (int i = 0; i < 2; i++)
            (i ? two : one) = {&files[i][files[i].size() - 3 * WIDTH * HEIGHT], width, height, 3 * WIDTH, MDFLOW_RGB};
    }
};

struct Context {
    mdflow_context *context = nullptr;
    mdflow_error error;
    mdflow_status status;

    explicit Context(const mdflow_options &options) : status(mdflow_create(&options, &context, &error)) {}
    explicit Context(const char *preset, int threads = 1, const char *instructions = nullptr)
        : Context(mdflow_options{preset, file_with(preset), nullptr, 0, threads, MDFLOW_STILL, instructions})
    {
    }
    ~Context() { mdflow_destroy(context); }

    std::vector<float> flow(const mdflow_image &one, const mdflow_image &two)
    {
        std::vector<float> found(size_t(2) * one.width * one.height);
        const mdflow_outputs outputs = {found.data()};
        CHECK(mdflow_compute(context, &one, &two, nullptr, &outputs, &error) == MDFLOW_OK && !error.text[0]);
        return found;
    }
};
