// A variational step whose weights a small network gives, cell by cell: how far gradients, gray level, tint and detail are
// believed, how firmly the flow goes with the camera, and how it is tied to its neighbours. The equations are solved by
// over-relaxation in the order of a chessboard, each sweep a row behind the one before. The plain twin, from which the
// weights come, is mdflow/networks/variational.py.

#pragma once

#include "clues.h"

namespace mdflow {
namespace {

enum { GRADIENTS, LEVEL, TINTS, DETAIL, FOLLOW, TIES, FLATTEN = TIES + 2 };  // what the network gives, in octaves
static_assert(FLATTEN + 1 == VERDICTS);
constexpr float BOLDEST = 14, STAY = 1.f / 32;

// Two to the power of values within BOLDEST, to three digits.
inline Lanes doubled(Lanes values)
{
    const Wholes bits = wholes(within(values, -BOLDEST, BOLDEST) * 0x1p23f + 127 * 0x1p23f);
    const Lanes between = (Lanes)((bits & 0x7fffff) | 0x3f800000);
    return (Lanes)(bits & 0x7f800000) * (0.6667f + 0.3333f * between * between);
}

// Layer n sees the one before at its own cell, and a quarter of its channels at four cells that are `away(n)` off.
template <int hidden> class Judge {
    Overlay &overlay;
    const float *const weights;  // of each layer (1 + inputs, outputs), the biases first
    const int width, depth;      // depth: the layers between the first and the last
    Vector<Band> layers;

    int away(int layer) const { return layer > depth ? 1 : 1 << (layer - 1) % 4; }
    const float *of(int layer) const { return weights + (1 + CLUES + (layer - 1) * (1 + 2 * hidden)) * hidden; }

    void first(int y, float *to)
    {
        const Overlay::Row row = overlay[y];
        const Index stride = layers[0].stride;
        for (int x = 0; x < width; x += 2 * LANES) {
            Lanes clues[2 * CLUES];
            for (int k = 0; k < 2; k++) row.clues(x + k * LANES, clues + k * CLUES);
            for (int unit = 0; unit < hidden; unit += 4) {
                Lanes sums[2][4];
                for (int j = 0; j < 8; j++) sums[j % 2][j / 2] = weights[unit + j / 2] - Lanes{};
                accumulate(sums, clues, CLUES, weights + hidden + unit, CLUES, hidden);
                for (int j = 0; j < 8; j++)
                    store(to + (unit + j / 2) * stride + x + j % 2 * LANES, positive(sums[j % 2][j / 2]));
            }
        }
    }

    template <bool last> void later(int layer, int y, float *to)
    {
        constexpr int outputs = last ? VERDICTS : hidden;
        const int far = away(layer);
        Band &before = layers[layer - 1];
        before.fill(y - far, y + far, [&](int y, float *to) { layer == 1 ? first(y, to) : later<false>(layer - 1, y, to); });
        const Index stride = before.stride;
        const float *inputs[2 * hidden], *biases = of(layer), *own = before[y];
        const float *around[] = {own - far, own + far, before[y - far], before[y + far]};
        for (int i = 0; i < hidden; i++)
            inputs[i] = own + i * stride, inputs[hidden + i] = around[4 * i / hidden] + i % (hidden / 4) * stride;
        for (int x = 0; x < width; x += 2 * LANES)
            for (int unit = 0; unit < outputs; unit += 4) {
                Lanes sums[8];
                for (int j = 0; j < 8; j++) sums[j] = biases[unit + j / 2] - Lanes{};
#pragma GCC unroll 4
                for (int i = 0; i < 2 * hidden; i++)
#pragma GCC unroll 8
                    for (int j = 0; j < 8; j++)
                        sums[j] += load(inputs[i] + x + j % 2 * LANES) * biases[(1 + i) * outputs + unit + j / 2];
#pragma GCC unroll 8
                for (int j = 0; j < 8; j++) {
                    const Index place = (unit + j / 2) * stride + x + j % 2 * LANES;
                    store(to + place, last ? doubled(sums[j]) : positive(load(own + place) + sums[j]));
                }
            }
    }

  public:
    Judge(Overlay &overlay, const Frames &frames, const float *weights, int depth)
        : overlay(overlay), weights(weights), width(frames.width), depth(depth)
    {
        layers.reserve(depth + 1);
        for (int layer = 0; layer <= depth; layer++)
            layers.emplace_back(frames.height, width, hidden, 2 * away(layer + 1) + 1);
    }
    // The verdicts of a row, as factors, into a row of a band.
    void operator()(int y, float *to) { later<true>(depth + 1, y, to); }
};

// The last rows of them; a row is kept as its even columns and its odd ones.
struct Equations {
    struct Equation {
        Lanes ties[4], inverse11, inverse12, inverse22, constant1, constant2;
    };
    const int kept, registers;
    const Buffer<Equation> all{Index(2) * kept * registers};

    Equation *row(int y, int odd) const { return &all[(Index(2) * (y % kept) + odd) * registers]; }
};

// Makes the equations of one row after another.
template <int hidden> class Poser {
    using Equation = Equations::Equation;
    const Frames frames;
    Overlay overlay;
    Judge<hidden> judge;
    const Band judged{1, frames.width, VERDICTS, 1};
    const Band links{frames.height, frames.width, 6, 2};  // to the right, then down: a tie, its pull at u, at v

    void link(int y, const Overlay::Row &row, const float *verdicts) const
    {
        float *to = links[y];
        const Index stride = links.stride;
        for (int x = 0; x < frames.width; x += LANES) {
            const Lanes odds = load(verdicts + FLATTEN * stride + x), flatten = odds / (1 + odds);
#pragma GCC unroll 2
            for (int down = 0; down < 2; down++) {
                const Lanes tie = row.tie(x, down) * load(verdicts + (TIES + down) * stride + x);
                store(to + 3 * down * stride + x, tie);
                for (int part = 0; part < 2; part++)
                    store(to + (3 * down + 1 + part) * stride + x, tie * flatten * row.flow_step(part, x, down));
            }
        }
        to[frames.width - 1] = 0;
        if (y == frames.height - 1) std::fill_n(to + 3 * stride, frames.width, 0.0f);
    }

    INLINED Equation equation(const Overlay::Row &row, int x, const float *verdicts, const float *own,
                              const float *above) const
    {
        const auto at = [&](const float *band, int channel) { return load(band + channel * row.stride + x); };
        const auto pull = [&](int part) {
            return at(own, 1 + part) - at(own - 1, 1 + part) + at(own, 4 + part) - at(above, 4 + part) +
                   at(verdicts, FOLLOW) * row.to_camera(part, x);
        };
        Lanes xx = {}, xy = {}, yy = {}, constant1 = pull(0), constant2 = pull(1);
        const auto believe = [&](const Term &term, int verdict) {
            const Lanes weight = term.weight() * row.inside(x) * at(verdicts, verdict);
            xx += weight * term.xx, xy += weight * term.xy, yy += weight * term.yy;
            constant1 -= weight * term.xt, constant2 -= weight * term.yt;
        };
        believe(row.gradients(x), GRADIENTS), believe(row.level(x), LEVEL), believe(row.tints(x), TINTS);
        believe(row.detail(x), DETAIL);
        const Lanes left = at(own - 1, 0), right = at(own, 0), up = at(above, 3), down = at(own, 3);
        const Lanes held = left + right + up + down + STAY + at(verdicts, FOLLOW) + 1e-4f * (xx + yy);
        const Lanes whole = counted_from(x) < float(frames.width) ? 1 / ((xx + held) * (yy + held) - xy * xy) : Lanes{};
        return {{left, right, up, down}, (yy + held) * whole, -xy * whole, (xx + held) * whole, constant1, constant2};
    }

  public:
    Poser(const Frames &frames, const float *weights, int depth, int first)
        : frames(frames), overlay(frames, 1 + 4 * depth), judge(overlay, frames, weights, depth)
    {
        if (first > 0) judge(first - 1, judged[0]), link(first - 1, overlay[first - 1], judged[0]);
    }

    void pose(int y, const Equations &equations)
    {
        const float *verdicts = judged[0];
        judge(y, judged[0]);
        const Overlay::Row row = overlay[y];
        link(y, row, verdicts);
        const float *own = links[y], *above = links[(y + 1) % 2];  // of the first row zeros
        Lanes *even = (Lanes *)equations.row(y, 0), *odd = (Lanes *)equations.row(y, 1);
        for (int x = 0; x < frames.width; x += 2 * LANES) {
            Equation two[2];
            for (int i = 0; i < 2; i++) two[i] = equation(row, x + i * LANES, verdicts, own, above);
            for (size_t i = 0; i < sizeof(Equation) / sizeof(Lanes); i++) {
                const Lanes a = ((const Lanes *)two)[i], b = ((const Lanes *)(two + 1))[i];
                *even++ = every_other<0>(a, b), *odd++ = every_other<1>(a, b);
            }
        }
    }
};

// The change of the flow that solves them.
class Relaxation {
    const Frames frames;
    const Equations &equations;
    const int halves, registers = equations.registers;                    // halves of sweeps
    const Band changes{frames.height, registers * LANES, 4, halves + 2};  // even u, v, odd u, v

    // Every other cell of a row goes `beyond` times as far as its equation asks.
    void relax(int y, int odd, float beyond) const
    {
        const Index stride = changes.stride, half = 2 * odd * stride;
        float *own = changes[y] + half;
        const float *left = changes[y] + 2 * stride - half - !odd;
        const float *above = changes[y - 1] + half, *under = changes[y + 1] + half;
        const Equations::Equation *one = equations.row(y, odd);
        for (Index x = 0, end = registers * LANES; x < end; x += LANES, one++) {
            const auto pull = [&](Lanes constant, Index i) {
                return (constant + one->ties[0] * load(left + i) + one->ties[1] * load(left + i + 1)) +
                       (one->ties[2] * load(above + i) + one->ties[3] * load(under + i));
            };
            const Lanes pull1 = pull(one->constant1, x), pull2 = pull(one->constant2, stride + x);
            const Lanes u = load(own + x), v = load(own + stride + x);
            const Lanes du = one->inverse11 * pull1 - u + one->inverse12 * pull2;
            const Lanes dv = one->inverse12 * pull1 - v + one->inverse22 * pull2;
            store(own + x, u + beyond * du), store(own + stride + x, v + beyond * dv);
        }
    }

    void give(int y, float *result) const
    {
        for (Index part = 0; part < 2; part++) {
            const Index start = (part * frames.height + y) * frames.width, width = frames.width;
            const float *even = changes[y] + part * changes.stride, *odd = even + 2 * changes.stride,
                        *given = frames.flow + start;
            float *to = result + start;
            for (Index i = 0; i < width / 2; i++)
                to[2 * i] = given[2 * i] + even[i], to[2 * i + 1] = given[2 * i + 1] + odd[i];
            if (width % 2) to[width - 1] = given[width - 1] + even[width / 2];
        }
    }

  public:
    Relaxation(const Frames &frames, const Equations &equations, int sweeps)
        : frames(frames), equations(equations), halves(2 * sweeps)
    {
    }

    // The rows `first` to `last`, and as many more as each sweep must pass on: so any number of threads gives the same.
    template <class Pose> void solve(int first, int last, const float *beyond, float *result, Pose pose) const
    {
        for (int y = std::max(first - halves + 1, 0); y < last + halves - 1; y++) {
            if (y < frames.height) pose(y);
            if (y + 1 < frames.height) std::fill_n(changes[y + 1] - Band::BESIDE, 4 * changes.stride, 0.0f);
            for (int half = 0; half < halves; half++)
                if (y - half >= std::max(first - (halves - 1 - half), 0) && y - half < frames.height)
                    relax(y - half, y & 1, beyond[half]);
            if (y + 1 - halves >= first) give(y + 1 - halves, result);
        }
    }
};

// One thread solves equations while they are in its cache. Several pose all of them first, or each would pose many twice.
template <int hidden> void settle(const Frames &frames, const float *weights, int depth, int sweeps, float *result)
{
    const bool alone = threads() == 1;
    const Equations equations{alone ? 2 * sweeps + 1 : frames.height, parts_of(frames.width, 2 * LANES)};
    in_bands(frames.height, 200 * frames.width, [&](int first, int last) {
        Poser<hidden> poser(frames, weights + 2 * sweeps, depth, first);
        const auto pose = [&](int y) { poser.pose(y, equations); };
        if (alone) return Relaxation(frames, equations, sweeps).solve(first, last, weights, result, pose);
        for (int y = first; y < last; y++) pose(y);
    });
    if (alone) return;
    in_bands(frames.height, 3 * sweeps * frames.width, [&](int first, int last) {
        Relaxation(frames, equations, sweeps).solve(first, last, weights, result, [](int) {});
    });
}

// Images of at least 2x2. weights: how far each half of a sweep goes, then those of the network.
inline void settle_flow(const Frames &frames, const float *weights, int hidden, int depth, int sweeps, float *result)
{
    (hidden == 8 ? settle<8> : hidden == 16 ? settle<16> : settle<32>)(frames, weights, depth, sweeps, result);
}

}  // namespace
}  // namespace mdflow
