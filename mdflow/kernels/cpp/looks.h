// What each pixel of an image looks like, in eight bytes: four of colour and four of pattern. A register holds a row of a
// patch, so two patches are compared in a few instructions.

#pragma once

#include <immintrin.h>

#include <algorithm>
#include <cstdint>

constexpr int MARGIN = 4;  // pixels around the image, as its border: patches of cells at the edge reach into them

struct Looks {
    const uint64_t *first;
    int height, width, stride;
    int rows, columns;  // of cells, which have 2x2 pixels

    Looks(const uint64_t *padded, int height, int width)
        : first(padded + MARGIN * (width + 2 * MARGIN + 1)),
          height(height),
          width(width),
          stride(width + 2 * MARGIN),
          rows((height + 1) / 2),
          columns((width + 1) / 2)
    {
    }
    const uint64_t *at(long y, long x) const { return first + y * stride + x; }
};

static inline __m256i four_pixels(const uint64_t *from) { return _mm256_loadu_si256((const __m256i *)from); }

// In this order what is no number becomes `low`.
static inline float within(float value, float low, float high) { return std::min(std::max(low, value), high); }
