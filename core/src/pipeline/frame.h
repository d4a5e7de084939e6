// A frame, and what the steps need of it on cells of each size. That is made when it is first asked for.

#pragma once

#include "../kernels/clues.h"
#include "../kernels/descriptor.h"
#include "../kernels/map.h"
#include "picture.h"

namespace mdflow {
namespace {

// A map of value(sums), where the sums are those of red, green, blue and zero over each side x side pixels. The border is
// repeated to fill the last ones.
template <int side, class Value> Map box_sums(const Picture &picture, Value value)
{
    Map map(parts_of(picture.height, side), parts_of(picture.width, side), 4);
    in_bands(map.height, side * picture.width, [&, bytes = Index(4) * picture.width](int first, int last) {
        const Index end = Index(4) * side * map.width;
        const Buffer<uint16_t> line(end + FEW);
        uint16_t *__restrict columns = line.get();
        for (int y = first; y < last; y++) {
            const uint8_t *rows[side];
            for (int i = 0; i < side; i++) rows[i] = reinterpret_cast<const uint8_t *>(picture.row(side * y + i));
            for (Index x = 0; x < bytes; x++) {
                uint16_t sum = 0;
                for (int i = 0; i < side; i++) sum += rows[i][x];
                columns[x] = sum;
            }
            for (Index x = bytes; x < end; x++) columns[x] = columns[x - 4];
            float *to = map.at(y, 0);
            for (Index x = 0; x < end; x += 4 * side, to += 4) {
                Ints sums = {};
                for (int i = 0; i < 4 * side; i += FEW) sums += widened(columns + x + i);
                write(to, value(__builtin_convertvector(4 * side < FEW ? read<FourInts>(&sums) : folded(sums), Four)));
            }
        }
    });
    return map;
}

// What FastFlowNet has made of a frame.
struct Features {
    Index pixels = 0;              // of the picture that it sees,
    std::array<double, 3> sums{};  // and the sums of their red, green and blue
    Four mean = {};                // the colour that was subtracted for these maps:
    Vector<Vector<Map>> pyramids;  // of each pass, the largest images first
    Map fine;                      // empty without fine iterations
};

class Frame {
    struct Level {
        Picture pixels;
        Buffer<uint64_t> looks;
        Buffer<uint8_t> rimmed;
        Buffer<float> gray;
        Map tints;
    } levels[11];
    std::shared_ptr<Frame> other_size;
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
    Features features;

    explicit Frame(Picture picture) : height(picture.height), width(picture.width) { level(2).pixels = std::move(picture); }

    static std::shared_ptr<Frame> shared(Picture picture)
    {
        return std::allocate_shared<Frame>(OnHeap<Frame>(), std::move(picture));
    }

    // The frame at the one other size that its plan needs; make() gives that picture.
    template <class Make> Frame &derived(Make make)
    {
        if (!other_size) other_size = shared(make());
        return *other_size;
    }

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
                    const auto two = [&](int at) { return narrowed(gray_of(from + at), gray_of(from + at + FEW)); };
                    write(to + x, bytes_of(two(x), two(x + 2 * FEW)));
                }
                std::memset(to - RIM, to[0], RIM), std::memset(to + columns, to[columns - 1], stride - RIM - columns);
            }
        });
        return kept.get();
    }

    // Of cells of 4 pixels or more: the mean gray level, red less green, blue less green, and zero.
    const Map &gray_and_tints(int cell)
    {
        Map &kept = level(cell).tints;
        if (kept.cells()) return kept;
        return kept = box_sums<4>(pixels(cell / 2), [](Four sums) {
                   return sums[0] * Four{1 / 64.f, 1 / 16.f} + sums[1] * Four{1 / 32.f, -1 / 16.f, -1 / 16.f} +
                          sums[2] * Four{1 / 64.f, 0, 1 / 16.f};
               });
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
