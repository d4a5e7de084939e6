// Around each cell, the motion of the plane that the reliable flow there follows. It continues a road or a floor where
// that leaves the frame, is hidden or has no texture. A plane's flow is quadratic, with eight parameters (Adiv, PAMI 1985):
//     u = p0 + p1 x + p2 y + x (p6 x + p7 y)          v = p3 + p4 x + p5 y + y (p6 x + p7 y)
// Each tile has its own, by reweighted least squares over all cells, whose weights fall with their distance.

#pragma once

#include "arithmetic.h"

namespace mdflow {
namespace {

class PlanarFit {
    static constexpr int TILE = 4;                         // cells a side
    static constexpr double DECAY = 0.3;                   // of a weight from tile to tile
    static constexpr double SLOPE = 0.01, CURVATURE = 10;  // what these cost, so that a few cells give a plain shift
    // Weighted sums of 1, u and v times the powers of x and y that the normal equations have.
    enum { ONE, X, Y, XX, XY, YY, XXX, XXY, XYY, YYY, XXRR, XYRR, YYRR, U, UX, UY, V, VX, VY, RX, RY, SUMS = 24 };
    typedef std::array<double, SUMS> Sums;
    typedef std::array<double, 8> Parameters;
    typedef double Doubles __attribute__((vector_size(8 * TILE)));  // of a tile's columns, or of as many tiles
    static constexpr Doubles COLUMNS = {0, 1, 2, 3};

    const int rows, columns, down = parts_of(rows, TILE), across = parts_of(columns, TILE);
    const float *const flow;
    const Index cells = Index(rows) * columns;
    Vector<Sums> sums = Vector<Sums>(Index(down) * across);
    Vector<Parameters> planes = Vector<Parameters>(sums.size());

    // The `count` numbers of a tile's row, and zeros behind them.
    static INLINED Doubles doubles_at(const float *values, int count)
    {
        Four own = {};
        if (count >= TILE) own = read<Four>(values);
        for (int i = 0; count < TILE && i < count; i++) own[i] = values[i];
        return __builtin_convertvector(own, Doubles);
    }

    Sums sums_of(int top, int left, const float *weights) const
    {
        Doubles w[5] = {}, u[2] = {}, v[3] = {};  // of each column, by the power of y
        for (int row = top; row < std::min(top + TILE, rows); row++) {
            const Index cell = Index(row) * columns + left;
            const Doubles own_u = doubles_at(flow + cell, columns - left),
                          own_v = doubles_at(flow + cells + cell, columns - left);
            Doubles term = doubles_at(weights + cell, columns - left);
#pragma GCC unroll 5
            for (int power = 0; power < 5; power++, term *= row - 0.5 * rows) {
                w[power] += term;
                if (power < 2) u[power] += term * own_u;
                if (power < 3) v[power] += term * own_v;
            }
        }
        const Doubles x = COLUMNS + (left - 0.5 * columns), xx = x * x;
        const auto all = [](Doubles of) { return (of[0] + of[2]) + (of[1] + of[3]); };
        Sums to = {};
        to[ONE] = all(w[0]), to[X] = all(x * w[0]), to[Y] = all(w[1]);
        to[XX] = all(xx * w[0]), to[XY] = all(x * w[1]), to[YY] = all(w[2]);
        to[XXX] = all(xx * x * w[0]), to[XXY] = all(xx * w[1]), to[XYY] = all(x * w[2]), to[YYY] = all(w[3]);
        to[XXRR] = all(xx * (xx * w[0] + w[2])), to[XYRR] = all(x * (xx * w[1] + w[3])), to[YYRR] = all(xx * w[2] + w[4]);
        to[U] = all(u[0]), to[UX] = all(x * u[0]), to[UY] = all(u[1]);
        to[V] = all(v[0]), to[VX] = all(x * v[0]), to[VY] = all(v[1]);
        to[RX] = all(x * (x * u[0] + v[1])), to[RY] = all(x * u[1] + v[2]);
        return to;
    }

    // A two-sided exponential filter along a line of tiles.
    static void spread(Sums *line, int count, Index stride)
    {
        const auto add = [&](int to, int from) {
            for (int i = 0; i < SUMS; i++) line[to * stride][i] += DECAY * line[from * stride][i];
        };
        for (int i = 1; i < count; i++) add(i, i - 1);
        for (double &sum : line[(count - 1) * stride]) sum /= 1 - DECAY * DECAY;
        for (int i = count - 1; i > 0; i--) add(i - 1, i);
    }

    // The planes of four tiles from the `first` on. Both u and v have the same three affine equations, which are
    // eliminated first; two equations for p6 and p7 are left.
    void solve(Index first)
    {
        const Index last = Index(sums.size()) - 1;
        const auto s = [&](int which) {
            const auto of = [&](int i) { return sums[std::min(first + i, last)][which]; };
            return Doubles{of(0), of(1), of(2), of(3)};
        };
        const Doubles one = s(ONE), first_pivot = 1 / one, x = s(X) * first_pivot, y = s(Y) * first_pivot;
        const Doubles second_pivot = 1 / (s(XX) + SLOPE * one - x * s(X)), xy = s(XY) - x * s(Y), slant = xy * second_pivot;
        const Doubles third_pivot = 1 / (s(YY) + SLOPE * one - y * s(Y) - slant * xy);
        typedef std::array<Doubles, 3> Three;
        const auto reduced = [&](int of_one, int of_x, int of_y) {
            const Doubles top = s(of_one), middle = s(of_x) - x * top;
            return Three{top, middle, s(of_y) - y * top - slant * middle};
        };
        const auto dot = [&](const Three &a, const Three &b) {
            return a[0] * b[0] * first_pivot + a[1] * b[1] * second_pivot + a[2] * b[2] * third_pivot;
        };
        const Three u = reduced(U, UX, UY), v = reduced(V, VX, VY);
        const Three with_xx = reduced(XX, XXX, XXY), with_xy = reduced(XY, XXY, XYY), with_yy = reduced(YY, XYY, YYY);
        const Doubles shared = dot(with_xy, with_xy) - CURVATURE * one, a = s(XXRR) - dot(with_xx, with_xx) - shared;
        const Doubles b = s(XYRR) - dot(with_xx, with_xy) - dot(with_xy, with_yy),
                      c = s(YYRR) - dot(with_yy, with_yy) - shared;
        const Doubles rx = s(RX) - dot(with_xx, u) - dot(with_xy, v), ry = s(RY) - dot(with_xy, u) - dot(with_yy, v);
        Doubles p[8];
        p[7] = (a * ry - b * rx) / (a * c - b * b), p[6] = (rx - b * p[7]) / a;
        const auto affine = [&](const Three &own, const Three &with_p6, const Three &with_p7, Doubles *to) {
            const auto left = [&](int i) { return own[i] - with_p6[i] * p[6] - with_p7[i] * p[7]; };
            to[2] = left(2) * third_pivot, to[1] = left(1) * second_pivot - slant * to[2];
            to[0] = left(0) * first_pivot - x * to[1] - y * to[2];
        };
        affine(u, with_xx, with_xy, p), affine(v, with_xy, with_yy, p + 3);
        for (int i = 0; i < TILE && first + i <= last; i++)
            for (int k = 0; k < 8; k++) planes[first + i][k] = p[k][i];
    }

    // In a row of cells, the factors of 1, x and xx in u, and of 1 and x in v, of a column of tiles.
    INLINED std::array<double, 5> along_row(int row, int tile) const
    {
        const float at = within((row + 0.5f) / TILE - 0.5f, 0, down - 1);
        const Parameters &first = planes[Index(at) * across + tile],
                         &next = planes[std::min<Index>(Index(at) + 1, down - 1) * across + tile];
        Parameters p;
        for (int i = 0; i < 8; i++) p[i] = first[i] + (at - int(at)) * (next[i] - first[i]);
        const double y = row - 0.5 * rows;
        return {p[0] + p[2] * y, p[1] + p[7] * y, p[6], p[3] + (p[5] + p[7] * y) * y, p[4] + p[6] * y};
    }

  public:
    PlanarFit(const float *flow, int rows, int columns) : rows(rows), columns(columns), flow(flow) {}

    // weights: (rows, columns), all above zero.
    void fit(const float *weights)
    {
        for (Index y = 0; y < down; y++)
            for (int x = 0; x < across; x++) sums[y * across + x] = sums_of(int(y) * TILE, x * TILE, weights);
        for (Index y = 0; y < down; y++) spread(&sums[y * across], across, 1);
        for (int x = 0; x < across; x++) spread(&sums[x], down, across);
        for (Index first = 0; first < Index(sums.size()); first += TILE) solve(first);
    }

    // The planes are mixed linearly between the middles of their tiles.
    void give(float *result) const
    {
        const Index line = TILE * (across + 1);  // from half a tile before a row to half a tile behind it
        const Buffer<float> lines(2 * line);
        for (int row = 0; row < rows; row++, result += columns) {
            auto first = along_row(row, 0);
            for (int tile = 0; tile <= across; tile++) {
                const auto next = along_row(row, std::min(tile, across - 1));
                const auto p = [&](int i) { return first[i] + (COLUMNS + 0.5) / TILE * (next[i] - first[i]); };
                const Doubles x = COLUMNS + (TILE * (tile - 0.5) - 0.5 * columns);
                write(&lines[TILE * tile], __builtin_convertvector(p(0) + x * (p(1) + x * p(2)), Four));
                write(&lines[line + TILE * tile], __builtin_convertvector(p(3) + x * p(4), Four));
                first = next;
            }
            std::copy_n(&lines[TILE / 2], columns, result), std::copy_n(&lines[line + TILE / 2], columns, result + cells);
        }
    }
};

// All are (2, rows, columns), in cells. A cell is reliable if it stays in the frame and the match `back` returns to it.
inline void planar_flow(const float *flow, const float *back, int rows, int columns, float *result)
{
    constexpr int ROUNDS = 3;
    constexpr float CONSISTENT = 0.3f, ON_PLANE = 0.15f, LEAST = 1e-6f;  // the first two in cells
    const auto share = [](float u, float v, float scale) { return 1 / (1 + (u * u + v * v) * (1 / (scale * scale))); };
    const Index cells = Index(rows) * columns;
    const float *u = flow, *v = flow + cells;
    const Buffer<float> reliable(cells), weights(cells);
    for (Index y = 0, i = 0; y < rows; y++)
        for (int x = 0; x < columns; x++, i++) {
            const float column = within(x + u[i], 0, columns - 1), row = within(y + v[i], 0, rows - 1);
            const float inside = within(1 - 2 * (std::abs(x + u[i] - column) + std::abs(y + v[i] - row)), 0, 1);
            const Index end = Index(nearest(row)) * columns + nearest(column);
            const float agreed = share(u[i] + back[end], v[i] + back[cells + end], CONSISTENT);
            reliable[i] = weights[i] = inside * agreed * agreed + LEAST;
        }
    PlanarFit planes(flow, rows, columns);
    for (int round = 0; round < ROUNDS; round++) {
        for (Index i = 0; round && i < cells; i++)
            weights[i] = reliable[i] * share(result[i] - u[i], result[cells + i] - v[i], ON_PLANE);
        planes.fit(weights.get()), planes.give(result);
    }
}

}  // namespace
}  // namespace mdflow
