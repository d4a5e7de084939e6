// Flows carried to where they end, which inverts the backward flow, and how well a flow fits the frames.

#pragma once

#include "grid.h"
#include "picture.h"

namespace mdflow {
namespace {

// NaN where nothing arrives.
inline Grid carried(const Grid &flow)
{
    const Grid result = flow.alike();
    std::fill_n(result[0], 2 * flow.cells(), NAN);
    for (int y = 0; y < flow.rows; y++) {
        const float *u = flow.row(0, y), *v = flow.row(1, y);
        for (int x = 0; x < flow.columns; x++) {
            const int row = nearest(within(y + v[x], -1, flow.rows)), column = nearest(within(x + u[x], -1, flow.columns));
            if (row >= 0 && row < flow.rows && column >= 0 && column < flow.columns)
                result.row(0, row)[column] = u[x], result.row(1, row)[column] = v[x];
        }
    }
    return result;
}

// A place mirrored at the first and last ones until it is inside.
inline int reflected(int place, int length)
{
    while (length > 1 && (place < 0 || place >= length)) place = place < 0 ? -place : 2 * (length - 1) - place;
    return length > 1 ? place : 0;
}

// The mean of the square around each cell.
template <int radius> Grid box_means(const Grid &grid)
{
    const int columns = grid.columns;
    return Grid(grid.planes, grid.rows, columns, grid.cell)
        .filled(2 * radius, [&, columns](int plane, int y, float *__restrict to) {
            const Buffer<float> line = Buffer<float>::zeros(columns + 2 * radius);
            float *__restrict sums = &line[radius];
            for (int down = -radius; down <= radius; down++) {
                const float *from = grid.row(plane, reflected(y + down, grid.rows));
                for (int x = 0; x < columns; x++) sums[x] += from[x];
            }
            for (int i = 1; i <= radius; i++)
                sums[-i] = sums[reflected(-i, columns)], sums[columns - 1 + i] = sums[reflected(columns - 1 + i, columns)];
            for (int x = 0; x < columns; x++) {
                float sum = 0;
                for (int i = -radius; i <= radius; i++) sum += sums[x + i];
                to[x] = sum * (1.f / ((2 * radius + 1) * (2 * radius + 1)));
            }
        });
}

// Image 2 along a flow, less image 1. NaN is no motion.
inline Grid change_along(const float *gray1, const float *gray2, const Grid &flow)
{
    const int rows = flow.rows, columns = flow.columns;
    return Grid(1, rows, columns, flow.cell).filled(30, [&](int, int y, float *__restrict to) {
        const float *u = flow.row(0, y), *v = flow.row(1, y), *own = gray1 + Index(y) * columns;
        const auto at = [=](Index row, int column) { return gray2[row * columns + column]; };
        for (int x = 0; x < columns; x++)
            to[x] = (std::isfinite(u[x]) ? bilinear(at, rows, columns, y + v[x], x + u[x]) : at(y, x)) - own[x];
    });
}

// How far the gradients of image 2 along a flow are from those of image 1, around each cell.
inline Grid gradient_misfit(const float *gray1, const float *gray2, const Grid &flow)
{
    constexpr float MOST_LEVELS = 8;  // what is hidden or has an edge beside it counts no more than that
    const int rows = flow.rows, columns = flow.columns;
    const Grid change = change_along(gray1, gray2, flow);
    return box_means<4>(Grid(1, rows, columns, flow.cell).filled(3, [&](int, int y, float *__restrict to) {
        const float *above = change.row(0, mirrored(y - 1, rows)), *own = change.row(0, y);
        const float *under = change.row(0, mirrored(y + 1, rows));
        const auto sobel = [&](int left, int x, int right) {
            const float across = above[right] - above[left] + 2 * (own[right] - own[left]) + under[right] - under[left];
            const float down = under[left] - above[left] + 2 * (under[x] - above[x]) + under[right] - above[right];
            return std::min(std::abs(across) / 8, +MOST_LEVELS) + std::min(std::abs(down) / 8, +MOST_LEVELS);
        };
        for (int x = 1; x < columns - 1; x++) to[x] = sobel(x - 1, x, x + 1);
        for (const int x : {0, columns - 1}) to[x] = sobel(mirrored(x - 1, columns), x, mirrored(x + 1, columns));
    }));
}

// A vote's flow, but the one before it where that fits better all around: votes smooth eddies away.
inline Grid unless_worse(const float *gray1, const float *gray2, const Grid &before, const Grid &voted)
{
    const auto misfit = [&](const Grid &flow) {
        const Grid change = change_along(gray1, gray2, flow);
        std::transform(change[0], change[1], change[0], [](float level) { return std::abs(level); });
        return box_means<4>(change);
    };
    const Grid old = misfit(before), worse = misfit(voted);
    std::transform(old[0], old[1], worse[0], worse[0], [](float a, float b) { return float(a + 0.3f < 0.9f * b); });
    const Grid share = box_means<20>(worse);
    return voted.filled(2, [&](int part, int y, float *to) {
        for (int x = 0; x < voted.columns; x++) to[x] = share.row(0, y)[x] > 0.35f ? before.row(part, y)[x] : to[x];
    });
}

// Into `result`, the flow that leads back; `otherwise` where nothing arrives at a cell or at a third of its neighbours.
inline void invert(const Grid &flow, const Grid &otherwise, const Grid &result)
{
    const Grid arrived = carried(flow), back(3, flow.rows, flow.columns, flow.cell);  // its last plane: whether reached
    const Grid around = box_means<1>(back.filled(2, [&](int plane, int y, float *to) {
        const float *known = arrived.row(0, y), *from = arrived.row(plane % 2, y);
        for (int x = 0; x < flow.columns; x++) to[x] = !std::isfinite(known[x]) ? 0 : plane < 2 ? -from[x] : 1;
    }));
    for (int part = 0; part < 2; part++) {
        const float *reached = back[2], *own = back[part], *near = around[2], *mean = around[part], *other = otherwise[part];
        float *to = result[part];
        for (Index i = 0; i < flow.cells(); i++) to[i] = reached[i] ? own[i] : near[i] > 0.3f ? mean[i] / near[i] : other[i];
    }
}

}  // namespace
}  // namespace mdflow
