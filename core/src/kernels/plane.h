// A number for each cell, laid out so that registers can be loaded from any neighbour.

#pragma once

#include "arithmetic.h"

namespace mdflow {
namespace {

// Beyond its edges it goes on as it ends.
class Plane {
    static constexpr int BESIDE = std::max(LANES, 8);  // columns that can be read on the left; twice as many on the right
    int rows = 0, columns = 0;
    Index stride = 0;
    Buffer<float> numbers;

  public:
    Plane() = default;
    Plane(int rows, int columns)
        : rows(rows), columns(columns), stride((columns / BESIDE + 4) * BESIDE), numbers(rows * stride)
    {
    }
    Plane(int rows, int columns, const float *values) : Plane(rows, columns)
    {
        for (int y = 0; y < rows; y++) std::copy_n(values + Index(y) * columns, columns, row(y)), extend(y);
    }
    // Of a function (y, x) that gives a register, in about `work` instructions a cell.
    template <class Make> static Plane of(int rows, int columns, int work, Make make)
    {
        Plane plane(rows, columns);
        in_bands(rows, work * columns, [&](int first, int last) {
            for (int y = first; y < last; y++) {
                float *values = plane.row(y);
                for (int x = 0; x < columns; x += LANES) store(values + x, make(y, x));
                plane.extend(y);
            }
        });
        return plane;
    }

    // The same in all planes of a size.
    Index place(int y, int x) const
    {
        return std::min(std::max(y, 0), rows - 1) * stride + BESIDE + std::min(std::max(x, -BESIDE), columns);
    }
    Lanes operator[](Index place) const { return load(numbers.get() + place); }
    Lanes operator()(int y, int x) const { return (*this)[place(y, x)]; }
    float *row(int y) const { return numbers.get() + place(y, 0); }
    void extend(int y) const
    {
        float *values = row(y);
        const Lanes left = Lanes{} + values[0], right = Lanes{} + values[columns - 1];
        for (int x = 0; x < BESIDE; x += LANES)
            store(values - BESIDE + x, left), store(values + columns + x, right),
                store(values + columns + BESIDE + x, right);
    }

    // The mean of 3x3 cells that are `step` apart, at most BESIDE.
    Plane blurred(int step) const
    {
        return of(rows, columns, 2, [this, step](int y, int x) {
            const float *above = row(y - step), *own = row(y), *under = row(y + step);
            const auto three = [&](int x) { return load(above + x) + load(own + x) + load(under + x); };
            return (three(x - step) + three(x) + three(x + step)) * (1.f / 9);
        });
    }
};

}  // namespace
}  // namespace mdflow
