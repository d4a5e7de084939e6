// Images of R, G, B and a zero. Rounding is OpenCV's, which the reference in Python uses.

#pragma once

#include "../kernels/arithmetic.h"

namespace mdflow {
namespace {

struct Picture {
    int height = 0, width = 0;
    Buffer<uint32_t> pixels;

    Picture() = default;
    Picture(int height, int width)
        : height(height), width(width), pixels(Index(height) * width + 4 * FEW) {}  // to read registers

    // Beyond its edges it goes on as it ends.
    uint32_t *row(int y) const { return pixels.get() + Index(std::clamp(y, 0, height - 1)) * width; }
    uint32_t at(int y, int x) const { return row(y)[std::clamp(x, 0, width - 1)]; }

    // Of a function (y, row) that takes about `work` instructions a pixel.
    template <class Make> static Picture of(int height, int width, int work, Make make)
    {
        Picture picture(height, width);
        in_bands(height, work * width, [&](int first, int last) {
            for (int y = first; y < last; y++) make(y, picture.row(y));
        });
        return picture;
    }
};

inline int channel(uint32_t pixel, int which) { return pixel >> 8 * which & 255; }

// Two channels at a time have 16 bits each to be summed in.
constexpr uint32_t TWO = 0x00ff00ff;

// Two registers of values below 256, in a row.
INLINED Bytes bytes_of(Shorts a, Shorts b)
{
    const auto paired = [](Shorts values) { return (Ints)(((Words)values | (Words)values >> 8) << 16) >> 16; };
    return (Bytes)narrowed(paired(a), paired(b));
}

// The gray levels of a register of pixels.
INLINED Ints gray_of(const uint32_t *pixels)
{
    const Shorts channels = read<Shorts>(pixels);
    const Words outer = products(channels & 255, (Shorts)(Words{} + (9798 | 3735 << 16)));
    return (Ints)(outer + products(channels >> 8, (Shorts)(Words{} + 19235)) + 16384) >> 15;
}

// The green of as many pixels as a register has bytes.
INLINED Bytes greens_of(const uint32_t *pixels)
{
    const auto of = [=](int part) { return read<Ints>(pixels + part * FEW) >> 8 & 255; };
    return bytes_of(narrowed(of(0), of(1)), narrowed(of(2), of(3)));
}

// Of pixels; up to a register more is written.
inline void gray_levels(const uint32_t *from, float *to, Index count)
{
    for (Index x = 0; x < count; x += FEW) write(to + x, __builtin_convertvector(gray_of(from + x), Few));
}

// A place up to one beyond an end, mirrored at the last pixel.
inline int mirrored(int place, int length)
{
    return std::clamp(place < 0 ? 1 : place < length ? place : length - 2, 0, length - 1);
}

template <int bytes, bool blue_first> void convert(const uint8_t *__restrict from, uint32_t *__restrict to, Index width)
{
    Index x = 0;
    for (; bytes > 1 && bytes * x + 4 * FEW <= bytes * width; x += FEW) {
        const Words pixels = (bytes == 3 ? spread(from + 3 * x) : read<Words>(from + 4 * x)) & 0xffffff;
        write(to + x, blue_first ? (pixels & 0xff00) | pixels >> 16 | (pixels & 255) << 16 : pixels);
    }
    for (; x < width; x++) {
        const uint8_t *pixel = from + bytes * x;
        to[x] = bytes == 1 ? *pixel * 0x10101 : pixel[2 * blue_first] | pixel[1] << 8 | pixel[2 * !blue_first] << 16;
    }
}

inline void convert_row(const mdflow_image &image, int y, uint32_t *to)
{
    void (*const BY_FORMAT[])(const uint8_t *, uint32_t *, Index) = {convert<1, false>, convert<3, false>, convert<3, true>,
                                                                     convert<4, false>, convert<4, true>};
    BY_FORMAT[image.format](image.pixels + y * image.stride, to, image.width);
}

inline Picture picture_of(const mdflow_image &image)
{
    return Picture::of(image.height, image.width, 1, [&](int y, uint32_t *to) { convert_row(image, y, to); });
}

// Whether a picture is that of an image, to the last bit.
inline bool is_picture_of(const Picture &picture, const mdflow_image &image)
{
    if (picture.height != image.height || picture.width != image.width) return false;
    const Picture line(1, image.width);
    for (int y = 0; y < image.height; y++) {
        convert_row(image, y, line.row(0));
        if (std::memcmp(line.row(0), picture.row(y), image.width * sizeof(uint32_t))) return false;
    }
    return true;
}

// At a larger size, with its border repeated: by so much above and on the left, and by the rest behind.
inline Picture padded(const Picture &picture, int height, int width, int top, int left)
{
    return Picture::of(height, width, 1, [&](int y, uint32_t *to) {
        const uint32_t *from = picture.row(y - top);
        std::fill_n(to, left, from[0]);
        std::fill(std::copy_n(from, picture.width, to + left), to + width, from[picture.width - 1]);
    });
}

// `padded`, and then the means of so many pixels a side. Up to 16x16 of them fit into the sums.
template <int side> Picture binned(const Picture &picture, int height, int width, int top, int left)
{
    Picture result(height / side, width / side);
    in_bands(result.height, side * width, [&](int first, int last) {
        const Buffer<uint32_t> sums(2 * width);
        uint32_t *__restrict outer = sums.get(), *__restrict green = sums.get() + width;
        const Index columns = picture.width, end = left + columns;
        for (int y = first; y < last; y++) {
            std::fill_n(outer, width, 0), std::fill_n(green, width, 0);
            for (int i = 0; i < side; i++) {
                const uint32_t *from = picture.row(side * y + i - top);
                for (Index x = 0; x < columns; x++) outer[left + x] += from[x] & TWO, green[left + x] += from[x] & 0xff00;
            }
            for (uint32_t *line : {outer, green})
                std::fill_n(line, left, line[left]), std::fill(line + end, line + width, line[end - 1]);
            uint32_t *to = result.row(y);
            for (Index x = 0, count = result.width; x < count; x++) {
                constexpr uint32_t AREA = side * side;
                uint32_t two = AREA / 2 * 0x10001, one = AREA / 2 << 8;
                for (int i = 0; i < side; i++) two += outer[side * x + i], one += green[side * x + i];
                to[x] = (two / AREA & TWO) | (one / AREA & 0xff00);
            }
        }
    });
    return result;
}

// make(x) gives the register of pixels from x on. Nothing is written behind the row, which may be another thread's.
template <class Make> INLINED void fill_row(uint32_t *to, Index width, Make make)
{
    Index x = 0;
    for (; x + FEW <= width; x += FEW) write(to + x, make(x));
    if (x == width) return;
    const auto last = make(x);
    std::memcpy(to + x, &last, (width - x) * sizeof *to);
}

// Red and blue, and green, in 16 bits each.
struct Sums {
    Shorts outer, green;

    static INLINED Sums of(Shorts pixels) { return {pixels & 255, pixels >> 8}; }
    static INLINED Sums at(const uint32_t *pixels) { return of(read<Shorts>(pixels)); }
    INLINED Sums operator+(const Sums &other) const { return {outer + other.outer, green + other.green}; }
    template <int shift> INLINED Shorts mean() const
    {
        constexpr uint16_t HALF = 1 << (shift - 1);
        return (outer + HALF) >> shift | (green + HALF) >> shift << 8;
    }
};

// The means of 2x2 pixels of rows with an even width.
inline void halve_rows(const uint32_t *above, const uint32_t *under, uint32_t *to, Index half_width)
{
    fill_row(to, half_width, [=](Index x) {
        const auto two = [=](const uint32_t *row) {
            const Few a = read<Few>(row + 2 * x), b = read<Few>(row + 2 * x + FEW);
            return Sums::of((Shorts)every_other<0>(a, b)) + Sums::of((Shorts)every_other<1>(a, b));
        };
        return (two(above) + two(under)).mean<2>();
    });
}

// By (1 2 1) / 4 both ways.
class Blur {
    const Picture &picture;
    const Index width = picture.width, stride = width + 2 * FEW;
    const Buffer<uint32_t> sums{2 * stride + FEW};

  public:
    explicit Blur(const Picture &picture) : picture(picture) {}

    void operator()(int y, uint32_t *to) const
    {
        const uint32_t *above = picture.row(y - 1), *own = picture.row(y), *under = picture.row(y + 1);
        uint32_t *outer = sums.get() + FEW, *green = outer + stride;
        for (Index x = 0, end = width; x < end; x += FEW) {
            const Sums middle = Sums::at(own + x), all = Sums::at(above + x) + middle + middle + Sums::at(under + x);
            write(outer + x, all.outer), write(green + x, all.green);
        }
        for (uint32_t *line : {outer, green}) line[-1] = line[0], line[width] = line[width - 1];
        fill_row(to, width, [=](Index x) {
            const auto at = [=](Index x) { return Sums{read<Shorts>(outer + x), read<Shorts>(green + x)}; };
            return (at(x - 1) + at(x) + at(x) + at(x + 1)).mean<4>();
        });
    }
};

inline Picture blurred(const Picture &picture)
{
    Picture result(picture.height, picture.width);
    in_bands(result.height, 3 * result.width, [&](int first, int last) {
        const Blur blur(picture);
        for (int y = first; y < last; y++) blur(y, result.row(y));
    });
    return result;
}

// At half the size. Unblurred, fine patterns would turn into coarse ones that move otherwise.
inline Picture halved(const Picture &picture)
{
    const int width = picture.width;
    Picture half(parts_of(picture.height, 2), parts_of(width, 2));
    in_bands(half.height, 7 * width, [&](int first, int last) {
        const Blur blur(picture);
        const Picture two(2, width + 1);
        for (int y = first; y < last; y++) {
            for (int i = 0; i < 2; i++)
                blur(std::min(2 * y + i, picture.height - 1), two.row(i)), two.row(i)[width] = two.row(i)[width - 1];
            halve_rows(two.row(0), two.row(1), half.row(y), half.width);
        }
    });
    return half;
}

// Where a pixel of a resized line lies: between `first` and the next, whose share is in 2048ths.
struct Between {
    int first, share;

    static Between of(int place, int from, int to)
    {
        const float source = float((place + 0.5) * from / to - 0.5);
        const int first = int(source + 1) - 1;
        return {first, nearest((source - first) * 2048)};
    }
};

// Bilinear.
inline Picture resized(const Picture &picture, int height, int width)
{
    if (picture.height == 2 * height && picture.width == 2 * width)
        return Picture::of(height, width, 3,
                           [&](int y, uint32_t *to) { halve_rows(picture.row(2 * y), picture.row(2 * y + 1), to, width); });
    const Buffer<int> lefts(width), rights(width), shares(width + FEW);
    for (int x = 0; x < width; x++) {
        const Between place = Between::of(x, picture.width, width);
        lefts[x] = std::max(place.first, 0), rights[x] = std::min(place.first + 1, picture.width - 1);
        shares[x] = (2048 - place.share) | place.share << 16;
    }
    return Picture::of(height, width, 12, [&](int y, uint32_t *to) {
        const Between down = Between::of(y, picture.height, height);
        fill_row(to, width, [&, above = picture.row(down.first), under = picture.row(down.first + 1)](Index x) {
            uint32_t corners[4][FEW] = {};
            for (Index i = 0; i < std::min<Index>(FEW, width - x); i++) {
                const int left = lefts[x + i], right = rights[x + i];
                corners[0][i] = above[left], corners[1][i] = above[right], corners[2][i] = under[left],
                corners[3][i] = under[right];
            }
            Words pixels = {};
            for (int shift = 0; shift < 24; shift += 8) {
                const auto along = [&](int first, uint32_t share) {
                    const Words two = (read<Words>(corners[first]) >> shift & 255) |
                                      (read<Words>(corners[first + 1]) >> shift & 255) << 16;
                    return products((Shorts)(products((Shorts)two, read<Shorts>(&shares[x])) >> 4),
                                    (Shorts)(Words{} + share)) >>
                           16;
                };
                pixels |= (along(0, 2048 - down.share) + along(2, down.share) + 2) >> 2 << shift;
            }
            return pixels;
        });
    });
}

}  // namespace
}  // namespace mdflow
