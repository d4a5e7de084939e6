// The last learned step: a small U-Net weighs the refined flow, the network's, the camera's and zero in each cell.
// Compressed asphalt matches best where it stands, and noise matches anywhere, so the pixels alone cannot decide.
// Its reference is mdflow/networks/last_step.py.

#pragma once

#include "../kernels/fastflownet.h"
#include "last_step_evidence.h"

namespace mdflow {
namespace {

// The channels of a map, and behind them those that more(y, x, to) writes.
template <class More> Map with_channels(const Map &map, int count, More more)
{
    Map result(map.height, map.width, map.channels + count);
    each_cell(map, 50, [&](int y, int x) {
        std::memcpy(result.at(y, x), map.at(y, x), map.channels * sizeof(float));
        more(y, x, result.at(y, x) + map.channels);
    });
    return result;
}

// The means of 2x2 cells; the last row and column are repeated to fill theirs.
inline Map coarser(const Map &map)
{
    Map result(parts_of(map.height, 2), parts_of(map.width, 2), map.channels);
    each_cell(result, 30, [&](int y, int x) {
        const int bottom = std::min(2 * y + 1, map.height - 1), right = std::min(2 * x + 1, map.width - 1);
        const float *a = map.at(2 * y, 2 * x), *b = map.at(2 * y, right), *c = map.at(bottom, 2 * x),
                    *d = map.at(bottom, right);
        for (int i = 0; i < map.channels; i += FEW)
            write(result.at(y, x) + i, 0.25f * (few(a + i) + few(b + i) + few(c + i) + few(d + i)));
    });
    return result;
}

// Behind a map's channels those of the next coarser one, bilinear.
inline Map with_coarser(const Map &map, const Map &coarse)
{
    return with_channels(map, coarse.channels, [&](int y, int x, float *to) {
        const int row = std::clamp(y / 2 + y % 2 * 2 - 1, 0, coarse.height - 1),
                  column = std::clamp(x / 2 + x % 2 * 2 - 1, 0, coarse.width - 1);
        const float *own = coarse.at(y / 2, x / 2), *beside = coarse.at(y / 2, column), *over = coarse.at(row, x / 2),
                    *corner = coarse.at(row, column);
        for (int i = 0; i < coarse.channels; i += FEW)
            write(to + i, 0.5625f * few(own + i) + 0.1875f * (few(beside + i) + few(over + i)) + 0.0625f * few(corner + i));
    });
}

// Behind a map's channels their means over all cells.
inline Map with_means(const Map &map)
{
    const Map means = Map::zeros(1, 1, map.channels);
    for (Index cell = 0; cell < map.cells(); cell++)
        for (int i = 0; i < map.channels; i++) means[0][i] += map[cell][i] / map.cells();
    return with_channels(map, map.channels, [&](int, int, float *to) { std::copy_n(means[0], map.channels, to); });
}

// What the U-Net's last layers read.
inline Map last_features(const LastStepNetwork &network, const Grid &evidence)
{
    constexpr int LEVELS = LastStepNetwork::LEVELS;
    Map inputs(evidence.rows, evidence.columns, evidence.planes), levels[LEVELS];
    each_cell(inputs, 50, [&, from = evidence[0], cells = evidence.cells()](int y, int x) {
        for (int i = 0; i < LAST_STEP_INPUTS; i++) inputs.at(y, x)[i] = from[i * cells + Index(y) * inputs.width + x];
    });
    levels[0] = convolved(network.down[0], inputs);
    for (int level = 1; level < LEVELS; level++) levels[level] = convolved(network.down[level], coarser(levels[level - 1]));
    Map map = through(network.whole, with_means(levels[LEVELS - 1]));
    for (int level = LEVELS - 2; level >= 0; level--) map = convolved(network.up[level], with_coarser(levels[level], map));
    return map;
}

// What a last step has seen, from which confidence.h goes on.
struct LastStepView {
    const LastStepNetwork *network = nullptr;
    Grid evidence;
    Map features;
};

// The `refined` flow, whose cells are a quarter of the `first` flow's or finer, after the step.
// A `seen` that is not null is filled, if the step has learned a confidence and the frames are not too small.
inline Grid last_step(const LastStepNetwork &network, Frame &one, Frame &two, const Grid &refined, const Grid &first,
                      bool takes_camera, bool takes_zero = true, LastStepView *seen = nullptr)
{
    constexpr float LEAST_SHARE = 0.005f;  // a candidate with less has none, so an exact refined flow stays exact
    Grid half = refined;
    while (4 * half.cell < first.cell) half = coarser(half);
    if (std::min(half.rows, half.columns) < LastStepEvidence::FEWEST) return refined;
    const LastStepEvidence evidence(one, two, half, first);
    Map features = last_features(network, evidence.planes);
    const Map logits = convolved(network.last, features, 1);
    if (seen && !network.confidence.empty()) *seen = {&network, evidence.planes, std::move(features)};
    const Grid taken(3, first.rows, first.columns, first.cell);
    for (Index start = 0, count = taken.cells(); start < count; start += LANES) {
        const int lanes = int(std::min<Index>(LANES, count - start));
        Lanes shares[CANDIDATES] = {}, sum = {};
        for (int i = 0; i < lanes; i++)
            for (int k = 0; k < CANDIDATES; k++)
                shares[k][i] = (k == 2 && !takes_camera) || (k == 3 && !takes_zero) ? -1e9f : logits[start + i][k];
        const Lanes most = larger(larger(shares[0], shares[1]), larger(shares[2], shares[3]));
        for (Lanes &share : shares) sum += share = falling(most - share);
        for (Lanes &share : shares) share = larger(share / sum - LEAST_SHARE, Lanes{}) / (1 - LEAST_SHARE);
        for (int i = 0; i < lanes; i++) {
            for (int part = 0; part < 2; part++)
                taken[part][start + i] =
                    shares[1][i] * evidence.network[part][start + i] + shares[2][i] * evidence.camera[part][start + i];
            taken[2][start + i] = shares[1][i] + shares[2][i] + shares[3][i];
        }
    }
    return blended(refined, taken);
}

}  // namespace
}  // namespace mdflow
