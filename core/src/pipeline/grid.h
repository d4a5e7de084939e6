// Flows on cells of so many pixels a side, a power of two. Lengths are in cells.

#pragma once

#include "../kernels/band.h"

namespace mdflow {
namespace {

// Copies share their numbers.
class Grid {
    std::shared_ptr<Buffer<float>> numbers;

  public:
    int planes = 0, rows = 0, columns = 0, cell = 0;  // planes: two for each flow

    Grid() = default;
    Grid(int planes, int rows, int columns, int cell)
        : numbers(std::allocate_shared<Buffer<float>>(OnHeap<Buffer<float>>(), Index(planes) * rows * columns)),
          planes(planes),
          rows(rows),
          columns(columns),
          cell(cell)
    {
    }
    Grid alike(int flows = 1) const { return Grid(2 * flows, rows, columns, cell); }
    Index cells() const { return Index(rows) * columns; }
    float *operator[](int plane) const { return numbers->get() + plane * cells(); }
    float *row(int plane, int y) const { return (*this)[plane] + Index(y) * columns; }

    // make(plane, y, row) for all its rows, in about `work` instructions a cell.
    template <class Make> const Grid &filled(int work, Make make) const
    {
        in_bands(rows, work * planes * columns, [&](int first, int last) {
            for (int plane = 0; plane < planes; plane++)
                for (int y = first; y < last; y++) make(plane, y, row(plane, y));
        });
        return *this;
    }
};

// The means of 2x2 cells; the last row and column are repeated to fill theirs.
inline Grid coarser(const Grid &grid)
{
    const Grid result(grid.planes, parts_of(grid.rows, 2), parts_of(grid.columns, 2), 2 * grid.cell);
    return result.filled(1, [&](int plane, int y, float *__restrict to) {
        const float *above = grid.row(plane, 2 * y), *under = grid.row(plane, std::min(2 * y + 1, grid.rows - 1));
        const Index end = grid.columns;
        for (Index x = 0; x < end / 2; x++)
            to[x] = 0.125f * ((above[2 * x] + above[2 * x + 1]) + (under[2 * x] + under[2 * x + 1]));
        if (end % 2) to[end / 2] = 0.25f * (above[end - 1] + under[end - 1]);
    });
}

// Finer cells repeat their cell's motion, so that none is made up.
inline Grid repeated(const Grid &grid, int rows, int columns, int cell)
{
    const int times = grid.cell / cell, shift = __builtin_ctz(times);
    return Grid(grid.planes, rows, columns, cell).filled(3, [&](int plane, int y, float *__restrict to) {
        const float *from = grid.row(plane, y >> shift);
        for (int x = 0; x < columns; x++) to[x] = times * from[x >> shift];
    });
}

// Gives one row after another of a grid on finer cells, bilinear.
class Enlarger {
    const Grid &grid;
    const int times;
    Band wide;

    // The cell before a finer one, and the share of the next.
    std::pair<int, float> source(int place) const
    {
        const float at = (place + 0.5f) / times - 0.5f;
        return {int(at + 1) - 1, at - (int(at + 1) - 1)};
    }

    template <int fixed> void widen(const float *from, float *__restrict to) const
    {
        const Index count = fixed ? fixed : times, last = grid.columns - 1;
        for (Index i = 0; i < count / 2; i++) to[i] = count * from[0], to[count * last + count / 2 + i] = count * from[last];
        for (Index x = 0; x < last; x++)
            for (int i = 0; i < count; i++)
                to[count * x + count / 2 + i] = count * from[x] + (i + 0.5f) * (from[x + 1] - from[x]);
    }

  public:
    Enlarger(const Grid &grid, int cell)
        : grid(grid), times(grid.cell / cell), wide(grid.rows, times * grid.columns, grid.planes, 2)
    {
    }

    // A function (plane, x) of row y.
    auto operator[](int y)
    {
        const std::pair<int, float> from = source(y);
        wide.fill(from.first, from.first + 1, [&](int y, float *to) {
            for (int plane = 0; plane < grid.planes; plane++, to += wide.stride) {
                const float *row = grid.row(plane, y);
                times == 2 ? widen<2>(row, to) : times == 4 ? widen<4>(row, to) : widen<0>(row, to);
            }
        });
        return [above = wide[from.first], under = wide[from.first + 1], share = from.second, stride = wide.stride](int plane,
                                                                                                                   Index x) {
            return above[plane * stride + x] + share * (under[plane * stride + x] - above[plane * stride + x]);
        };
    }
};

inline Grid enlarged(const Grid &grid, int rows, int columns, int cell)
{
    const Grid result(grid.planes, rows, columns, cell);
    in_bands(rows, grid.planes * columns, [&, columns](int first, int last) {
        Enlarger enlarger(grid, cell);
        for (int y = first; y < last; y++) {
            const auto value = enlarger[y];
            for (int plane = 0; plane < grid.planes; plane++) {
                float *__restrict to = result.row(plane, y);
                for (int x = 0; x < columns; x++) to[x] = value(plane, x);
            }
        }
    });
    return result;
}

// A flow of which another one on coarser cells takes a share. `taken` has the other flow times that share, and the share.
inline Grid blended(const Grid &flow, const Grid &taken)
{
    const Grid result = flow.alike();
    in_bands(flow.rows, 3 * flow.columns, [&, columns = flow.columns](int first, int last) {
        Enlarger enlarger(taken, flow.cell);
        const float unit = float(flow.cell) / taken.cell;  // the enlarger takes the share for a length
        for (int y = first; y < last; y++) {
            const auto value = enlarger[y];
            for (int part = 0; part < 2; part++) {
                const float *from = flow.row(part, y);
                float *__restrict to = result.row(part, y);
                for (int x = 0; x < columns; x++) to[x] = from[x] * (1 - unit * value(2, x)) + value(part, x);
            }
        }
    });
    return result;
}

// Into the caller's array (height, width, 2), in pixels; without so many pixels above and on the left.
inline void give_pixels(const Grid &flow, int height, Index width, float *result, int top = 0, int left = 0)
{
    in_bands(height, 2 * width, [&, width](int first, int last) {
        const auto give = [=](int y, auto value) {
            float *__restrict to = result + 2 * y * width;
            for (Index x = 0; x < width; x++) to[2 * x] = value(0, left + x), to[2 * x + 1] = value(1, left + x);
        };
        if (flow.cell > 1) {
            Enlarger enlarger(flow, 1);
            for (int y = first; y < last; y++) give(y, enlarger[top + y]);
        } else {
            for (int y = first; y < last; y++)
                give(y, [row = flow.row(0, top + y), cells = flow.cells()](int plane, Index x) {
                    return row[plane * cells + x];
                });
        }
    });
}

// The same of one plane whose values are no lengths, into an array (height, width).
inline void give_values(const Grid &plane, int height, Index width, float *result)
{
    in_bands(height, width, [&, width, unit = 1.f / plane.cell](int first, int last) {
        Enlarger enlarger(plane, 1);
        for (int y = first; y < last; y++) {
            const auto value = enlarger[y];
            float *__restrict to = result + y * width;
            for (Index x = 0; x < width; x++) to[x] = unit * value(0, x);
        }
    });
}

// Of a plane, at a place that is moved into it; at(row, column) gives its values.
template <class At> INLINED float bilinear(At at, int rows, int columns, float y, float x)
{
    y = within(y, 0, rows - 1), x = within(x, 0, columns - 1);
    const int top = y, left = x, bottom = std::min(top + 1, rows - 1), right = std::min(left + 1, columns - 1);
    const auto along = [&](int row) { return at(row, left) + (x - left) * (at(row, right) - at(row, left)); };
    return along(top) + (y - top) * (along(bottom) - along(top));
}

}  // namespace
}  // namespace mdflow
