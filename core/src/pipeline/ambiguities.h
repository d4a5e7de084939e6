// Motion that no patch can tell, but a whole region or a single pixel does. Flows are (height, width, 2), in pixels.

#pragma once

#include "special_cases.h"

namespace mdflow {
namespace {

struct Place {
    int y, x;

    Place operator+(Place other) const { return {y + other.y, x + other.x}; }
    Place operator*(int times) const { return {times * y, times * x}; }
};

constexpr Place WAYS[] = {{0, 1}, {0, -1}, {1, 0}, {-1, 0}};
constexpr int FEWEST = 128;                 // cells of a region: the learned steps know smaller ones better
constexpr int SAME = 12, NOISE_LEVELS = 8;  // gray levels: between pixels of one colour, and of a still pixel's change

// Cells of a mask that are joined by their sides.
struct Region {
    struct Run {
        int y, left, right;  // the last is behind it
    };
    Vector<Run> runs;  // row by row

    template <class Visit> void each_cell(Visit visit) const
    {
        for (const Run &run : runs)
            for (int x = run.left; x < run.right; x++) visit(Place{run.y, x});
    }

    // visit(y, x) for the pixels of its cells, which have so many a side, and of so many `more` cells around.
    template <class Visit> void each_pixel(int side, int more, const Picture &of, Visit visit) const
    {
        const int top = std::max(runs.front().y - more, 0), columns = parts_of(of.width, side);
        const Mask near{runs.back().y + more + 1 - top, columns};
        std::fill_n(near.row(0), Index(near.rows) * columns, 0);
        for (const Run &run : runs)
            for (int y = std::max(run.y - more, 0); y <= run.y + more; y++)
                std::fill(near.row(y - top) + std::max(run.left - more, 0),
                          near.row(y - top) + std::min(run.right + more, columns), 1);
        for (int y = side * top; y < std::min(side * (top + near.rows), of.height); y++) {
            const uint8_t *wanted = near.row(y / side - top);
            for (int cell = 0; cell < columns; cell++)
                for (int x = side * cell; wanted[cell] && x < std::min(side * (cell + 1), of.width); x++) visit(y, x);
        }
    }
};

// visit(region) for each large one, in the order of their first cells. Their ones become twos.
template <class Visit> void each_region(const Mask &mask, Visit visit)
{
    Region region;
    const auto take = [&](int y, int left) {
        uint8_t *row = mask.row(y);
        int right = left;
        while (left > 0 && row[left - 1] == 1) left--;
        while (right < mask.columns && row[right] == 1) right++;
        std::fill(row + left, row + right, 2), region.runs.push_back({y, left, right});
    };
    const uint8_t *const first = mask.row(0), *const end = mask.row(mask.rows);
    for (const uint8_t *at = first; (at = static_cast<const uint8_t *>(std::memchr(at, 1, end - at)));) {
        region.runs.clear(), take(int((at - first) / mask.columns), int((at - first) % mask.columns));
        int cells = 0;
        for (size_t i = 0; i < region.runs.size(); i++) {
            const Region::Run run = region.runs[i];
            cells += run.right - run.left;
            for (const int y : {run.y - 1, run.y + 1})
                for (int x = run.left; y >= 0 && y < mask.rows && x < run.right; x++)
                    if (mask.row(y)[x] == 1) take(y, x);
        }
        if (cells < FEWEST) continue;
        std::sort(region.runs.begin(), region.runs.end(),
                  [](const auto &a, const auto &b) { return a.y != b.y ? a.y < b.y : a.left < b.left; });
        visit(region);
    }
}

// The largest difference of the channels.
inline int unlike(uint32_t one, uint32_t other)
{
    const auto off = [&](int c) { return std::abs(channel(one, c) - channel(other, c)); };
    return std::max(std::max(off(0), off(1)), off(2));
}

// Of a pixel along a motion, in green; below zero if it leaves the frame.
inline float green_misfit(const Picture &one, const Picture &two, Place at, float u, float v)
{
    const float row = at.y + v, column = at.x + u;
    if (!(row >= 0 && row < two.height - 1 && column >= 0 && column < two.width - 1)) return -1;
    const int top = row, left = column;
    const auto along = [&](const uint32_t *pixels) {
        return channel(pixels[0], 1) + (column - left) * (channel(pixels[1], 1) - channel(pixels[0], 1));
    };
    const uint32_t *corner = two.row(top) + left;
    const float above = along(corner), under = along(corner + two.width);
    return std::abs(above + (row - top) * (under - above) - channel(one.row(at.y)[at.x], 1));
}

// Points at which the colour of a region ends.
class Outline {
    static constexpr int FARTHEST = 16, REACH = 3;
    struct Point {
        Place at, way;
        uint32_t colour;
    };

    static int miss(const Picture &picture, const Point &point, Place shift)
    {
        int step = -REACH;
        for (; step < REACH; step++) {
            const Place at = point.at + shift + point.way * step;
            if (unlike(picture.at(at.y, at.x), point.colour) > SAME) break;
        }
        return step;
    }

    // The first of the shifts that miss least.
    Place best_of(const Picture &picture, const Vector<Place> &shifts) const
    {
        Place best{};
        int least = INT_MAX;
        for (const Place shift : shifts) {
            int sum = 0;
            for (size_t i = 0; i < points.size() && sum < least; i++) sum += std::abs(miss(picture, points[i], shift));
            if (sum < least) least = sum, best = shift;
        }
        return best;
    }

  public:
    Vector<Point> points;

    // One more, if the colour ends sharply on a way from a place.
    void add(const Picture &picture, Place start, Place way, uint32_t colour)
    {
        const auto change = [&](int step) {
            return unlike(picture.at(start.y + step * way.y, start.x + step * way.x), colour);
        };
        int first = 0;
        while (first < FARTHEST && change(first) <= SAME) first++;
        if (first > 0 && first < FARTHEST && std::max(change(first + 1), change(first + 2)) > 36)
            points.push_back({start + way * first, way, colour});
    }

    // The motion that lays it on a picture, from the best of the guesses on; none if none does.
    std::optional<std::array<float, 2>> motion(const Picture &picture, const Vector<Place> &guesses) const
    {
        Place shift = best_of(picture, guesses);
        for (int round = 0; round < FARTHEST; round++) {
            Vector<Place> around;
            for (const int i : {4, 0, 1, 2, 3, 5, 6, 7, 8}) around.push_back(shift + Place{i / 3 - 1, i % 3 - 1});
            shift = best_of(picture, around);
            if (shift.y == around[0].y && shift.x == around[0].x) break;
        }
        Place sums{}, counts{};
        for (const Point &point : points)
            if (const int off = miss(picture, point, shift); std::abs(off) <= 1)
                sums = sums + point.way * off, counts = counts + Place{std::abs(point.way.y), std::abs(point.way.x)};
        if (5 * (counts.y + counts.x) < 4 * int(points.size())) return {};
        return std::array{shift.x + float(sums.x) / std::max(counts.x, 1), shift.y + float(sums.y) / std::max(counts.y, 1)};
    }
};

// That of a region of flat cells; without points if it is a background, or fades away.
inline Outline outline_of(const Region &region, const Mask &flat, const Picture &picture, const Picture &quarter)
{
    constexpr int POINTS = 96;
    Vector<std::pair<Place, Place>> rim;
    Index open = 0;
    region.each_cell([&](Place cell) {
        for (const Place way : WAYS) {
            const Place next = cell + way;
            if (next.y < 0 || next.y >= flat.rows || next.x < 0 || next.x >= flat.columns)
                open++;
            else if (!flat.row(next.y)[next.x])
                rim.emplace_back(cell, way);
        }
    });
    Outline outline;
    if (2 * open > Index(rim.size())) return outline;
    const int64_t taken = std::min<int64_t>(POINTS, rim.size());
    for (int64_t i = 0; i < taken && 4 * (i - int64_t(outline.points.size())) <= taken; i++) {
        const auto [cell, way] = rim[i * rim.size() / taken];
        outline.add(picture, cell * 4 + Place{2, 2}, way, quarter.at(cell.y, cell.x));
    }
    if (4 * int64_t(outline.points.size()) < 3 * taken) outline.points.clear();
    return outline;
}

// By the flow on it, or else by a lattice of shifts around that.
inline std::optional<std::array<float, 2>> motion_of(const Outline &outline, const Picture &two, const float *flow)
{
    Vector<Place> guesses(1);
    Vector<int> downs, rights;
    for (const auto &point : outline.points) {
        const Place at = point.at + point.way * -1;
        const float *own =
            flow + 2 * (Index(std::clamp(at.y, 0, two.height - 1)) * two.width + std::clamp(at.x, 0, two.width - 1));
        downs.push_back(whole_pixels(own[1])), rights.push_back(whole_pixels(own[0]));
        if (downs.size() % 2) guesses.push_back({downs.back(), rights.back()});
    }
    std::sort(downs.begin(), downs.end()), std::sort(rights.begin(), rights.end());
    const Place middle = guesses[0] = {downs[downs.size() / 2], rights[rights.size() / 2]};
    if (const auto found = outline.motion(two, guesses)) return found;
    guesses.clear();
    for (int i = 0; i < 17 * 17; i++) guesses.push_back(middle + Place{i / 17 - 8, i % 17 - 8} * 4);
    return outline.motion(two, guesses);
}

// Moves each region of flat colour with its outline, where that keeps its shape. `quarter`: picture 1 at that size.
inline void follow_outlines(const Picture &one, const Picture &two, const Picture &quarter, float *flow)
{
    const Mask flat{quarter.height, quarter.width};
    const Buffer<uint32_t> line(flat.columns + 2 + FEW), steps(flat.columns + FEW);
    for (int y = 0, end = flat.columns; y < flat.rows; y++) {
        std::copy_n(quarter.row(y), end, &line[1]), line[0] = line[1], line[end + 1] = line[end];
        for (int x = 0; x < end; x += FEW) {
            const auto from = [&](const uint32_t *other) {
                return distance(read<Bytes>(&line[x + 1]), read<Bytes>(other + x));
            };
            write(&steps[x], from(&line[0]) | from(&line[2]) | from(quarter.row(y - 1)) | from(quarter.row(y + 1)));
        }
        uint8_t *__restrict to = flat.row(y);
        const uint32_t *all = steps.get();
        for (int x = 0; x < end; x++) to[x] = !(all[x] & 0xfcfcfc);  // none is above 3
    }
    each_region(flat, [&](const Region &region) {
        const Outline outline = outline_of(region, flat, one, quarter);
        const auto motion = outline.points.empty() ? std::nullopt : motion_of(outline, two, flow);
        if (!motion) return;
        const uint32_t colour = outline.points[outline.points.size() / 2].colour;
        region.each_pixel(4, 3, one, [&, u = (*motion)[0], v = (*motion)[1]](Index y, int x) {
            float *own = flow + 2 * (y * one.width + x);
            if (std::max(std::abs(own[0] - u), std::abs(own[1] - v)) > 1 && unlike(one.row(y)[x], colour) <= SAME)
                own[0] = u, own[1] = v;
        });
    });
}

// visit(place) for the pixels whose 3x3 have a strong pattern in green, which is the same in both pictures.
template <class Visit> void each_staying(const Picture &one, const Picture &two, Visit visit)
{
    constexpr int CONTRAST = 48;
    const Index width = one.width, stride = width + 2 * REGISTER;
    // The last three rows of green and of its change; then the least and the most green of each column, and its most change.
    const auto lines = Buffer<uint8_t>::zeros(9 * stride);
    uint8_t *const columns = &lines[6 * stride];
    const auto least = [](Bytes a, Bytes b) { return a < b ? a : b; };
    const auto most = [](Bytes a, Bytes b) { return a > b ? a : b; };
    const auto of_three = [](auto join, const uint8_t *at, Index apart) {
        return join(join(read<Bytes>(at), read<Bytes>(at + apart)), read<Bytes>(at + 2 * apart));
    };
    for (int y = 0; y < one.height; y++) {
        const uint32_t *first = one.row(y), *second = two.row(y);
        for (Index x = 0; x < width; x += REGISTER) {
            const Bytes own = greens_of(first + x);
            write(&lines[y % 3 * stride + x], own),
                write(&lines[(3 + y % 3) * stride + x], distance(own, greens_of(second + x)));
        }
        for (Index x = 0; x < width; x += REGISTER) {
            write(columns + x, of_three(least, &lines[x], stride)),
                write(columns + stride + x, of_three(most, &lines[x], stride));
            write(columns + 2 * stride + x, of_three(most, &lines[3 * stride + x], stride));
        }
        for (int x = 1; y > 1 && x < width - 1; x += REGISTER) {
            const uint8_t *at = columns + x - 1;
            const Bytes low = of_three(least, at, 1), high = of_three(most, at + stride, 1),
                        change = of_three(most, at + 2 * stride, 1);
            const Longs found = (Longs)((change <= NOISE_LEVELS) & (high - low >= CONTRAST));
            if (!any((Ints)found != 0)) continue;
            for (int part = 0; part < REGISTER / 8; part++)
                for (uint64_t bits = found[part] & 0x0101010101010101; bits; bits &= bits - 1)
                    if (const int column = x + 8 * part + __builtin_ctzll(bits) / 8; column < width - 1)
                        visit(Place{y - 1, column});
        }
    }
}

// Stops the pixels whose strong pattern stays in place, where many such do not fit their motion: letters and logos.
// An edge that moves along itself stays in place too, so the pixels that do not fit must have edges both ways.
inline void hold_overlays(const Picture &one, const Picture &two, float *flow)
{
    const auto own = [&](Index y, int x) { return flow + 2 * (y * one.width + x); };
    const Index columns = parts_of(one.width, 8) + 2;
    const auto cell = [=](Place at) { return (at.y / 8 + 1) * columns + at.x / 8 + 1; };
    const auto witnesses = Buffer<std::array<int, 2>>::zeros((parts_of(one.height, 8) + 2) * columns);  // by their edges
    Vector<std::pair<Place, bool>> staying;
    each_staying(one, two, [&](Place at) {
        const float u = own(at.y, at.x)[0], v = own(at.y, at.x)[1];
        if (!(std::abs(u) + std::abs(v) > 0.5f)) return;
        const bool wrong = std::any_of(WAYS, WAYS + 4, [&](Place way) {
            const float misfit = green_misfit(one, two, at + way, u, v);
            return misfit < 0 || misfit > 2 * NOISE_LEVELS;
        });
        staying.emplace_back(at, wrong);
        if (!wrong) return;
        const auto step = [pixel = one.row(at.y) + at.x](int by) {
            return std::abs(channel(pixel[by], 1) - channel(pixel[-by], 1));
        };
        const int across = step(1), down = step(one.width);
        if (std::max(across, down) <= 2 * std::min(across, down) + NOISE_LEVELS) return;
        for (int i = 0; i < 9; i++) witnesses[cell(at) + (i / 3 - 1) * columns + i % 3 - 1][down > across]++;
    });
    for (const auto &[at, wrong] : staying)
        if (std::min(witnesses[cell(at)][0], witnesses[cell(at)][1]) >= (wrong ? 2 : 8))
            for (int y = at.y - 1; y <= at.y + 1; y++) std::fill_n(own(y, at.x - 1), 6, 0.f);
}

}  // namespace
}  // namespace mdflow
