// Two frames brought to the same light, and enough of it. The network and the steps take a change of brightness for
// motion, and judge contrast in gray levels. All statistics are medians, so that things that move do not count.

#pragma once

#include "../kernels/patchmatch.h"
#include "camera.h"
#include "frame.h"

namespace mdflow {
namespace {

constexpr int LATTICE = 32;                         // samples a side, at most
constexpr float DARK = 4;                           // gray levels, added to both sides of a ratio
constexpr float MOST_CHANGE = 1.4f;                 // the largest logarithm of a ratio that is divided out
constexpr float MIDDLE_LEVEL = 110, BRIGHTEST = 6;  // a dim frame's median is raised to that level, by at most this factor

// Of two in the middle the larger.
template <class At> float median_of(int count, At at)
{
    Vector<float> values(count);
    for (int i = 0; i < count; i++) values[i] = at(i);
    std::nth_element(values.begin(), values.begin() + count / 2, values.end());
    return values[count / 2];
}

// Of logarithms at(row, column): each row's median, how far those are from theirs, and the scatter within rows.
struct Ratios {
    Vector<float> rows;
    float middle, between, scatter;

    template <class At> Ratios(int count, int columns, At at) : rows(count)
    {
        for (int y = 0; y < count; y++) rows[y] = median_of(columns, [&](int x) { return at(y, x); });
        middle = median_of(count, [&](int y) { return rows[y]; });
        between = median_of(count, [&](int y) { return std::abs(rows[y] - middle); });
        scatter =
            median_of(count, [&](int y) { return median_of(columns, [&](int x) { return std::abs(at(y, x) - rows[y]); }); });
    }
    bool banded(float times) const { return between > std::max(0.012f, times * scatter); }
};

inline int channel_sum(const uint32_t *pixels, int count)
{
    int sum = 0;
    for (int i = 0; i < count; i++) sum += channel(pixels[i], 0) + channel(pixels[i], 1) + channel(pixels[i], 2);
    return sum;
}

// Gray levels on a coarse lattice.
inline Grid light_samples(const Picture &picture)
{
    constexpr int RUN = 16;
    const int down = parts_of(picture.height, LATTICE), across = std::max(parts_of(picture.width, LATTICE), RUN / 2);
    const Grid samples(1, parts_of(picture.height - down / 2, down), (picture.width - RUN) / across + 1, 1);
    for (int y = 0; y < samples.rows; y++)
        for (int x = 0; x < samples.columns; x++)
            samples.row(0, y)[x] = channel_sum(picture.row(down / 2 + y * down) + x * across, RUN) / float(3 * RUN);
    return samples;
}

// The mean step between neighbours in the rows of that lattice, in gray levels.
inline float contrast_of(const Picture &picture)
{
    const int down = parts_of(picture.height, LATTICE), steps = picture.width - 1;
    int sum = 0, count = 0;
    for (int y = down / 2; y < picture.height; y += down, count += steps) {
        const uint32_t *row = picture.row(y);
        for (int x = 0; x < steps; x++) sum += std::abs(channel_sum(row + x + 1, 1) - channel_sum(row + x, 1));
    }
    return sum / (3.f * count);
}

// Each level of row y becomes the least of itself times gains(y)[0], itself times gains(y)[1] plus `lift`, and 255.
template <class Gains> Picture scaled(const Picture &picture, int lift, Gains gains)
{
    return Picture::of(picture.height, picture.width, 3, [&](int y, uint32_t *to) {
        const std::array<float, 2> two = gains(y);
        const uint16_t steep = nearest(256 * two[0]), gentle = nearest(256 * two[1]), more = lift;
        const uint16_t last = 65407 / std::max<int>(steep, 1), last_gentle = 65407 / std::max<int>(gentle, 1);
        const auto toned = [=](Shorts levels) {
            const auto times = [&](uint16_t gain, uint16_t most) {  // beyond `most` it would not fit in 16 bits
                return levels > most ? Shorts{} + 255 : (levels * gain + 128) >> 8;
            };
            const Shorts low = times(steep, last), high = times(gentle, last_gentle) + more;
            return low < high ? low : high;
        };
        fill_row(to, picture.width, [=, from = picture.row(y)](Index x) {
            const Sums levels = Sums::at(from + x);
            return toned(levels.outer) | toned(levels.green) << 8;
        });
    });
}

template <class Gain> Picture rows_scaled(const Picture &picture, Gain gain)
{
    return scaled(picture, 0, [&](int y) {
        const float own = gain(y);
        return std::array{own, own};
    });
}

inline Picture transposed(const Picture &picture)
{
    return Picture::of(picture.width, picture.height, 4, [&](int y, uint32_t *to) {
        for (int x = 0; x < picture.height; x++) to[x] = picture.row(x)[y];
    });
}

// Of two pictures at a quarter of their size: the ratios of their rows along the camera's motion.
inline Ratios ratios_along_camera(const Picture &one, const Picture &two)
{
    const auto levelled = [](const Picture &picture) {  // no band changes that
        return Frame(rows_scaled(picture, [&](int y) {
            return std::min(MIDDLE_LEVEL / (channel_sum(picture.row(y), picture.width) / (3.f * picture.width) + DARK),
                            +BRIGHTEST);
        }));
    };
    Frame first = levelled(one), second = levelled(two);
    const Looks looks = first.looks(4);
    const Grid still(4, looks.rows, looks.columns, 4), matches = still.alike(2);
    std::fill_n(still[0], 4 * still.cells(), 0.f);
    search_matches(looks, second.looks(4), still[0], still[0], matches[0], 2, 2);
    const Camera camera(matches);
    const int height = one.height, width = one.width, step = parts_of(width, LATTICE);
    const Grid ratios(1, height, parts_of(width, step), 1);
    ratios.filled(100, [&](int, int y, float *to) {
        const auto at = [&](int row, int column) { return channel_sum(two.row(row) + column, 1) / 3.f; };
        for (int x = 0; x < width; x += step) {
            const auto motion = [&, of = camera.factors](int i) {
                return 4 * of[i] + of[2 + i] * (x - 1.5f) + of[4 + i] * (y - 1.5f);
            };
            const float seen = bilinear(at, height, width, y + motion(1), x + motion(0));
            *to++ = std::log((seen + DARK) / (channel_sum(one.row(y) + x, 1) / 3.f + DARK));
        }
    });
    return Ratios(height, ratios.columns, [&](int y, int x) { return ratios.row(0, y)[x]; });
}

// Picture 1 with each row, or `upright` each column, in the light that it has in picture 2; empty if there are no bands.
inline Picture without_bands(Frame &one, Frame &two, bool upright)
{
    const Ratios ratios = upright ? ratios_along_camera(transposed(one.pixels(8)), transposed(two.pixels(8)))
                                  : ratios_along_camera(one.pixels(8), two.pixels(8));
    if (!ratios.banded(2)) return {};
    const auto gain = [&](int y) {
        const auto at = [&](int row, int) { return within(ratios.rows[row], -MOST_CHANGE, MOST_CHANGE); };
        return std::exp(bilinear(at, int(ratios.rows.size()), 1, (y - 1.5f) / 4, 0));
    };
    return upright ? transposed(rows_scaled(transposed(one.whole()), gain)) : rows_scaled(one.whole(), gain);
}

// A picture times a gain, and then up to a knee times `raised`.
inline Picture toned(const Picture &picture, float gain, float raised)
{
    constexpr float KNEE = 170;  // gray levels: above it the factor falls off, so that nothing is clipped
    const float above = (255 - KNEE) / (255 - KNEE / raised);
    return scaled(picture, nearest(255 * (1 - above)), [=](int) { return std::array{gain * raised, gain * above}; });
}

// The frames without a change of exposure or rolling bands, brighter if they are dim; none for one that stays as it is.
inline std::array<std::optional<Frame>, 2> evenly_lit(Frame &one, Frame &two)
{
    constexpr float SUSPECT = 0.5f;  // times their scatter, by which rows differ before they are compared along the motion
    constexpr float CONTRAST = 6;    // gray levels from pixel to pixel, as in daylight: beyond it only the noise would grow
    std::array<std::optional<Frame>, 2> lit;
    if (std::min(one.height, one.width) < 64) return lit;
    const Grid changes = light_samples(one.whole()), second = light_samples(two.whole());
    for (Index i = 0; i < changes.cells(); i++) changes[0][i] = std::log((second[0][i] + DARK) / (changes[0][i] + DARK));
    const Ratios rows(changes.rows, changes.columns, [&](int y, int x) { return changes.row(0, y)[x]; });
    const Ratios columns(changes.columns, changes.rows, [&](int x, int y) { return changes.row(0, y)[x]; });
    Picture mended = rows.banded(SUSPECT) ? without_bands(one, two, false) : Picture();
    if (!mended.pixels && columns.banded(SUSPECT)) mended = without_bands(one, two, true);
    // Motion alone shifts the median by half the scatter.
    const bool exposed = !mended.pixels && std::abs(rows.middle) >= std::max(0.01f, rows.scatter);
    const float exposure = exposed ? within(rows.middle, -MOST_CHANGE, MOST_CHANGE) : 0;
    const float gains[] = {std::exp(std::max(exposure, 0.f)), std::exp(std::max(-exposure, 0.f))};
    const float level = gains[1] * median_of(int(second.cells()), [&](int i) { return second[0][i]; });
    const float contrast = gains[1] * contrast_of(two.whole());
    const float wanted = std::min({MIDDLE_LEVEL / std::max(level, 1.f), CONTRAST / std::max(contrast, 1.f), +BRIGHTEST});
    const float raised = wanted < 1.25f ? 1 : wanted;
    if (gains[0] * raised > 1) mended = toned(mended.pixels ? mended : one.whole(), gains[0], raised);
    if (mended.pixels) lit[0].emplace(std::move(mended));
    if (gains[1] * raised > 1) lit[1].emplace(toned(two.whole(), gains[1], raised));
    return lit;
}

}  // namespace
}  // namespace mdflow
