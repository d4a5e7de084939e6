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

// Without a branch, which cannot be foreseen.
INLINED void keep_better(Match &best, Match other)
{
    const int better = -(other.cost < best.cost);
    best = {best.u + ((other.u - best.u) & better), best.v + ((other.v - best.v) & better), std::min(other.cost, best.cost)};
}

// A cell of one image, held against places of the other.
class Patch {
    const Index stride;
    const uint64_t *const there;      // the cell's place in the other image
    const int left, right, up, down;  // the longest motions that end in it
    Bytes lines[SIDE * 4 / PIXELS];

    static Bytes line(const uint64_t *cell, Index stride, int part)
    {
        const int i = part * PIXELS / 4;
        return read<Bytes>(cell + (i - 2) * stride - i % 2 * 2 + part * PIXELS % 4);
    }

    // Of a motion by so many places that ends in the image, or a pixel beside it.
    INLINED auto distances(Index motion) const
    {
        auto sums = byte_sums(lines[0], line(there + motion, stride, 0));
#pragma GCC unroll 12
        for (int i = 1; i < SIDE * 4 / PIXELS; i++) sums += byte_sums(lines[i], line(there + motion, stride, i));
        return sums;
    }

  public:
    INLINED Patch(const Looks &own, const Looks &other, int row, int column)
        : stride(other.stride),
          there(other.at(2 * row, 2 * column)),
          left(-2 * column),
          right(other.width - 1 + left),
          up(-2 * row),
          down(other.height - 1 + up)
    {
        for (int i = 0; i < SIDE * 4 / PIXELS; i++) lines[i] = line(own.at(2 * row, 2 * column), stride, i);
    }
    INLINED std::array<int, 4> costs(FourInts u, FourInts v) const
    {
        const FourInts by = v * int(stride) + u;
        const uint64_t all = totals(distances(by[0]), distances(by[1]), distances(by[2]), distances(by[3]));
        return {uint16_t(all), uint16_t(all >> 16), uint16_t(all >> 32), uint16_t(all >> 48)};
    }
    INLINED void attempt(int u, int v, Match &best) const
    {
        u = std::min(std::max(u, left), right), v = std::min(std::max(v, up), down);
        keep_better(best, {u, v, total(distances(v * stride + u))});
    }
    // Of equal ones the first is taken.
    INLINED void attempt(FourInts u, FourInts v, Match &best) const
    {
        u = u < left ? left : u, u = u > right ? right : u, v = v < up ? up : v, v = v > down ? down : v;
        const auto [a, b, c, d] = costs(u, v);
        const int least = std::min(std::min(4 * a, 4 * b + 1), std::min(4 * c + 2, 4 * d + 3));
        keep_better(best, {u[least & 3], v[least & 3], least >> 2});
    }
};

// Four steps by chance, up to a reach in pixels each way; those from `count` on are none.
struct Trials {
    FourInts u, v;

    INLINED Trials(uint64_t &chance, FourInts reach, int count)
    {
        const auto next = [&](int i) { return i < count ? int((chance = chance * 6364136223846793005u + 1) >> 32) : 0; };
        const FourInts bits = {next(0), next(1), next(2), next(3)};  // by Knuth's multiplier
        reach &= FourInts{0, 1, 2, 3} < count;
        u = ((bits >> 16 & 0xffff) * (2 * reach + 1) >> 16) - reach, v = ((bits & 0xffff) * (2 * reach + 1) >> 16) - reach;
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

    template <class Step> INLINED void each_cell(int direction, Step step)
    {
        const Looks own = this->own, other = this->other;  // which no write can change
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
        in_bands(own.rows, 30 * own.columns, [&](int first, int last) {
            const Looks own = this->own, other = this->other;
            const Match *found = back.matches.data();
            for (int row = 0; row < own.rows; row++)
                for (int column = 0; column < own.columns; column++, found++) {
                    const int y = (2 * row + found->v) / 2, x = (2 * column + found->u) / 2;
                    if (y < first || y >= last) continue;
                    Patch(own, other, y, x).attempt(-found->u, -found->v, matches[Index(y) * own.columns + x]);
                }
        });
    }

    void sweep(int direction, int trials)
    {
        static constexpr FourInts REACHES[] = {{1, 12, 4, 24}, {1, 8, 16, 40}};
        Match *const all = matches.data(), beside;
        const Index back = direction * own.columns;
        uint64_t state = chance;
        each_cell(direction, [&](const Patch &patch, Index cell, int rows_done, int columns_done) {
            Match best = all[cell];
            const Match over = all[cell - (rows_done ? back : 0)];
            patch.attempt(over.u, over.v, best);
            if (columns_done) patch.attempt(beside.u, beside.v, best);
            const Match from = best;
            for (int done = 0; done < trials; done += 4) {
                const Trials steps(state, REACHES[done / 4 % 2], trials - done);
                patch.attempt(from.u + steps.u, from.v + steps.v, best);
            }
            all[cell] = beside = best;
        });
        chance = state;
    }

    void give(float *flow)
    {
        each_cell(1, [&](const Patch &patch, Index cell, int, int) {
            const auto [u, v, cost] = matches[cell];
            const auto [left, right, up, down] = patch.costs(u + FourInts{-1, 1, 0, 0}, v + FourInts{0, 0, -1, 1});
            flow[cell] = 0.5f * (u + tip(left, cost, right)), flow[cells + cell] = 0.5f * (v + tip(up, cost, down));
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
