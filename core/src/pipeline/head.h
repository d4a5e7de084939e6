// The steps of FastFlowNet's refinement head. Their reference is mdflow/networks/head.py.

#pragma once

#include "../kernels/learned_variational.h"
#include "frame.h"
#include "grid.h"

namespace mdflow {
namespace {

// A learned variational step, of the head or of the refiner. Where there is a `trend`, it replaces the camera's motion.
inline Grid variational_step(const Step &step, Frame &one, Frame &two, const Grid &start, const float *camera,
                             const Grid &trend)
{
    const int cell = start.cell;
    const Frames frames{one.pixels(2 * cell).row(0),
                        two.pixels(2 * cell).row(0),
                        one.rimmed(cell),
                        two.rimmed(cell),
                        start[0],
                        camera,
                        start.rows,
                        start.columns,
                        trend.planes ? trend[0] : nullptr};
    const Grid result = start.alike();
    settle_flow(frames, step.weights.data(), step.hidden, step.depth, step.sweeps, result[0]);
    return result;
}

// The mean over 5x5 cells of 32 pixels, on the grid's own cells.
inline Grid trend_of(const Grid &grid)
{
    Grid coarse = grid;
    while (coarse.cell < 32) coarse = coarser(coarse);
    const Grid blurred = coarse.alike().filled(100, [&](int plane, int y, float *to) {
        for (int x = 0; x < coarse.columns; x++) {
            float sum = 0;
            for (int i = 0; i < 25; i++)
                sum += coarse.row(
                    plane, std::clamp(y + i / 5 - 2, 0, coarse.rows - 1))[std::clamp(x + i % 5 - 2, 0, coarse.columns - 1)];
            to[x] = sum / 25;
        }
    });
    return blurred.cell == grid.cell ? blurred : enlarged(blurred, grid.rows, grid.columns, grid.cell);
}

// On cells of 8 pixels, in gray levels: the steeper frame's slopes, and the difference between the frames.
inline Grid texture_and_change(Frame &one, Frame &two)
{
    const Picture *pictures[] = {&one.pixels(8), &two.pixels(8)};
    const int rows = one.height / 4, columns = one.width / 4;
    const Grid grays = Grid(2, rows + 1, columns + 1, 4).filled(2, [&](int image, int y, float *__restrict to) {
        const uint32_t *from = pictures[image]->row(y);
        for (int x = 0; x < columns; x++) to[x] = (channel(from[x], 0) + channel(from[x], 1) + channel(from[x], 2)) / 3.f;
        to[columns] = to[columns - 1];
    });
    return coarser(Grid(2, rows, columns, 4).filled(2, [&](int plane, int y, float *__restrict to) {
        const float *a = grays.row(0, y), *b = grays.row(1, y);
        const auto slopes = [=](const float *at) { return std::abs(at[1] - *at) + std::abs(at[columns + 1] - *at); };
        for (int x = 0; x < columns; x++)  // twice, since `coarser` halves values as it does a flow's
            to[x] = 2 * (plane ? std::abs(a[x] - b[x]) : std::max(slopes(a + x), slopes(b + x)));
    }));
}

// A flow on cells of 2 pixels, without motion in blank areas around which the texture stands still.
// The frames' sides are multiples of 8.
inline Grid held_still(const Grid &flow, Frame &one, Frame &two, const float *limits)
{
    const auto ramp = [=](float value, int row) {
        return within((value - limits[2 * row]) / (limits[2 * row + 1] - limits[2 * row]), 0, 1);
    };
    const Grid seen = texture_and_change(one, two), coarse = coarser(coarser(flow)), both = coarse.alike();
    const Grid kept(1, coarse.rows, coarse.columns, 8);
    double sums[2] = {};
    for (Index i = 0; i < kept.cells(); i++) {
        const float textured = ramp(seen[0][i], 0), changed = textured * ramp(seen[1][i], 1);
        const float moving = changed * ramp(8 * (std::abs(coarse[0][i]) + std::abs(coarse[1][i])), 2);
        kept[0][i] = changed, both[0][i] = moving, both[1][i] = textured, sums[0] += moving, sums[1] += textured;
    }
    const Grid nearby = trend_of(both), wider = trend_of(nearby);
    for (Index i = 0; i < kept.cells(); i++) {
        const auto around = [&](int part) {
            return 512 * nearby[part][i] + 64 * wider[part][i] + float(sums[part] / kept.cells());
        };
        kept[0][i] = std::max(kept[0][i], ramp(around(0) / (around(1) + 0x1p-13f), 3)) / 4;  // `enlarged` multiplies by 4
    }
    const Grid shares = enlarged(kept, flow.rows, flow.columns, 2);
    return flow.alike().filled(1, [&](int plane, int y, float *__restrict to) {
        const float *from = flow.row(plane, y), *share = shares.row(0, y);
        for (int x = 0, end = flow.columns; x < end; x++) to[x] = from[x] * share[x];
    });
}

}  // namespace
}  // namespace mdflow
