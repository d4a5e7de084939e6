// Two cases of made pictures and studios in which the learned steps err. They have learned from frames with noise, so
// they do not know a fit as exact as a screen's; and they give a blank background the motion of the things on it.

#pragma once

#include "grid.h"
#include "picture.h"

namespace mdflow {
namespace {

inline int whole_pixels(float length) { return length == length ? nearest(within(length, -1e6f, 1e6f)) : 0; }

// Whether the 3x3 pixels around a place have a pattern, and are found again to the last bit.
inline bool found_exactly(const Picture &one, const Picture &two, int y, int x, int down, int right)
{
    constexpr int PATTERN = 2;  // gray levels: a patch with less is found again anywhere
    int low[3] = {255, 255, 255}, high[3] = {};
    for (int i = 0; i < 9; i++) {
        const int row = y + i / 3 - 1, column = x + i % 3 - 1;
        const uint32_t own = one.at(row, column);
        if (own != two.at(row + down, column + right)) return false;
        for (int c = 0; c < 3; c++) low[c] = std::min(low[c], channel(own, c)), high[c] = std::max(high[c], channel(own, c));
    }
    return std::max({high[0] - low[0], high[1] - low[1], high[2] - low[2]}) >= PATTERN;
}

// Takes back what a vote on single pixels has changed at such places.
inline void keep_where_exact(const Picture &one, const Picture &two, const Grid &before, const Grid &voted)
{
    in_bands(one.height, 10 * one.width, [&](int first, int last) {
        for (int y = first; y < last; y++) {
            const float *u = before.row(0, y), *v = before.row(1, y);
            float *new_u = voted.row(0, y), *new_v = voted.row(1, y);
            for (int x = 0; x < one.width; x++)
                if ((std::abs(new_u[x] - u[x]) > 0.1f || std::abs(new_v[x] - v[x]) > 0.1f) &&
                    found_exactly(one, two, y, x, whole_pixels(v[x]), whole_pixels(u[x])))
                    new_u[x] = u[x], new_v[x] = v[x];
        }
    });
}

// The mean of the 3x3 pixels around a place in the picture.
inline uint32_t smooth_at(const Picture &picture, int y, int x)
{
    uint32_t outer = 0x40004, green = 4;
    for (int down = -1; down <= 1; down++) {
        const uint32_t *row = picture.row(mirrored(y + down, picture.height));
        for (const int column : {mirrored(x - 1, picture.width), x, mirrored(x + 1, picture.width)})
            outer += row[column] & TWO, green += channel(row[column], 1);
    }
    return (outer & 0xffff) / 9 | green / 9 << 8 | (outer >> 16) / 9 << 16;
}

constexpr int NOISIEST = 10;  // gray levels
constexpr int WIDE = 33;      // pixels: narrower gaps move with what is around them

struct Histogram {
    int counts[256] = {}, all = 0;

    void add(int value) { counts[value]++, all++; }
    int ranked(int rank) const
    {
        int value = 0;
        while ((rank -= counts[value]) >= 0) value++;
        return value;
    }
    float median() const { return 0.5f * (ranked((all - 1) / 2) + ranked(all / 2)); }
};

struct Colours {
    int low[3], high[3];
};

// Those of an even background along the frame's border, if there is one. It covers three quarters of the border and a
// fifth of each side; a sky or a wall has less. It may vary by four deviations of its noise.
inline std::optional<Colours> background_colours(const Picture &picture)
{
    const int height = picture.height, width = picture.width, across = parts_of(width, 4), down = parts_of(height, 4);
    const int ends[] = {0, across, 2 * across, 2 * across + down, 2 * (across + down)};  // of the sides
    Vector<uint32_t> border(ends[4]);
    for (int i = 0; i < across; i++)
        border[i] = smooth_at(picture, 1, 4 * i), border[ends[1] + i] = smooth_at(picture, height - 2, 4 * i);
    for (int i = 0; i < down; i++)
        border[ends[2] + i] = smooth_at(picture, 4 * i, 1), border[ends[3] + i] = smooth_at(picture, 4 * i, width - 2);
    Histogram levels[3], steps;
    for (int i = 0; i < ends[4]; i++)
        for (int c = 0; c < 3; c++) {
            levels[c].add(channel(border[i], c));
            if (i) steps.add(std::abs(channel(border[i], c) - channel(border[i - 1], c)));
        }
    const float reach = within(4 * steps.median(), 2, NOISIEST),
                colour[] = {levels[0].median(), levels[1].median(), levels[2].median()};
    const auto is_even = [&](uint32_t pixel) {
        const auto off = [&](int c) { return std::abs(channel(pixel, c) - colour[c]); };
        return std::max({off(0), off(1), off(2)}) <= reach;
    };
    int all = 0;
    for (int side = 0; side < 4; side++) {
        const int even = std::count_if(border.begin() + ends[side], border.begin() + ends[side + 1], is_even);
        if (5 * even < ends[side + 1] - ends[side]) return {};
        all += even;
    }
    if (4 * all < 3 * ends[4]) return {};
    Colours colours;
    for (int c = 0; c < 3; c++) colours.low[c] = nearest(colour[c] - reach), colours.high[c] = nearest(colour[c] + reach);
    return colours;
}

// Zeros and ones.
struct Mask {
    int rows, columns;
    Buffer<uint8_t> values{Index(rows) * columns};

    uint8_t *row(int y) const { return &values[Index(y) * columns]; }

    // Ones where the square around, with the border repeated, has `least` ones or more.
    Mask counted(int radius, int least) const
    {
        Mask result{rows, columns};
        in_bands(rows, 5 * columns, [&, columns = columns](int first, int last) {
            const Buffer<int> line = Buffer<int>::zeros(columns + 2 * radius + 1);
            int *__restrict sums = &line[radius];
            const auto add = [&](int y, int sign) {
                const uint8_t *from = row(std::clamp(y, 0, rows - 1));
                for (int x = 0; x < columns; x++) sums[x] += sign * from[x];
            };
            for (int y = first - radius; y < first + radius; y++) add(y, 1);
            for (int y = first; y < last; add(y++ - radius, -1)) {
                add(y + radius, 1);
                std::fill_n(sums - radius, radius, sums[0]), std::fill_n(sums + columns, radius, sums[columns - 1]);
                uint8_t *__restrict to = result.row(y);
                int sum = 0;
                for (int x = -radius; x < radius; x++) sum += sums[x];
                for (int x = 0; x < columns; sum -= sums[x++ - radius]) sum += sums[x + radius], to[x] = sum >= least;
            }
        });
        return result;
    }

    // Makes twos of the ones that are joined to a place, also by corners if `corners` is 1; whether there are any.
    bool flood(int y, int x, int corners) const
    {
        if (row(y)[x] != 1) return false;
        for (Vector<std::pair<int, int>> open{{y, x}}; !open.empty();) {
            y = open.back().first;
            int left = open.back().second, right = left;
            open.pop_back();
            uint8_t *own = row(y);
            if (own[left] != 1) continue;
            while (left > 0 && own[left - 1] == 1) left--;
            while (right < columns - 1 && own[right + 1] == 1) right++;
            std::fill(own + left, own + right + 1, 2);
            left = std::max(left - corners, 0), right = std::min(right + corners, columns - 1);
            for (const int next : {y - 1, y + 1})
                for (x = left; next >= 0 && next < rows && x <= right; x++)
                    if (row(next)[x] == 1 && (x == left || row(next)[x - 1] != 1)) open.emplace_back(next, x);
        }
        return true;
    }
};

// Where the mean of 3x3 pixels has one of the colours.
inline Mask mask_of(const Picture &picture, const Colours &colours)
{
    Mask mask{picture.height, picture.width};
    in_bands(mask.rows, 4 * mask.columns, [&, columns = mask.columns](int first, int last) {
        const Buffer<int> line(columns + 2);
        int *__restrict sums = &line[1];
        for (int y = first; y < last; y++) {
            const uint32_t *above = picture.row(mirrored(y - 1, mask.rows)), *own = picture.row(y);
            const uint32_t *under = picture.row(mirrored(y + 1, mask.rows));
            uint8_t *__restrict to = mask.row(y);
            std::fill_n(to, columns, 1);
            for (int c = 0; c < 3; c++) {
                for (int x = 0; x < columns; x++) sums[x] = channel(above[x], c) + channel(own[x], c) + channel(under[x], c);
                sums[-1] = sums[1], sums[columns] = sums[columns - 2];
                const unsigned low = 9 * colours.low[c] - 4, range = 9 * (colours.high[c] - colours.low[c]) + 8;
                for (int x = 0; x < columns; x++) to[x] &= sums[x - 1] + sums[x] + sums[x + 1] - low <= range;
            }
        }
    });
    return mask;
}

// How many things interrupt a mask; those within a few pixels of each other are one.
inline int things_on(const Mask &even)
{
    const Mask covered{nearest(even.rows / 4.f), nearest(even.columns / 4.f)};
    for (int y = 0; y < covered.rows; y++)
        for (int x = 0; x < covered.columns; x++) {
            int sum = 0, count = 0;
            for (int row = 4 * y; row < std::min(4 * y + 4, even.rows); row++)
                for (int column = 4 * x; column < std::min(4 * x + 4, even.columns); column++)
                    sum += even.row(row)[column], count++;
            covered.row(y)[x] = 510 * sum < 399 * count;
        }
    const Mask grown = covered.counted(1, 1);
    int things = 0;
    for (int y = 0; y < grown.rows; y++)
        for (int x = 0; x < grown.columns; x++) things += grown.flood(y, x, 1);
    return things;
}

// Whether the frames fit clearly better along the flow (height, width, 2) than without, where a mask has twos.
// They are compared at whole pixels, since interpolation takes noise away, and not where a thing has come to lie.
inline bool shows_motion(const Picture &one, const Picture &two, const float *flow, const Mask &where)
{
    int64_t moved = 0, stood = 0;
    for (int y = 0; y < one.height; y += 8)
        for (int x = 0; x < one.width; x += 8) {
            if (where.row(y)[x] != 2) continue;
            const float *motion = flow + 2 * (Index(y) * one.width + x);
            const auto unlike = [&, own = smooth_at(one, y, x)](int row, int column) {
                const uint32_t other =
                    smooth_at(two, std::clamp(row, 0, one.height - 1), std::clamp(column, 0, one.width - 1));
                const auto off = [&](int c) { return std::abs(channel(own, c) - channel(other, c)); };
                return std::max({off(0), off(1), off(2)});
            };
            const int along = unlike(y + whole_pixels(motion[1]), x + whole_pixels(motion[0])), still = unlike(y, x);
            if (std::max(along, still) <= 2 * NOISIEST) moved += along, stood += still;
        }
    return 5 * moved < 4 * stood;
}

// No motion in a flow (height, width, 2) on one even colour that lies around all things; some if they are many.
inline void still_background(const Picture &one, const Picture &two, float *flow)
{
    // More THINGS, such as particles or stars, show a motion that goes on between them. Up to a CROWD the background keeps a
    // growing share of that motion, so that one more thing changes little.
    constexpr int THINGS = 16, CROWD = 64;
    if (std::min(one.height, one.width) < WIDE) return;
    const std::optional<Colours> colours = background_colours(one);
    if (!colours || !background_colours(two)) return;
    const Mask even = mask_of(one, *colours).counted(1, 5);
    const float kept = std::max(things_on(even) - THINGS, 0) / float(CROWD - THINGS);
    if (kept >= 1) return;
    const Mask wide = even.counted(WIDE / 2, WIDE * WIDE).counted(WIDE / 2, 1);
    for (int y = 0; y < wide.rows; y++) wide.flood(y, 0, 0), wide.flood(y, wide.columns - 1, 0);
    for (int x = 0; x < wide.columns; x++) wide.flood(0, x, 0), wide.flood(wide.rows - 1, x, 0);
    if (shows_motion(one, two, flow, wide)) return;
    for (Index i = 0; i < Index(wide.rows) * wide.columns; i++)
        if (wide.values[i] == 2)
            for (const Index at : {2 * i, 2 * i + 1}) flow[at] = kept ? kept * flow[at] : 0;
}

// A grid plus ever coarser and fainter copies of it, so that each value reaches every place.
inline Grid far_reaching(const Grid &grid)
{
    if (grid.cells() == 1) return grid;
    const Grid sums = enlarged(far_reaching(coarser(grid)), grid.rows, grid.columns, grid.cell);
    float *to = sums[0];
    const float *own = grid[0];
    for (Index i = 0, end = grid.planes * grid.cells(); i < end; i++) to[i] = own[i] + 0.25f * to[i];
    return sums;
}

// The motion of the nearest things in a flow (height, width, 2), on one even colour that lies around all of them.
inline void moving_background(const Picture &one, const Picture &two, float *flow)
{
    if (std::min(one.height, one.width) < WIDE) return;
    const std::optional<Colours> colours = background_colours(one);
    if (!colours || !background_colours(two)) return;
    const Mask even = mask_of(one, *colours).counted(1, 5);
    const Grid sums = far_reaching(Grid(3, one.height, one.width, 1).filled(3, [&](int plane, Index y, float *to) {
        for (int x = 0; x < one.width; x++)
            to[x] = even.row(y)[x] ? 0 : plane < 2 ? flow[2 * (y * one.width + x) + plane] : 1;
    }));
    const float *u = sums[0], *v = sums[1], *weight = sums[2];
    for (Index i = 0; i < sums.cells(); i++)
        if (even.values[i] && weight[i] > 0) flow[2 * i] = u[i] / weight[i], flow[2 * i + 1] = v[i] / weight[i];
}

}  // namespace
}  // namespace mdflow
