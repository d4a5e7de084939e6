// The last rows of a map with several channels. A chain of them passes over an image within the processor's cache.

#pragma once

#include "arithmetic.h"

namespace mdflow {
namespace {

class Band {
    const int height, width, channels, kept;
    int next = -1;

  public:
    static constexpr int BESIDE = 16;                                            // columns that can be read on both sides
    const Index stride = (((width + 31) / 32 * 32 + 2 * BESIDE) / 16 | 1) * 16;  // odd, or channels would evict each other

    Band(int height, int width, int channels, int kept) : height(height), width(width), channels(channels), kept(kept) {}

    // Its first channel. Beyond its edges the map goes on as it ends.
    float *operator[](int y) const
    {
        return numbers.get() + std::clamp(y, 0, height - 1) % kept * channels * stride + BESIDE;
    }

    // Calls make(y, row) for those rows from `first` to `last` that have not been made; `first` must never fall.
    template <class Make> void fill(int first, int last, Make make)
    {
        for (next = std::max({next, first, 0}); next <= std::min(last, height - 1); next++) {
            float *row = (*this)[next];
            make(next, row);
            for (int c = 0; c < channels; c++, row += stride) {
                const Lanes left = row[0] - Lanes{}, right = row[width - 1] - Lanes{};
                for (int x = 0; x < BESIDE; x += LANES) store(row - BESIDE + x, left), store(row + width + x, right);
            }
        }
    }

  private:
    Buffer<float> numbers = Buffer<float>::zeros(kept * channels * stride);
};

}  // namespace
}  // namespace mdflow
