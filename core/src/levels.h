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

    const uint8_t *row(int y) const { return image.pixels + y * image.stride; }
    Number at(int y, int x) const { return at(row(y), x); }

    static Number at(const uint8_t *row, int x)
    {
        Number value;  // rows need not be aligned
        std::memcpy(&value, row + x * sizeof value, sizeof value);
        return value;
    }

    // NaN in place of the values that programs mark missing pixels by.
    static float known(uint16_t value) { return (value != 0) & (value != UINT16_MAX) ? float(value) : NAN; }
    static float known(float value) { return std::abs(value) < INFINITY ? value : NAN; }

    static double quantile(Vector<double> &values, double share)
    {
        const auto place = values.begin() + Index(share * (values.size() - 1));
        return std::nth_element(values.begin(), place, values.end()), *place;
    }

    // Beyond them lie the sun and burnt-in text, which would leave the scene few gray levels. There are none where the
    // rest is only noise and shading, which vary no more over many pixels than over one: then the spots are the subject.
    Levels outlier_bounds() const
    {
        constexpr double SAMPLES = 2048, TAIL = 0.01, WIDTHS = 0.5, MOST_OF_IT = 0.75, TEXTURE = 1.25;
        constexpr int LAG = 24;
        const int step = int(std::sqrt(image.height * image.width / SAMPLES)) | 1;
        Vector<double> values, fine, coarse;
        for (int y = LAG; y < image.height; y += step)
            for (int x = LAG + y / step % step; x < image.width; x += step) {
                const double own = known(at(y, x));
                const auto variation = [&](int lag) {
                    return std::abs(own - known(at(y, x - lag)) - known(at(y - lag, x)) + known(at(y - lag, x - lag)));
                };
                if (std::isnan(variation(1) + variation(LAG))) continue;
                values.push_back(own), fine.push_back(variation(1)), coarse.push_back(variation(LAG));
            }
        if (values.empty() || quantile(coarse, MOST_OF_IT) <= TEXTURE * quantile(fine, MOST_OF_IT)) return {};
        const double low = quantile(values, TAIL), high = quantile(values, 1 - TAIL);
        return {low - WIDTHS * (high - low), high + WIDTHS * (high - low)};
    }

    // A value counts if a diagonal neighbour reaches it too, so hot and dead pixels, rows and columns do not.
    Levels extremes() const
    {
        const int width = image.width;
        Vector<float> lows(width, INFINITY), highs(width, -INFINITY);  // by column, so that the loop is vectorised
        for (int y = 1; y < image.height; y++) {
            const uint8_t *own = row(y), *above = row(y - 1);
            for (int x = 1; x < width; x++) {
                const float a = known(at(own, x)), b = known(at(above, x - 1)), low = lows[x], high = highs[x];
                const float unknown = 0 * a * b;  // NaN if one of them is, which no comparison takes
                lows[x] = std::min(low, std::max(a, b) + unknown), highs[x] = std::max(high, std::min(a, b) + unknown);
            }
        }
        return {*std::min_element(lows.begin(), lows.end()), *std::max_element(highs.begin(), highs.end())};
    }

  public:
    explicit GrayImage(const mdflow_image &image) : image(image) {}

    Levels used_range() const
    {
        Levels used = extremes();
        const Levels bounds = outlier_bounds();
        if (!bounds.empty()) used = {std::max(used.black, bounds.black), std::min(used.white, bounds.white)};
        if (!used.empty()) return used;
        for (int y = 0; y < image.height; y++)  // a mask, or single pixels on a blank
            for (int x = 0; x < image.width; x++)
                if (const float value = at(y, x); std::isfinite(value)) used.include(value, value);
        return used;
    }

    // NaN becomes black.
    void stretch(Levels levels, uint8_t *__restrict to) const
    {
        const float black = levels.black, gain = levels.empty() ? 0 : 255 / (levels.white - levels.black);
        for (int y = 0, width = image.width; y < image.height; y++, to += width) {
            const uint8_t *own = row(y);
            for (int x = 0; x < width; x++) {
                const float level = (at(own, x) - black) * gain + 0.5f, positive = level > 0 ? level : 0;
                to[x] = int(positive < 255 ? positive : 255);
            }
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
        // Where it costs a bit at most, 0 stays black: a change of exposure is then still a factor.
        if (levels.black > 0 && 2 * levels.black < levels.white) levels.black = 0;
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
