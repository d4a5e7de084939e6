// What the scorer of a candidate fusion sees, for its training.

#pragma once

#include "kernels/fusion.h"

namespace mdflow {
namespace {

// result (candidates, 2 + FEATURES, rows, columns) gets the motion and the evidence of each candidate.
// Both are NaN for a cell that has no vote.
inline void fusion_evidence(const Pair &pair, const Election &election, float *result)
{
    constexpr int COUNT = 2 + FEATURES;
    const Index cells = Index(pair.rows) * pair.columns;
    std::fill_n(result, election.count * COUNT * cells, NAN);
    each_register(Scene(pair, election), [&](const Ballots &ballots, int y, int x, Wholes open) {
        for (int k = 0; k < election.count; k++) {
            Lanes all[COUNT] = {ballots[k].at(y, x).u, ballots[k].at(y, x).v};
            ballots[k].evidence(y, x, all + 2);
            for (int lane = 0; lane < std::min(LANES, pair.columns - x); lane++)
                for (int i = 0; open[lane] && i < COUNT; i++)
                    result[(k * COUNT + i) * cells + Index(y) * pair.columns + x + lane] = all[i][lane];
        }
    });
}

}  // namespace
}  // namespace mdflow
