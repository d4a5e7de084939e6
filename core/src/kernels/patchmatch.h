// For each cell of either image the place in the other that looks most like it, however far off: good matches are handed
// on to neighbours, and others tried at random (PatchMatch, Barnes et al., SIGGRAPH 2009). Chance has a fixed seed.

#pragma once

#include "descriptor.h"

namespace mdflow {
namespace {

constexpr int SIDE = 6;  // rows of a patch; each has four pixels, by turns the left and the right ones of six

struct Match {
    int u = 0, v = 0, cost = INT_MAX;  // in pixels
};

// A cell of one image, held against places of the other.
class Patch {
    const Looks other;
    const int y, x;
    Bytes lines[SIDE * 4 / PIXELS];

    static Bytes line(const uint64_t *cell, Index stride, int part)
    {
        const int i = part * PIXELS / 4;
        return read<Bytes>(cell + (i - 2) * stride - i % 2 * 2 + part * PIXELS % 4);
    }

  public:
    Patch(const Looks &own, const Looks &other, int row, int column) : other(other), y(2 * row), x(2 * column)
    {
        for (int i = 0; i < SIDE * 4 / PIXELS; i++) lines[i] = line(own.at(y, x), own.stride, i);
    }
    // Of a motion that ends in the image, or a pixel beside it.
    int cost(int u, int v) const
    {
        const uint64_t *cell = other.at(y + v, x + u);
        auto sums = byte_sums(lines[0], line(cell, other.stride, 0));
#pragma GCC unroll 12
        for (int i = 1; i < SIDE * 4 / PIXELS; i++) sums += byte_sums(lines[i], line(cell, other.stride, i));
        return total(sums);
    }
    void attempt(int u, int v, Match &best) const
    {
        u = std::min(std::max(u, -x), other.width - 1 - x), v = std::min(std::max(v, -y), other.height - 1 - y);
        const int found = cost(u, v), better = -(found < best.cost);  // without a branch, which cannot be foreseen
        best = {best.u + ((u - best.u) & better), best.v + ((v - best.v) & better), std::min(found, best.cost)};
    }
};

// Where a V through three costs has its tip.
inline float tip(int before, int at, int after)
{
    return within(0.5f * (before - after) / std::max(std::max(before, after) - at, 1), -0.5f, 0.5f);
}

class alignas(64) Search {  // two threads write to two of them
    const Looks own, other;
    const Index cells;
    Vector<Match> matches;
    uint64_t chance = 1;

    template <class Step> void each_cell(int direction, Step step)
    {
        for (int i = 0; i < own.rows; i++)
            for (int j = 0; j < own.columns; j++) {
                const int row = direction > 0 ? i : own.rows - 1 - i, column = direction > 0 ? j : own.columns - 1 - j;
                step(Patch(own, other, row, column), Index(row) * own.columns + column, i, j);
            }
    }

  public:
    Search(const Looks &own, const Looks &other)
        : own(own), other(other), cells(Index(own.rows) * own.columns), matches(cells)
    {
    }

    // flow: (2, rows, columns) in cells.
    void guess(const float *flow)
    {
        const auto pixels = [](float length) { return nearest(within(2 * length, -1e6f, 1e6f)); };
        each_cell(1, [&](const Patch &patch, Index cell, int, int) {
            patch.attempt(pixels(flow[cell]), pixels(flow[cells + cell]), matches[cell]);
        });
    }

    // What the other image has found here, the way back.
    void answer(const Search &back)
    {
        for (int row = 0; row < own.rows; row++)
            for (int column = 0; column < own.columns; column++) {
                const Match found = back.matches[Index(row) * own.columns + column];
                const int y = (2 * row + found.v) / 2, x = (2 * column + found.u) / 2;
                Patch(own, other, y, x).attempt(-found.u, -found.v, matches[Index(y) * own.columns + x]);
            }
    }

    void sweep(int direction, int trials)
    {
        each_cell(direction, [&](const Patch &patch, Index cell, int rows_done, int columns_done) {
            Match best = matches[cell];
            const Match beside = matches[cell - (columns_done ? direction : 0)];
            const Match over = matches[cell - (rows_done ? direction * own.columns : 0)];
            patch.attempt(over.u, over.v, best), patch.attempt(beside.u, beside.v, best);
            const Match from = best;
            for (int trial = 0; trial < trials; trial++) {
                constexpr int REACHES[] = {1, 12, 4, 24, 1, 8, 16, 40};  // pixels
                const int reach = REACHES[trial % 8];
                chance = chance * 6364136223846793005u + 1;  // Knuth's multiplier
                const auto drawn = [&](int shift) {
                    return int((chance >> shift & 0xffff) * (2 * reach + 1) >> 16) - reach;
                };
                patch.attempt(from.u + drawn(48), from.v + drawn(32), best);
            }
            matches[cell] = best;
        });
    }

    void give(float *flow)
    {
        each_cell(1, [&](const Patch &patch, Index cell, int, int) {
            const auto [u, v, cost] = matches[cell];
            flow[cell] = 0.5f * (u + tip(patch.cost(u - 1, v), cost, patch.cost(u + 1, v)));
            flow[cells + cell] = 0.5f * (v + tip(patch.cost(u, v - 1), cost, patch.cost(u, v + 1)));
        });
    }
};

// flow: (2, rows, columns) in cells, a first guess. guesses and result: two such, from image 1 and from image 2.
inline void search_matches(const Looks &one, const Looks &two, const float *flow, const float *guesses, float *result,
                           int sweeps, int trials)
{
    const Index size = Index(2) * one.rows * one.columns;
    Search ways[] = {Search(one, two), Search(two, one)};
    parallel(2, [&](int way) {
        if (way == 0) ways[0].guess(flow);
        ways[way].guess(guesses + way * size);
    });
    for (int sweep = 0; sweep < sweeps; sweep++) {
        ways[1 - sweep % 2].answer(ways[sweep % 2]);
        parallel(2, [&](int way) { ways[way].sweep(sweep % 2 ? -1 : 1, trials); });
    }
    parallel(2, [&](int way) { ways[way].give(result + way * size); });
}

}  // namespace
}  // namespace mdflow
