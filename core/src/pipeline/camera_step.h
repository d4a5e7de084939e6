// A flow takes the motion of a moving camera where a codec has copied blocks, or where it is one period off.
// mdflow/ops/camera_step.py is the reference, and has the reasons for the numbers. Lengths are |dx| + |dy| in quarters of
// the cells that are compared.

#pragma once

#include "camera.h"
#include "frame.h"

namespace mdflow {
namespace {

class CameraStep {
    friend class LastStepEvidence;  // the fitted camera is one of its candidates

    static constexpr float TINY = 0x1p-14f;
    static constexpr int TERMS = 8, POWERS = 6;
    // For u and v, each term as a signed place, from 1 on, in (1, x, y, xx, xy, yy).
    static constexpr int MODEL[TERMS][2] = {{1, 0}, {0, 1}, {2, 3}, {-3, 2}, {4, 5}, {5, 6}, {2, -3}, {3, 2}};

    const Picture &one, &two;  // with 4x4 pixels for each cell that is compared, or 2x2 if it has no more
    const float *const gray1, *const gray2;
    const Grid fine, coarse = coarser(fine);  // the flow on the cells that are compared, and on those that are decided
    const int rows = coarse.rows, columns = coarse.columns;
    const Grid pattern = texture_slopes_and_gray();
    double factors[TERMS] = {};
    Grid camera, way;  // way: from the camera's flow to the own one, and its length
    Grid copies;       // only where there is trust
    float trust;

    static INLINED float ramp(float value, float none, float full) { return within((value - none) / (full - none), 0, 1); }
    static INLINED float larger_of(float a, float b) { return a > b ? a : b; }  // by value, which compilers vectorise
    float place(int at, int length) const { return float(2 * at - (length - 1)) / std::max(rows, columns); }
    static double signed_at(const double *values, int place)
    {
        return place > 0 ? values[place - 1] : place ? -values[-place - 1] : 0;
    }

    // The factors of (1, x, y, xx, xy, yy) in u or v.
    static std::array<float, POWERS> polynomial(const double *factors, int part)
    {
        std::array<float, POWERS> sums{};
        for (int k = 0; k < TERMS; k++)
            if (const int at = MODEL[k][part]) sums[std::abs(at) - 1] += at > 0 ? factors[k] : -factors[k];
        return sums;
    }
    template <class Number> static INLINED Number value_of(const std::array<float, POWERS> &p, Number x, Number y)
    {
        return p[0] + y * (p[2] + y * p[5]) + x * (p[1] + y * p[4] + x * p[3]);
    }

    Grid texture_slopes_and_gray() const
    {
        const int height = fine.rows, width = fine.columns;
        // Twice, since `coarser` halves values as it does a flow's.
        const Grid seen = coarser(Grid(2, height, width, fine.cell).filled(2, [&](int plane, int y, float *__restrict to) {
            const float *own = gray1 + Index(y) * width, *under = y + 1 < height ? own + width : own;
            if (plane) return void(std::transform(own, own + width, to, [](float gray) { return 2 * gray; }));
            for (int x = 0; x < width - 1; x++) to[x] = 2 * (std::abs(own[x + 1] - own[x]) + std::abs(under[x] - own[x]));
            to[width - 1] = 2 * std::abs(under[width - 1] - own[width - 1]);
        }));
        const Grid all(3, rows, columns, coarse.cell);
        std::transform(seen[0], seen[1], all[0], [](float slopes) { return ramp(slopes, 0.4f, 8) * ramp(slopes, 0.4f, 8); });
        std::copy_n(seen[0], 2 * seen.cells(), all[1]);
        return all;
    }

    // One round of reweighted least squares on planes of x, y, texture and the flow that is left; scale 0: the first.
    void improve(const Grid &samples, float scale)
    {
        Lanes sums[POWERS][POWERS + 2] = {};
        for (int i = 0; i < samples.columns; i += LANES) {
            const Lanes x = load(samples[0] + i), y = load(samples[1] + i), u = load(samples[3] + i),
                        v = load(samples[4] + i);
            const Lanes weight = load(samples[2] + i) / squared(1 + (u * u + v * v) * (scale ? 1 / (scale * scale) : 0));
            const Lanes values[] = {1 + Lanes{}, x, y, x * x, x * y, y * y, u, v};
            for (int a = 0; a < POWERS; a++)
                for (int b = a; b < POWERS + 2; b++) sums[a][b] += weight * values[a] * values[b];
        }
        double moments[POWERS + 2][POWERS + 2] = {}, equations[TERMS][TERMS + 1] = {}, change[TERMS];
        for (int a = 0; a < POWERS; a++)
            for (int b = a; b < POWERS + 2; b++)
                for (int lane = 0; lane < LANES; lane++) moments[b][a] = moments[a][b] += sums[a][b][lane];
        for (int k = 0; k < TERMS; k++) {
            for (int part = 0; part < 2; part++)
                for (int j = 0, at = MODEL[k][part]; at && j <= TERMS; j++)
                    equations[k][j] += (at > 0 ? 1 : -1) *
                                       signed_at(moments[std::abs(at) - 1], j < TERMS ? MODEL[j][part] : POWERS + 1 + part);
            equations[k][k] += 1e-4 * (moments[0][0] + TINY);
        }
        eliminate(equations);
        for (int k = 0; k < TERMS; k++) factors[k] += change[k] = equations[k][TERMS] / equations[k][k];
        for (int part = 0; part < 2; part++) {
            const auto p = polynomial(change, part);
            for (int i = 0; i < samples.columns; i++) samples[3 + part][i] -= value_of(p, samples[0][i], samples[1][i]);
        }
    }

    void fit()
    {
        const Grid samples(5, 1, LANES * parts_of(parts_of(rows, 2) * parts_of(columns, 2), LANES), 0);
        std::fill_n(samples[0], 5 * samples.cells(), 0);
        for (int y = 0, i = 0; y < rows; y += 2)
            for (int x = 0; x < columns; x += 2, i++) {
                samples[0][i] = place(x, columns), samples[1][i] = place(y, rows);
                samples[2][i] = pattern.row(0, y)[x];
                for (int part = 0; part < 2; part++) samples[3 + part][i] = 8 * coarse.row(part, y)[x];
            }
        for (const float scale : {0.f, 8.f, 3.f, 1.f, 0.5f}) improve(samples, scale);
        camera = coarse.alike().filled(2, [&](int part, int y, float *__restrict to) {
            const auto p = polynomial(factors, part);
            for (int x = 0; x < columns; x++) to[x] = value_of(p, place(x, columns), place(y, rows)) / 8;
        });
        way = Grid(3, rows, columns, coarse.cell);
        const float *own = coarse[0];
        const float *its = camera[0];
        float *__restrict to = way[0];
        const Index count = way.cells();
        for (Index i = 0; i < 2 * count; i++) to[i] = 8 * (own[i] - its[i]);
        for (Index i = 0; i < count; i++) to[2 * count + i] = std::abs(to[i]) + std::abs(to[count + i]);
    }

    // Sets `trust`.
    void judge()
    {
        const Index count = way.cells();
        double sum = 0, texture = 0, amount = 0, across = 0, down = 0, squares = 0;
        for (const float *its = camera[0], *end = its + 2 * count; its < end; its++) sum += std::abs(*its);
        const float speed = float(8 * sum / count), near = 1 / (0.6f + 0.03f * speed);
        for (int y = 0; y < rows; y++) {
            const float *own = pattern.row(0, y), *off = way.row(2, y), row = place(y, rows);
            for (int x = 0; x < columns; x++) {
                const float follows = own[x] * within(2 - off[x] * near, 0, 1), column = place(x, columns);
                texture += own[x], amount += follows;
                across += follows * column, down += follows * row, squares += follows * (column * column + row * row);
            }
        }
        const double all = amount + TINY * count, middle = (across * across + down * down) / (all * all);
        const float agreed = float(all / (texture + TINY * count)),
                    extent = float((squares - middle * (2 * all - amount)) / all);
        const auto size = [&](int k) { return float(std::abs(factors[k]) + std::abs(factors[k + 1])); };
        const float turns = ramp((0.3f * size(4) + size(6)) / (speed + 1), 0.6f, 0.3f);
        trust = ramp(speed, 0.5f, 1) * ramp(agreed, 0.6f, 0.75f) * ramp(extent, 0.1f, 0.2f) * turns;
    }

    // How surely a codec has copied each cell in place, by two rows of its `side` x `side` pixels.
    template <int side> Grid copied() const
    {
        return Grid(1, rows, columns, way.cell).filled(16, [&](int, int y, float *__restrict to) {
            const int lower = side * y + side / 2 < one.height ? side * y + side / 2 : side * y, width = one.width;
            const uint32_t *a = one.row(side * y), *b = two.row(side * y), *c = one.row(lower), *d = two.row(lower);
            const Buffer<int> line(side * columns);
            int *__restrict same = line.get();
            for (int x = 0; x < width; x++) same[x] = !((a[x] ^ b[x]) & 0xffffff) + !((c[x] ^ d[x]) & 0xffffff);
            std::fill(same + width, same + side * columns, 0);
            for (int x = 0; x < columns; x++) {
                int sum = 0;
                for (int i = 0; i < side; i++) sum += same[side * x + i];
                to[x] = ramp(0.5f * sum / std::min(side, width - side * x), 0.5f, 0.8f);
            }
        });
    }

    // The least mean of a plane along the middle three quarters of a row or of a column.
    float least_in_a_line(const Grid &shares) const
    {
        const int left = (columns + 4) / 8, top = (rows + 4) / 8;
        const Buffer<float> sums(columns);
        std::fill_n(sums.get(), columns, 0);
        float least = 1;
        for (int y = 0; y < rows; y++) {
            const float *row = shares.row(0, y);
            float sum = 0;
            for (int x = left; x < columns - left; x++) sum += row[x];
            least = std::min(least, sum / (columns - 2 * left));
            if (y >= top && y < rows - top) std::transform(row, row + columns, sums.get(), sums.get(), std::plus<float>());
        }
        return std::min(least, *std::min_element(sums.get(), sums.get() + columns) / (rows - 2 * top));
    }

    // How many of `count` lines at both ends repeat the frame's edge; those of gray1 lie `across` apart.
    int padding(int count, Index across, int length, Index along) const
    {
        const auto repeats = [&](int line) {
            for (Index i = 0, at = line * across; i < length; i++, at += along)
                if (gray1[at] != gray1[at + across]) return false;
            return true;
        };
        int repeated = 0;
        while (2 * repeated < count && repeats(repeated) && repeats(count - 2 - repeated)) repeated++;
        return repeated ? repeated + 2 : 0;
    }

    // Along the camera's flow, and on the way from there to the own one.
    Grid mismatches() const
    {
        const int height = fine.rows, width = fine.columns;
        const Grid flows[] = {enlarged(camera, height, width, fine.cell), fine.alike()};
        std::transform(flows[0][0], flows[0][2], fine[0], flows[1][0],
                       [](float its, float own) { return its + 0.4f * (own - its); });
        const Grid changes = Grid(2, height, width + 4, fine.cell).filled(12, [&](int plane, int y, float *__restrict to) {
            const float *u = flows[plane].row(0, y), *v = flows[plane].row(1, y), *one = gray1 + Index(y) * width,
                        *two = gray2;
            for (int x = 0; x < width; x++) {
                const float column = within(x + u[x], 0, width - 1), row = within(y + v[x], 0, height - 1);
                const int left = std::min(int(column), width - 2), top = std::min(int(row), height - 2),
                          at = top * width + left;
                const float above = two[at] + (column - left) * (two[at + 1] - two[at]);
                const float under = two[at + width] + (column - left) * (two[at + width + 1] - two[at + width]);
                to[x + 2] = one[x] - (above + (row - top) * (under - above));
            }
            to[0] = to[1] = to[2], to[width + 3] = to[width + 2] = to[width + 1];
        });
        const Grid result = fine.alike();
        const int left = padding(width, 1, height, width), top = padding(height, width, width, 1);
        in_bands(height, 8 * width, [&](int first, int last) {
            const Buffer<float> lines(2 * width + 4);
            float *__restrict seen = lines.get(), *__restrict sums = lines.get() + width;
            for (int y = first; y < last; y++) {
                for (int x = 0; x < width; x++) seen[x] = y >= top && y < height - top && x >= left && x < width - left;
                for (const Grid &flow : flows) {
                    const float *u = flow.row(0, y), *v = flow.row(1, y);
                    for (int x = 0; x < width; x++) {
                        const float across = std::min(x + u[x] + 1, width - (x + u[x])) - left;
                        const float down = std::min(y + v[x] + 1, height - (y + v[x])) - top;
                        seen[x] = within(std::min(across, down), 0, seen[x]);
                    }
                }
                for (int plane = 0; plane < 2; plane++) {
                    const auto row = [&](int down) { return changes.row(plane, std::clamp(y + down, 0, height - 1)); };
                    const float *a = row(-2), *b = row(-1), *own = row(0), *c = row(1), *d = row(2);
                    for (int x = 0; x < width + 4; x++) sums[x] = a[x] + b[x] + own[x] + c[x] + d[x];
                    float *__restrict to = result.row(plane, y);
                    for (int x = 0; x < width; x++)
                        to[x] =
                            2 * seen[x] *
                            std::abs(own[x + 2] - 0.04f * (sums[x] + sums[x + 1] + sums[x + 2] + sums[x + 3] + sums[x + 4]));
                }
            }
        });
        return coarser(result);
    }

    // The first plane, in place.
    void average_like_cells(const Grid &values) const
    {
        constexpr int FARTHEST = 32;
        const Grid padded(5, rows, columns + 2 * FARTHEST + LANES, way.cell);  // way, values by turns, gray
        padded.filled(1, [&](int plane, int y, float *to) {
            std::fill_n(to, padded.columns, 0);
            if (plane < 3) std::copy_n(plane < 2 ? way.row(plane, y) : values.row(0, y), columns, to + FARTHEST);
            if (plane == 4) std::copy_n(pattern.row(2, y), columns, to + FARTHEST);
        });
        const auto at = [&](int plane, int y) { return padded.row(plane, y) + FARTHEST; };
        int from = 2;
        for (int reach = FARTHEST; reach; reach /= 2, from ^= 1)
            in_bands(rows, 10 * columns, [&, columns = columns, cells = padded.cells()](int first, int last) {
                for (int y = first; y < last; y++) {
                    const float *own = at(0, y);
                    float *to = at(from ^ 1, y);
                    const int top = y < reach ? 0 : -1, bottom = y + reach < rows;
                    for (int x = 0; x < columns; x += LANES) {
                        const Lanes u = load(own + x), v = load(own + cells + x), unit = 4 / (apart(u, v) + TINY);
                        const Lanes gray = load(own + 4 * cells + x);
                        Lanes weights = {}, sums = {};
                        for (int down = top; down <= bottom; down++)
                            for (int right = -1; right <= 1; right++) {
                                const float *its = own + x + reach * (Index(down) * padded.columns + right);
                                const Lanes alike = within(2 - unit * apart(load(its) - u, load(its + cells) - v), 0, 1) *
                                                    within(2 - absolute(load(its + 4 * cells) - gray) * 0.0625f, 0, 1);
                                weights += alike, sums += alike * load(its + from * cells);
                            }
                        store(to + x, sums / weights);
                    }
                    std::fill_n(to + columns, LANES, 0);
                }
            });
        for (int y = 0; y < rows; y++) std::copy_n(at(from, y), columns, values.row(0, y));
    }

    // For each cell, the mean vote of like cells for the camera, and how clearly the cell itself speaks against it.
    Grid votes() const
    {
        const Grid costs = mismatches(), result = coarse.alike();
        const float *its = costs[0], *between = costs[1], *apart = way[2], *slopes = pattern[1], *copy = copies[0];
        float *__restrict vote = result[0], *__restrict clear = result[1];
        const Index count = way.cells();
        for (Index i = 0; i < count; i++) {
            const float excused = within(0.3f * slopes[i], 0, 6) * ramp(apart[i], 0, 8) * (1 - copy[i]);
            const float against = within(its[i] - excused, 0, 8);
            clear[i] = against * against;
        }
        for (Index i = 0; i < count; i++) {
            vote[i] = copy[i] * within(1 - slopes[i] / 3.5f, -1, 1) + ramp(between[i] - 1.5f * its[i], 0.5f, 1) - clear[i];
            clear[i] = ramp(clear[i], 4, 8);
        }
        average_like_cells(result);
        return result;
    }

    // The largest of 3x3 cells, in both planes.
    Grid dilated(const Grid &values) const
    {
        const Grid result = values.alike();
        const Buffer<float> line(columns + 2);
        float *__restrict most = &line[1];
        for (int plane = 0; plane < 2; plane++)
            for (int y = 0; y < rows; y++) {
                const float *above = values.row(plane, std::max(y - 1, 0)), *own = values.row(plane, y),
                            *under = values.row(plane, std::min(y + 1, rows - 1));
                for (int x = 0; x < columns; x++) most[x] = larger_of(larger_of(above[x], own[x]), under[x]);
                most[-1] = most[0], most[columns] = most[columns - 1];
                float *__restrict to = result.row(plane, y);
                for (int x = 0; x < columns; x++) to[x] = larger_of(larger_of(most[x - 1], most[x]), most[x + 1]);
            }
        return result;
    }

    // The camera's flow times the share that it takes, and that share.
    Grid taken() const
    {
        const Grid own = votes(), result(3, rows, columns, way.cell);
        const float *apart = way[2], *texture = pattern[0];
        float *differs = result[2], *against = own[1];
        const Index count = way.cells();
        for (Index i = 0; i < count; i++) differs[i] = ramp(apart[i] / (0.2f + texture[i]), 1, 2), against[i] *= differs[i];
        const Grid voted = dilated(own);
        for (int y = 0; y < rows; y++) {
            const float *vote = voted.row(0, y), *clear = voted.row(1, y), trust = this->trust;
            float *__restrict share = result.row(2, y);
            for (int x = 0; x < columns; x++) share[x] *= trust * ramp(vote[x], 0.05f, 0.15f) * (1 - clear[x]);
            for (int part = 0; part < 2; part++)
                std::transform(share, share + columns, camera.row(part, y), result.row(part, y), std::multiplies<float>());
        }
        return result;
    }

    CameraStep(Frame &first, Frame &second, const Grid &fine)
        : one(first.pixels(std::max(fine.cell / 2, 2))),
          two(second.pixels(std::max(fine.cell / 2, 2))),
          gray1(first.gray(fine.cell)),
          gray2(second.gray(fine.cell)),
          fine(fine)
    {
        fit(), judge();
        if (!(trust > 0)) return;
        copies = fine.cell > 2 ? copied<8>() : copied<4>();
        trust *= ramp(least_in_a_line(copies), 0.08f, 0.02f);
    }

  public:
    // A flow on cells of at most `cell` pixels, on which the frames are compared, after the step.
    static Grid of(const Grid &flow, Frame &one, Frame &two, int cell)
    {
        Grid fine = flow;
        while (fine.cell < cell) fine = coarser(fine);
        if (std::min(fine.rows, fine.columns) < 8 || cell < 2) return flow;
        const CameraStep step(one, two, fine);
        return step.trust > 0 ? blended(flow, step.taken()) : flow;
    }
};

}  // namespace
}  // namespace mdflow
