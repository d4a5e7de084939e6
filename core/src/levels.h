// Gray images of 16 bits or floats as 8 bits. Thermal cameras and microscopes use a small part of their range, so both
// frames get one stretch over the values that they have.

#pragma once

#include <cmath>
#include <cstring>

#include "team.h"

namespace mdflow {

struct Levels {
    double black = INFINITY, white = -INFINITY;

    bool empty() const { return !(black < white); }
    void include(double low, double high) { black = std::min(black, low), white = std::max(white, high); }
};

template <class Number> class GrayImage {
    const mdflow_image image;

    Number at(int y, int x) const
    {
        Number value;  // rows need not be aligned
        std::memcpy(&value, image.pixels + y * image.stride + x * sizeof value, sizeof value);
        return value;
    }

    // Programs mark missing pixels by the others.
    static bool known(uint16_t value) { return value != 0 && value != UINT16_MAX; }
    static bool known(float value) { return std::isfinite(value); }

    static double quantile(Vector<double> &values, double share)
    {
        const auto place = values.begin() + Index(share * (values.size() - 1));
        return std::nth_element(values.begin(), place, values.end()), *place;
    }

    // Beyond them lie the sun and burnt-in text, which would leave the scene few gray levels. But nothing is clipped
    // only to enlarge noise: on a blank background a few bright spots are all there is to follow.
    Levels outlier_bounds() const
    {
        constexpr double SAMPLES = 4096, TAIL = 0.01, WIDTHS = 0.5, NOISES = 128;
        const int step = int(std::sqrt(image.height * image.width / SAMPLES)) | 1;
        Vector<double> values, noise;
        for (int y = 1; y < image.height; y += step)
            for (int x = 1 + y / step % step; x < image.width; x += step) {
                const Number a = at(y, x), b = at(y, x - 1), c = at(y - 1, x), d = at(y - 1, x - 1);
                if (known(a) && known(b) && known(c) && known(d))
                    values.push_back(a), noise.push_back(std::abs(double(a) - b - c + d));
            }
        if (values.empty()) return {};
        const double low = quantile(values, TAIL), high = quantile(values, 1 - TAIL);
        const double reach = std::max(WIDTHS * (high - low), NOISES * quantile(noise, 0.5));
        return {low - reach, high + reach};
    }

  public:
    explicit GrayImage(const mdflow_image &image) : image(image) {}

    // A value counts if a diagonal neighbour reaches it too, so hot and dead pixels, rows and columns do not.
    Levels used_range() const
    {
        Levels used;
        for (int y = 1; y < image.height; y++)
            for (int x = 1; x < image.width; x++)
                if (const Number a = at(y, x), b = at(y - 1, x - 1); known(a) && known(b))
                    used.include(std::max(a, b), std::min(a, b));
        const Levels bounds = outlier_bounds();
        if (!bounds.empty()) used = {std::max(used.black, bounds.black), std::min(used.white, bounds.white)};
        if (!used.empty()) return used;
        for (int y = 0; y < image.height; y++)  // a mask, or single pixels on a blank
            for (int x = 0; x < image.width; x++)
                if (const float value = at(y, x); known(value)) used.include(value, value);
        return used;
    }

    // NaN becomes black.
    void stretch(Levels levels, uint8_t *__restrict to) const
    {
        const double gain = levels.empty() ? 0 : 255 / (levels.white - levels.black);
        for (int y = 0; y < image.height; y++)
            for (int x = 0; x < image.width; x++) {
                const float level = float((at(y, x) - levels.black) * gain);
                *to++ = uint8_t(std::min(level > 0 ? level : 0, 255.f) + 0.5f);
            }
    }
};

// Makes both images MDFLOW_GRAY, with their pixels in the result. Empty levels are taken from the images.
template <class Number> Buffer<uint8_t> to_8_bits(mdflow_image (&images)[2], Levels levels)
{
    if (levels.empty()) {
        Levels used[2];
        parallel(2, [&](int i) { used[i] = GrayImage<Number>(images[i]).used_range(); });
        levels = used[0], levels.include(used[1].black, used[1].white);
    }
    const int width = images[0].width, height = images[0].height;
    Buffer<uint8_t> pixels(Index(2) * width * height);
    parallel(2, [&](int i) {
        uint8_t *own = &pixels[Index(i) * width * height];
        GrayImage<Number>(images[i]).stretch(levels, own);
        images[i] = {own, width, height, size_t(width), MDFLOW_GRAY};
    });
    return pixels;
}

}  // namespace mdflow
