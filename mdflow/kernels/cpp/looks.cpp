// The looks of an image (looks.h).

#include "looks.h"

#include <cmath>
#include <memory>
#include <vector>

constexpr float FAINT = 8;  // gray levels: a larger difference says little more than its sign, in any light

static inline uint32_t softened(float difference) { return int(128.5f + 127 * difference / (std::abs(difference) + FAINT)); }
static inline uint32_t tint(int difference) { return std::clamp(128 + difference + (difference >> 1), 0, 255); }

// image: (height, width) pixels of R, G, B and a byte that is not read; looks: with MARGIN around.
extern "C" void describe_looks(const uint32_t *image, uint64_t *looks, long height, long width, int threads)
{
    const long stride = width + 2 * MARGIN;
    const std::unique_ptr<float[]> levels(new float[height * width]);
    float *gray = levels.get();
#pragma omp parallel num_threads(threads)
    {
#pragma omp for simd
        for (long i = 0; i < height * width; i++)
            gray[i] = 0.299f * int(image[i] & 255) + 0.587f * int(image[i] >> 8 & 255) + 0.114f * int(image[i] >> 16 & 255);
        std::vector<float> padded(width + 4);
        std::vector<uint32_t> colours(width), patterns(width);
#pragma omp for
        for (long y = 0; y < height; y++) {
            const auto row = [&](long down) { return gray + std::clamp(y + down, 0l, height - 1) * width; };
            const float *top = row(-2), *above = row(-1), *under = row(1), *bottom = row(2);
            float *own = padded.data() + 2;
            std::copy_n(row(0), width, own);
            own[-2] = own[-1] = own[0], own[width + 1] = own[width] = own[width - 1];
            const uint32_t *pixels = image + y * width;
            uint32_t *colour = colours.data(), *pattern = patterns.data();
#pragma omp simd
            for (long x = 0; x < width; x++) {
                const float near = 0.25f * (own[x - 1] + own[x + 1] + above[x] + under[x]);
                const float far = 0.25f * (own[x - 2] + own[x + 2] + top[x] + bottom[x]);
                pattern[x] = softened(own[x + 1] - own[x - 1]) | softened(under[x] - above[x]) << 8 |
                             softened(own[x] - near) << 16 | softened(0.5f * (own[x] + near) - far) << 24;
            }
            for (long x = 0; x < width; x++) {
                const int level = own[x] + 0.5f, pixel = pixels[x];
                colour[x] = level | tint((pixel & 255) - level) << 8 | tint((pixel >> 8 & 255) - level) << 16 |
                            tint((pixel >> 16 & 255) - level) << 24;
            }
            uint64_t *line = looks + (y + MARGIN) * stride + MARGIN;
            for (long x = 0; x < width; x++) line[x] = colour[x] | uint64_t(pattern[x]) << 32;
            std::fill_n(line - MARGIN, MARGIN, line[0]);
            std::fill_n(line + width, MARGIN, line[width - 1]);
        }
    }
    for (long y = 0; y < MARGIN; y++) {
        std::copy_n(looks + MARGIN * stride, stride, looks + y * stride);
        std::copy_n(looks + (height + MARGIN - 1) * stride, stride, looks + (height + MARGIN + y) * stride);
    }
}
