// A number for each cell, laid out so that registers can be loaded from any neighbour.

#pragma once

#include <algorithm>
#include <cstring>
#include <memory>

#include "arithmetic.h"

// Beyond its edges it goes on as it ends.
class Plane {
    int rows, columns;
    long stride;
    std::unique_ptr<float[]> numbers;

  public:
    Plane(int rows, int columns)
        : rows(rows), columns(columns), stride((columns / LANES + 4) * LANES), numbers(new float[rows * stride])
    {
    }
    Plane(int rows, int columns, const float *values) : Plane(rows, columns)
    {
        for (int y = 0; y < rows; y++) std::copy_n(values + long(y) * columns, columns, row(y)), extend(y);
    }
    // Of a function (y, x) that gives a register.
    template <class Make> static Plane of(int rows, int columns, Make make)
    {
        Plane plane(rows, columns);
        for (int y = 0; y < rows; y++) {
            float *values = plane.row(y);
            for (int x = 0; x < columns; x += LANES) store(values + x, make(y, x));
            plane.extend(y);
        }
        return plane;
    }

    // The same in all planes of a size.
    long place(int y, int x) const
    {
        return std::min(std::max(y, 0), rows - 1) * stride + LANES + std::min(std::max(x, -LANES), columns);
    }
    Lanes operator[](long place) const { return load(numbers.get() + place); }
    Lanes operator()(int y, int x) const { return (*this)[place(y, x)]; }
    float *row(int y) const { return numbers.get() + place(y, 0); }
    void extend(int y) const
    {
        float *values = row(y);
        const Lanes left = Lanes{} + values[0], right = Lanes{} + values[columns - 1];
        store(values - LANES, left), store(values + columns, right), store(values + columns + LANES, right);
    }

    // The mean of 3x3 cells that are `step` apart, at most LANES.
    Plane blurred(int step) const
    {
        Plane plane(rows, columns);
        for (int y = 0; y < rows; y++) {
            const float *above = row(y - step), *own = row(y), *under = row(y + step);
            float *values = plane.row(y);
            const auto three = [&](int x) { return load(above + x) + load(own + x) + load(under + x); };
            for (int x = 0; x < columns; x += LANES)
                store(values + x, (three(x - step) + three(x) + three(x + step)) * (1.f / 9));
            plane.extend(y);
        }
        return plane;
    }
};
