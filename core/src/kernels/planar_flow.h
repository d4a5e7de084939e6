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

    const float *const flow;
    const int rows, columns, down = parts_of(rows, TILE), across = parts_of(columns, TILE);
    const Index cells = Index(rows) * columns;
    Vector<Sums> sums;
    Vector<Parameters> planes;

    void add_row(int row, const float *weights)
    {
        const double y = row - 0.5 * rows, yy = y * y;
        for (int tile = 0; tile < across; tile++) {
            double w[5] = {}, u[3] = {}, v[2] = {};  // by the power of x
            for (int column = tile * TILE; column < std::min((tile + 1) * TILE, columns); column++) {
                const Index cell = Index(row) * columns + column;
                double term = weights[cell];
#pragma GCC unroll 5
                for (int power = 0; power < 5; power++, term *= column - 0.5 * columns) {
                    w[power] += term;
                    if (power < 3) u[power] += term * flow[cell];
                    if (power < 2) v[power] += term * flow[cells + cell];
                }
            }
            Sums &to = sums[Index(row / TILE) * across + tile];
            to[ONE] += w[0], to[X] += w[1], to[Y] += y * w[0], to[XX] += w[2], to[XY] += y * w[1], to[YY] += yy * w[0];
            to[XXX] += w[3], to[XXY] += y * w[2], to[XYY] += yy * w[1], to[YYY] += yy * y * w[0];
            to[XXRR] += w[4] + yy * w[2], to[XYRR] += y * (w[3] + yy * w[1]), to[YYRR] += yy * (w[2] + yy * w[0]);
            to[U] += u[0], to[UX] += u[1], to[UY] += y * u[0], to[V] += v[0], to[VX] += v[1], to[VY] += y * v[0];
            to[RX] += u[2] + y * v[1], to[RY] += y * u[1] + yy * v[0];
        }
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

    static Parameters solved(const Sums &s)
    {
        const double xx = s[XX] + SLOPE * s[ONE], yy = s[YY] + SLOPE * s[ONE], stiff = CURVATURE * s[ONE];
        double upper[8][9] = {
            {s[ONE], s[X], s[Y], 0, 0, 0, s[XX], s[XY], s[U]},   {0, xx, s[XY], 0, 0, 0, s[XXX], s[XXY], s[UX]},
            {0, 0, yy, 0, 0, 0, s[XXY], s[XYY], s[UY]},          {0, 0, 0, s[ONE], s[X], s[Y], s[XY], s[YY], s[V]},
            {0, 0, 0, 0, xx, s[XY], s[XXY], s[XYY], s[VX]},      {0, 0, 0, 0, 0, yy, s[XYY], s[YYY], s[VY]},
            {0, 0, 0, 0, 0, 0, s[XXRR] + stiff, s[XYRR], s[RX]}, {0, 0, 0, 0, 0, 0, 0, s[YYRR] + stiff, s[RY]}};
#pragma GCC unroll 8
        for (int i = 0; i < 8; i++) {
            upper[i][i] = 1 / upper[i][i];
#pragma GCC unroll 8
            for (int j = i + 1; j < 8; j++)
                for (int k = j; k < 9; k++) upper[j][k] -= upper[i][j] * upper[i][i] * upper[i][k];
        }
        Parameters p;
#pragma GCC unroll 8
        for (int i = 7; i >= 0; i--) {
            for (int j = i + 1; j < 8; j++) upper[i][8] -= upper[i][j] * p[j];
            p[i] = upper[i][8] * upper[i][i];
        }
        return p;
    }

    // At a cell, between the middles of a line of tiles.
    INLINED static Parameters between(const Parameters *line, int count, Index stride, int cell)
    {
        const float at = within((cell + 0.5f) / TILE - 0.5f, 0, count - 1);
        const Parameters &first = line[int(at) * stride], &next = line[std::min(int(at) + 1, count - 1) * stride];
        Parameters p;
        for (int i = 0; i < 8; i++) p[i] = first[i] + (at - int(at)) * (next[i] - first[i]);
        return p;
    }

  public:
    PlanarFit(const float *flow, int rows, int columns) : flow(flow), rows(rows), columns(columns) {}

    // weights: (rows, columns), all above zero.
    void fit(const float *weights)
    {
        sums.assign(Index(down) * across, Sums{}), planes.resize(sums.size());
        for (int row = 0; row < rows; row++) add_row(row, weights);
        for (Index y = 0; y < down; y++) spread(&sums[y * across], across, 1);
        for (int x = 0; x < across; x++) spread(&sums[x], down, across);
        std::transform(sums.begin(), sums.end(), planes.begin(), solved);
    }

    void give(float *result) const
    {
        Vector<Parameters> line(across);
        for (int row = 0; row < rows; row++) {
            for (int x = 0; x < across; x++) line[x] = between(&planes[x], down, across, row);
            for (int column = 0; column < columns; column++, result++) {
                const Parameters p = between(line.data(), across, 1, column);
                const double x = column - 0.5 * columns, y = row - 0.5 * rows, growth = p[6] * x + p[7] * y;
                result[0] = p[0] + (p[1] + growth) * x + p[2] * y, result[cells] = p[3] + p[4] * x + (p[5] + growth) * y;
            }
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
