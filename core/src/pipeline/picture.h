// Images of R, G, B and a byte that is not read. Rounding is OpenCV's, which the reference in Python uses.

#pragma once

#include "../kernels/arithmetic.h"

namespace mdflow {
namespace {

struct Picture {
    int height = 0, width = 0;
    Buffer<uint32_t> pixels;

    Picture() = default;
    Picture(int height, int width) : height(height), width(width), pixels(Index(height) * width) {}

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

inline int gray_of(uint32_t pixel)
{
    return (9798 * channel(pixel, 0) + 19235 * channel(pixel, 1) + 3735 * channel(pixel, 2) + 16384) >> 15;
}

// A place up to one beyond an end, mirrored at the last pixel.
inline int mirrored(int place, int length)
{
    return std::clamp(place < 0 ? 1 : place < length ? place : length - 2, 0, length - 1);
}

template <int bytes, bool blue_first> void convert(const uint8_t *__restrict from, uint32_t *__restrict to, Index width)
{
    for (Index x = 0; x < width; x++) {
        const uint8_t *pixel = from + bytes * x;
        to[x] = bytes == 1 ? *pixel * 0x10101 : pixel[2 * blue_first] | pixel[1] << 8 | pixel[2 * !blue_first] << 16;
    }
}

inline Picture picture_of(const mdflow_image &image)
{
    void (*const BY_FORMAT[])(const uint8_t *, uint32_t *, Index) = {convert<1, false>, convert<3, false>, convert<3, true>,
                                                                     convert<4, false>, convert<4, true>};
    return Picture::of(image.height, image.width, 1, [&](int y, uint32_t *to) {
        BY_FORMAT[image.format](image.pixels + y * image.stride, to, image.width);
    });
}

// Two channels at a time have 16 bits each to be summed in.
constexpr uint32_t TWO = 0x00ff00ff;

inline uint32_t mean_of(uint32_t a, uint32_t b, uint32_t c, uint32_t d)
{
    const uint32_t outer = (a & TWO) + (b & TWO) + (c & TWO) + (d & TWO) + 0x20002;
    const uint32_t green = (a & 0xff00) + (b & 0xff00) + (c & 0xff00) + (d & 0xff00) + 0x200;
    return (outer >> 2 & TWO) | (green >> 2 & 0xff00);
}

// The means of 2x2 pixels; a last column is there twice.
inline void halve_rows(const uint32_t *above, const uint32_t *under, uint32_t *__restrict to, Index width)
{
    for (Index x = 0; x < width / 2; x++) to[x] = mean_of(above[2 * x], above[2 * x + 1], under[2 * x], under[2 * x + 1]);
    if (width % 2) to[width / 2] = mean_of(above[width - 1], above[width - 1], under[width - 1], under[width - 1]);
}

// By (1 2 1) / 4 both ways.
class Blur {
    const Picture &picture;
    const Buffer<uint32_t> sums{2 * (picture.width + 2)};

  public:
    explicit Blur(const Picture &picture) : picture(picture) {}

    void operator()(int y, uint32_t *__restrict to) const
    {
        const Index width = picture.width;
        const uint32_t *above = picture.row(y - 1), *own = picture.row(y), *under = picture.row(y + 1);
        uint32_t *__restrict outer = sums.get() + 1, *__restrict green = outer + width + 2;
        for (Index x = 0; x < width; x++) {
            outer[x] = (above[x] & TWO) + 2 * (own[x] & TWO) + (under[x] & TWO);
            green[x] = (above[x] & 0xff00) + 2 * (own[x] & 0xff00) + (under[x] & 0xff00);
        }
        outer[-1] = outer[0], outer[width] = outer[width - 1], green[-1] = green[0], green[width] = green[width - 1];
        for (Index x = 0; x < width; x++)
            to[x] = ((outer[x - 1] + 2 * outer[x] + outer[x + 1] + 0x80008) >> 4 & TWO) |
                    ((green[x - 1] + 2 * green[x] + green[x + 1] + 0x800) >> 4 & 0xff00);
    }
};

inline Picture blurred(const Picture &picture)
{
    return Picture::of(picture.height, picture.width, 3, [&](int y, uint32_t *to) { Blur{picture}(y, to); });
}

// At half the size. Unblurred, fine patterns would turn into coarse ones that move otherwise.
inline Picture halved(const Picture &picture)
{
    const int width = picture.width;
    return Picture::of(parts_of(picture.height, 2), parts_of(width, 2), 14, [&](int y, uint32_t *to) {
        const Blur blur(picture);
        const Buffer<uint32_t> two(2 * width);
        blur(2 * y, &two[0]), blur(std::min(2 * y + 1, picture.height - 1), &two[width]);
        halve_rows(&two[0], &two[width], to, width);
    });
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
        return Picture::of(height, width, 3, [&](int y, uint32_t *to) {
            halve_rows(picture.row(2 * y), picture.row(2 * y + 1), to, 2 * width);
        });
    const Buffer<int> lefts(width), rights(width), shares(width);
    for (int x = 0; x < width; x++) {
        const Between place = Between::of(x, picture.width, width);
        lefts[x] = std::max(place.first, 0), rights[x] = std::min(place.first + 1, picture.width - 1),
        shares[x] = place.share;
    }
    return Picture::of(height, width, 12, [&](int y, uint32_t *__restrict to) {
        const Between down = Between::of(y, picture.height, height);
        const uint32_t *above = picture.row(down.first), *under = picture.row(down.first + 1);
        for (int x = 0, end = width; x < end; x++) {
            uint32_t pixel = 0;
            for (int c = 0; c < 3; c++) {
                const auto along = [&](const uint32_t *row) {
                    return (channel(row[lefts[x]], c) * (2048 - shares[x]) + channel(row[rights[x]], c) * shares[x]) >> 4;
                };
                pixel |= (((2048 - down.share) * along(above) >> 16) + (down.share * along(under) >> 16) + 2) >> 2 << 8 * c;
            }
            to[x] = pixel;
        }
    });
}

}  // namespace
}  // namespace mdflow
