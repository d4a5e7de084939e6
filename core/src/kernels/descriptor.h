// What each pixel of an image looks like, in eight bytes: four of colour and four of pattern. Registers hold the rows of a
// patch, so two patches are compared in a few instructions.

#pragma once

#include "band.h"

namespace mdflow {
namespace {

constexpr int MARGIN = 4;             // pixels around the image, as its border: patches of cells at the edge reach into them
constexpr int PIXELS = REGISTER / 8;  // in a register
constexpr float FAINT = 8;            // gray levels: a larger difference says little more than its sign, in any light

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
    const uint64_t *at(Index y, Index x) const { return first + y * stride + x; }
};

inline uint32_t softened(float difference) { return int(128.5f + 127 * difference / (std::abs(difference) + FAINT)); }
inline uint32_t tint(int difference) { return std::clamp(128 + difference + (difference >> 1), 0, 255); }

// lines: the gray levels of five rows around this one, which can be read two pixels beyond their ends.
inline void describe_row(const uint32_t *__restrict pixels, const float *const *lines, uint32_t *__restrict to, int width)
{
    const float *top = lines[0], *above = lines[1], *own = lines[2], *under = lines[3], *bottom = lines[4];
    for (Index x = 0; x < width; x++) {
        const float near = 0.25f * (own[x - 1] + own[x + 1] + above[x] + under[x]);
        const float far = 0.25f * (own[x - 2] + own[x + 2] + top[x] + bottom[x]);
        const int level = own[x] + 0.5f, pixel = pixels[x];
        to[2 * x] = level | tint((pixel & 255) - level) << 8 | tint((pixel >> 8 & 255) - level) << 16 |
                    tint((pixel >> 16 & 255) - level) << 24;
        to[2 * x + 1] = softened(own[x + 1] - own[x - 1]) | softened(under[x] - above[x]) << 8 |
                        softened(own[x] - near) << 16 | softened(0.5f * (own[x] + near) - far) << 24;
    }
}

// image: (height, width) pixels of R, G, B and a byte that is not read; looks: with MARGIN around.
inline void describe_looks(const uint32_t *image, uint64_t *looks, int height, int width)
{
    const Index stride = width + 2 * MARGIN;
    in_bands(height, 10 * width, [=](int first, int last) {
        Band gray(height, width, 1, 5);
        for (int y = first; y < last; y++) {
            gray.fill(y - 2, y + 2, [=](Index y, float *__restrict to) {
                const uint32_t *from = image + y * width;
                for (int x = 0; x < width; x++)
                    to[x] =
                        0.299f * int(from[x] & 255) + 0.587f * int(from[x] >> 8 & 255) + 0.114f * int(from[x] >> 16 & 255);
            });
            const float *lines[] = {gray[y - 2], gray[y - 1], gray[y], gray[y + 1], gray[y + 2]};
            uint64_t *line = looks + (y + MARGIN) * stride + MARGIN;
            describe_row(image + Index(y) * width, lines, reinterpret_cast<uint32_t *>(line), width);
            for (int x = 0; x < MARGIN; x++)
                std::memcpy(line - 1 - x, line, sizeof *line), std::memcpy(line + width + x, line + width - 1, sizeof *line);
        }
    });
    for (Index y = 0; y < MARGIN; y++) {
        std::copy_n(looks + MARGIN * stride, stride, looks + y * stride);
        std::copy_n(looks + (height + MARGIN - 1) * stride, stride, looks + (height + MARGIN + y) * stride);
    }
}

}  // namespace
}  // namespace mdflow
