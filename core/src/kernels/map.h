// The feature maps of the networks.

#pragma once

#include "arithmetic.h"

namespace mdflow {
namespace {

// Channels lie last; a row that a convolution reads has at least 32 numbers.
struct Map {
    int height = 0, width = 0, channels = 0;
    Buffer<float> numbers;
    float largest = 0;  // of their sizes; 0: not known

    Map() = default;
    Map(int height, int width, int channels) : height(height), width(width), channels(channels), numbers(size()) {}
    static Map zeros(int height, int width, int channels)
    {
        Map map(height, width, channels);
        std::fill_n(map[0], map.size(), 0.0f);
        return map;
    }
    Index cells() const { return Index(height) * width; }
    Index size() const { return cells() * channels; }
    float *operator[](Index cell) const { return numbers.get() + cell * channels; }
    float *at(Index y, Index x) const { return (*this)[y * width + x]; }
};

}  // namespace
}  // namespace mdflow
