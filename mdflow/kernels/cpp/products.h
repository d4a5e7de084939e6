// Small products of matrices whose sums stay in registers: the inner loop of a convolution and of its weights' gradient.

#pragma once

#include "lines.h"

constexpr int CACHE_LINE = 16;  // numbers

// result (rows, columns) = left (rows, depth) times right (depth, columns). Steps are the numbers from one row, or one
// place along the depth, to the next.
struct Product {
    const float *left;
    long row_step, left_step;
    const float *right;
    long right_step, depth;
    float *result;
    long result_step;
    bool added;          // to what the result holds
    const float *ahead;  // what is needed soon: a cache line of it is fetched for each place along the depth
};

template <int rows, int registers> [[gnu::always_inline]] static inline void multiply_rows(const Product &product)
{
    Lanes sums[rows][registers];
#pragma GCC unroll 16
    for (int row = 0; row < rows; row++)
#pragma GCC unroll 2
        for (int part = 0; part < registers; part++) {
            sums[row][part] = Lanes{};
            __builtin_prefetch(product.result + row * product.result_step + part * LANES);
        }
    const float *left = product.left, *right = product.right;
    for (long i = 0; i < product.depth; i++, left += product.left_step, right += product.right_step) {
        const Lanes first = load(right), second = load(right + (registers - 1) * LANES);
        __builtin_prefetch(product.ahead + i * CACHE_LINE, 0, 2);
#pragma GCC unroll 16
        for (int row = 0; row < rows; row++) {
            const float value = left[row * product.row_step];
            sums[row][0] += value * first;
            if constexpr (registers == 2) sums[row][1] += value * second;
        }
    }
#pragma GCC unroll 16
    for (int row = 0; row < rows; row++)
#pragma GCC unroll 2
        for (int part = 0; part < registers; part++) {
            float *to = product.result + row * product.result_step + part * LANES;
            store(to, product.added ? load(to) + sums[row][part] : sums[row][part]);
        }
}

template <int registers> [[gnu::always_inline]] static inline void multiply_columns(const Product &product, long rows)
{
    if (rows > 2 * ROWS / 3) return multiply_rows<ROWS, registers>(product);
    rows > ROWS / 3 ? multiply_rows<2 * ROWS / 3, registers>(product) : multiply_rows<ROWS / 3, registers>(product);
}

// The first ROWS by PANEL of so many rows and columns. Fewer are rounded up, to thirds of ROWS and to whole registers.
[[gnu::always_inline]] static inline void multiply(const Product &product, long rows, long columns)
{
    columns > LANES ? multiply_columns<2>(product, rows) : multiply_columns<1>(product, rows);
}
