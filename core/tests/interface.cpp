// What mdflow.h promises: formats, sizes, outputs, and a status with a sentence for all that is wrong.

#include <algorithm>
#include <cmath>

#include "testing.h"

bool refused(const mdflow_options &options, mdflow_status status, const char *words)
{
    const Context made(options);
    return made.status == status && !made.context && std::strstr(made.error.text, words);
}

void bad_options()
{
    mdflow_context *context;
    CHECK(mdflow_create(nullptr, nullptr, nullptr) == MDFLOW_BAD_ARGUMENT);
    CHECK(mdflow_create(nullptr, &context, nullptr) == MDFLOW_OK && !std::strcmp(mdflow_preset(context), "balanced"));
    mdflow_destroy(context), mdflow_destroy(nullptr);
    CHECK(refused({"quick"}, MDFLOW_BAD_ARGUMENT, "no preset 'quick'; choose from balanced, fastest"));
    CHECK(refused({"fast", "a", "b", 1}, MDFLOW_BAD_ARGUMENT, "as a file and as a buffer"));
    CHECK(refused({"fast", nullptr, nullptr, 9}, MDFLOW_BAD_ARGUMENT, "is NULL"));
    for (const int threads : {-1, MDFLOW_MAX_THREADS + 1})
        CHECK(refused({"fast", nullptr, nullptr, 0, threads}, MDFLOW_BAD_ARGUMENT, "threads"));
    CHECK(refused({"fast", nullptr, nullptr, 0, 1, 2}, MDFLOW_BAD_ARGUMENT, "background"));
    CHECK(refused({"fast", nullptr, nullptr, 0, 1, 0, "mmx"}, MDFLOW_BAD_ARGUMENT, "'mmx' cannot be used"));
}

void weights()
{
    const char *path = "../weights/presets.mdflow";
    std::vector<uint8_t> bytes = content<uint8_t>(path);
    const Frames frames(40, 30);
    const std::vector<float> flow = Context("fastest").flow(frames.one, frames.two);
    CHECK(Context(mdflow_options{"fastest", path}).flow(frames.one, frames.two) == flow);
    CHECK(Context(mdflow_options{"fastest", nullptr, bytes.data(), bytes.size()}).flow(frames.one, frames.two) == flow);
    CHECK(refused({nullptr, "missing.mdflow"}, MDFLOW_BAD_WEIGHTS, "'missing.mdflow' cannot be read"));
    CHECK(refused({nullptr, "recorded"}, MDFLOW_BAD_WEIGHTS, "cannot be read"));
    CHECK(refused({nullptr, "recorded/1.ppm"}, MDFLOW_BAD_WEIGHTS, "no .mdflow file"));
    CHECK(refused({nullptr, nullptr, bytes.data(), 0}, MDFLOW_BAD_WEIGHTS, "no .mdflow file"));
    CHECK(refused({nullptr, nullptr, bytes.data(), 1000}, MDFLOW_BAD_WEIGHTS, "1000 bytes of"));
    bytes[5000]++;
    CHECK(refused({nullptr, nullptr, bytes.data(), bytes.size()}, MDFLOW_BAD_WEIGHTS, "damaged"));
    bytes[8] = 10;
    CHECK(refused({nullptr, nullptr, bytes.data(), bytes.size()}, MDFLOW_BAD_WEIGHTS, "version 10"));
}

void bad_frames()
{
    const Frames frames(40, 30);
    Context fast("fast");
    const std::vector<float> expected = fast.flow(frames.one, frames.two);
    std::vector<float> flow(expected.size());
    const mdflow_outputs outputs = {flow.data()}, none = {};
    const auto says = [&](const mdflow_image *image, const mdflow_outputs *to, const char *words) {
        return mdflow_compute(fast.context, &frames.one, image, nullptr, to, &fast.error) == MDFLOW_BAD_ARGUMENT &&
               std::strstr(fast.error.text, words);
    };
    const uint8_t *pixels = frames.two.pixels;
    const std::pair<mdflow_image, const char *> wrong[] = {{{nullptr, 40, 30, 40}, "NULL"},
                                                           {{pixels, 0, 30, 40}, "0 wide"},
                                                           {{pixels, 40, -1, 40}, "-1 high"},
                                                           {{pixels, MDFLOW_MAX_SIDE + 1, 1, 40000}, "sides of 1 to"},
                                                           {{pixels, 9000, 9000, 9000}, "at most"},
                                                           {{pixels, 40, 30, 119, MDFLOW_RGB}, "stride of 119"},
                                                           {{pixels, 40, 30, size_t(-40)}, "-40"},
                                                           {{pixels, 40, 30, 200, 7}, "format 7"},
                                                           {{pixels, 40, 30, 40, MDFLOW_GRAY16}, "at least 80"},
                                                           {{pixels, 40, 30, 0, MDFLOW_GRAY_FLOAT}, "differ in depth"},
                                                           {{pixels, 41, 30, 200}, "same size"}};
    for (const auto &[image, words] : wrong) CHECK(says(&image, &outputs, words));
    CHECK(says(nullptr, &outputs, "NULL") && says(&frames.two, nullptr, "outputs") && says(&frames.two, &none, "outputs"));
    CHECK(mdflow_compute(nullptr, &frames.one, &frames.two, nullptr, &outputs, nullptr) == MDFLOW_BAD_ARGUMENT);
    CHECK(fast.flow(frames.one, frames.two) == expected);
}

// Of the recorded frames with these of their channels for each pixel.
std::vector<float> flow_as(int format, const std::vector<int> &channels)
{
    const Frames frames(67, 40);
    std::vector<uint8_t> bytes[2];
    mdflow_image images[2];
    for (int i = 0; i < 2; i++) {
        const mdflow_image &from = i ? frames.two : frames.one;
        for (int pixel = 0; pixel < 67 * 40; pixel++)
            for (const int c : channels) bytes[i].push_back(from.pixels[pixel / 67 * from.stride + pixel % 67 * 3 + c]);
        images[i] = {bytes[i].data(), 67, 40, 0, format};
    }
    return Context("fast").flow(images[0], images[1]);
}

void formats()
{
    const Frames frames(67, 40);
    const std::vector<float> flow = Context("fast").flow(frames.one, frames.two);
    CHECK(flow_as(MDFLOW_BGR, {2, 1, 0}) == flow && flow_as(MDFLOW_RGB, {2, 1, 0}) != flow);
    CHECK(flow_as(MDFLOW_RGBA, {0, 1, 2, 1}) == flow && flow_as(MDFLOW_BGRA, {2, 1, 0, 0}) == flow);
    CHECK(flow_as(MDFLOW_GRAY, {1}) == flow_as(MDFLOW_RGB, {1, 1, 1}));
}

// Their green as numbers from `black` on, in steps of `unit`, at an odd address.
template <class Number> void deep_gray(int format, float black, float unit)
{
    const Frames frames(67, 40);
    std::vector<uint8_t> bytes(1 + 2 * 67 * 40 * sizeof(Number));
    for (int i = 0; i < 2 * 67 * 40; i++) {
        const mdflow_image &from = i < 67 * 40 ? frames.one : frames.two;
        const Number value = black + unit * from.pixels[i / 67 % 40 * from.stride + i % 67 * 3 + 1];
        std::memcpy(&bytes[1 + i * sizeof value], &value, sizeof value);
    }
    const mdflow_image one = {&bytes[1], 67, 40, 0, format}, two = {&bytes[1 + bytes.size() / 2], 67, 40, 0, format};
    Context fast("fast", 2);
    std::vector<float> flow = fast.flow(one, two), expected = flow_as(MDFLOW_GRAY, {1});
    double off = 0;
    for (size_t i = 0; i < flow.size(); i++) off += std::abs(flow[i] - expected[i]) / flow.size();
    CHECK(off < 0.1);
    mdflow_compute_args args = {sizeof args, one, two, nullptr, {flow.data()}, black, black + 255 * unit};
    CHECK(mdflow_compute_ex(fast.context, &args, nullptr) == MDFLOW_OK && flow == expected);
    for (const float white : {black, NAN, INFINITY})
        args.white = white, CHECK(mdflow_compute_ex(fast.context, &args, nullptr) == MDFLOW_BAD_ARGUMENT);
}

void structs_of_a_later_header()
{
    struct {
        mdflow_create_args known;
        size_t added;
    } args = {{sizeof args, {"fast"}}, 0};
    mdflow_context *context;
    mdflow_error error;
    CHECK(mdflow_create_ex(&args.known, &context, &error) == MDFLOW_OK && !std::strcmp(mdflow_preset(context), "fast"));
    CHECK(mdflow_compute_ex(context, nullptr, &error) == MDFLOW_BAD_ARGUMENT);
    mdflow_destroy(context);
    args.added = 1;
    CHECK(mdflow_create_ex(&args.known, &context, &error) && !context && std::strstr(error.text, "later library"));
    args.known.struct_size = 0;
    CHECK(mdflow_create_ex(&args.known, &context, &error) && std::strstr(error.text, "struct_size is 0"));
}

void sizes_in_a_video()
{
    for (const char *preset : PRESETS) {
        Context context(preset, 2);
        for (const auto &[width, height] : {std::pair{1, 1}, {2, 1}, {1, 37}, {90, 2}, {3, 3}, {17, 16}, {33, 35}}) {
            const Frames frames(width, height);
            context.flow(frames.two, frames.one);
            const std::vector<float> flow = context.flow(frames.one, frames.two);
            CHECK(std::all_of(flow.begin(), flow.end(), [](float length) { return std::abs(length) < 200; }));
        }
    }
}

// The context keeps its work on frame 2, which must change no flow, also where the caller has changed that frame since.
void frames_of_a_video()
{
    for (const char *preset : {"fast", "balanced", "half"}) {
        const Frames frames(128, 100);
        Context context(preset, 2);
        const std::vector<float> forth = context.flow(frames.one, frames.two);
        CHECK(context.flow(frames.two, frames.one) == Context(preset).flow(frames.two, frames.one));
        CHECK(context.flow(frames.one, frames.two) == forth);
        std::vector<uint8_t> bytes(frames.two.pixels, frames.two.pixels + 100 * frames.two.stride);
        mdflow_image changed = frames.two;
        changed.pixels = bytes.data(), context.flow(frames.one, changed);
        bytes[99 * changed.stride + 3 * 127] ^= 128;
        CHECK(context.flow(changed, frames.one) == Context(preset).flow(changed, frames.one));
    }
}

void both_ways()
{
    const Frames frames(128, 100);
    Context fast("fast");
    std::vector<float> back(2 * 128 * 100), confidence(128 * 100);
    std::vector<uint8_t> hidden(128 * 100);
    const mdflow_outputs outputs = {nullptr, hidden.data(), confidence.data(), back.data()};
    CHECK(mdflow_compute(fast.context, &frames.one, &frames.two, nullptr, &outputs, nullptr) == MDFLOW_OK);
    CHECK(back == fast.flow(frames.two, frames.one));
    CHECK(hidden[25 * 128 + 40] == 0 && confidence[25 * 128 + 40] > 0.9);
    CHECK(std::count(&hidden[70 * 128 + 60], &hidden[70 * 128 + 75], 255) > 0);  // before the patch, which moves left
}

int main()
{
    bad_options(), weights(), bad_frames(), formats(), sizes_in_a_video(), both_ways(), structs_of_a_later_header();
    frames_of_a_video();
    deep_gray<uint16_t>(MDFLOW_GRAY16, 29000, 3), deep_gray<float>(MDFLOW_GRAY_FLOAT, -0.01f, 1e-4f);
}
