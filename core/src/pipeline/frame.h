// A frame, and what the steps need of it on cells of each size. That is made when it is first asked for.

#pragma once

#include "../kernels/clues.h"
#include "../kernels/descriptor.h"
#include "picture.h"

namespace mdflow {
namespace {

class Frame {
    struct Level {
        Picture pixels;
        Buffer<uint64_t> looks;
        Buffer<uint8_t> rimmed;
        Buffer<float> gray;
    } levels[11];
    static_assert(2 * COARSEST < 1 << 11);

    Level &level(int cell) { return levels[__builtin_ctz(cell)]; }

    // Sharper frames would draw the flow of single pixels to whole numbers.
    static void soften(const Picture &picture, int first, int last, float *gray)
    {
        constexpr float SIDE = 0.20945361f, MIDDLE = 1 - 2 * SIDE;  // of a Gaussian of 0.7 pixels
        const int height = picture.height, width = picture.width;
        Band across(height, width, 1, 3);
        const Buffer<float> line(width + 2 + FEW);
        for (int y = first; y < last; y++) {
            across.fill(y - 1, y + 1, [&, width](int y, float *__restrict to) {
                float *own = &line[1];
                gray_levels(picture.row(y), own, width);
                own[-1] = own[mirrored(-1, width)], own[width] = own[mirrored(width, width)];
                for (int x = 0; x < width; x++) to[x] = MIDDLE * own[x] + SIDE * (own[x - 1] + own[x + 1]);
            });
            const float *above = across[mirrored(y - 1, height)], *own = across[y], *under = across[mirrored(y + 1, height)];
            float *__restrict to = gray + Index(y) * width;
            for (int x = 0; x < width; x++) to[x] = MIDDLE * own[x] + SIDE * (above[x] + under[x]);
        }
    }

  public:
    const int height, width;

    explicit Frame(Picture picture) : height(picture.height), width(picture.width) { level(2).pixels = std::move(picture); }
    explicit Frame(const mdflow_image &image) : Frame(picture_of(image)) {}

    const Picture &whole() const { return levels[1].pixels; }

    // At the size where a cell has 2x2 pixels.
    const Picture &pixels(int cell)
    {
        Picture &kept = level(cell).pixels;
        if (!kept.pixels) kept = cell == 1 ? resized(whole(), 2 * height, 2 * width) : halved(pixels(cell / 2));
        return kept;
    }

    Looks looks(int cell)
    {
        const Picture &picture = pixels(cell);
        Buffer<uint64_t> &kept = level(cell).looks;
        if (!kept) {
            kept = Buffer<uint64_t>(Index(picture.height + 2 * MARGIN) * (picture.width + 2 * MARGIN));
            describe_looks(picture.row(0), kept.get(), picture.height, picture.width);
        }
        return Looks(kept.get(), picture.height, picture.width);
    }

    // `pixels` in gray, its border repeated as far as a learned variational step reads.
    const uint8_t *rimmed(int cell)
    {
        const Picture &picture = pixels(cell);
        Buffer<uint8_t> &kept = level(cell).rimmed;
        if (kept) return kept.get();
        const int rows = 2 * (parts_of(picture.height, 2) + RIM), stride = 2 * (parts_of(picture.width, 2) + RIM) + TAIL;
        kept = Buffer<uint8_t>(Index(rows) * stride);
        in_bands(rows, stride, [&](int first, int last) {
            for (int y = first, columns = picture.width; y < last; y++) {
                const uint32_t *from = picture.row(y - RIM);
                uint8_t *__restrict to = &kept[Index(y) * stride + RIM];
                for (int x = 0; x < columns; x += 4 * FEW) {  // up to 31 bytes too many, into the tail
                    const auto two = [&](int at) {
                        const Ints both = (Ints)narrowed(gray_of(from + at), gray_of(from + at + FEW));
                        return (Ints)((Words)(both | both >> 8) << 16) >> 16;
                    };
                    write(to + x, narrowed(two(x), two(x + 2 * FEW)));
                }
                std::memset(to - RIM, to[0], RIM), std::memset(to + columns, to[columns - 1], stride - RIM - columns);
            }
        });
        return kept.get();
    }

    // The gray levels of cells.
    const float *gray(int cell)
    {
        const Picture &picture = pixels(2 * cell);
        Buffer<float> &kept = level(cell).gray;
        if (kept) return kept.get();
        const Index count = Index(picture.height) * picture.width;
        kept = Buffer<float>(count + FEW);
        if (cell > 1) return gray_levels(picture.row(0), kept.get(), count), kept.get();
        in_bands(height, 2 * width, [&](int first, int last) { soften(picture, first, last, kept.get()); });
        return kept.get();
    }
};

}  // namespace
}  // namespace mdflow
