// A variational step whose weights a small network gives, cell by cell: how far gradients, gray level, tint and detail are
// believed, how firmly the flow goes with the camera, and how it is tied to its neighbours. The equations are solved by
// over-relaxation in the order of a chessboard, each sweep a row behind the one before. The plain twin, from which the
// weights come, is mdflow/training/refiner/variational.py.

#include <vector>

#include "clues.h"

namespace {

enum { GRADIENTS, LEVEL, TINTS, DETAIL, CAMERA, TIES, FLATTEN = TIES + 2, VERDICTS };  // what the network gives, in octaves
constexpr float BOLDEST = 14, STAY = 1.f / 32;
constexpr int WIDEST = 32;  // of its layers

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
    std::vector<Band> layers;

    int away(int layer) const { return layer > depth ? 1 : 1 << (layer - 1) % 4; }
    const float *of(int layer) const { return weights + (1 + CLUES + (layer - 1) * (1 + 2 * hidden)) * hidden; }

    void first(int y, float *to)
    {
        const Overlay::Row row = overlay[y];
        const long stride = layers[0].stride;
        for (int x = 0; x < width; x += LANES) {
            Lanes clues[CLUES];
            row.clues(x, clues);
            for (int unit = 0; unit < hidden; unit += 8) {
                Lanes sums[8];
                for (int j = 0; j < 8; j++) sums[j] = weights[unit + j] - Lanes{};
                accumulate(sums, clues, weights + hidden + unit, CLUES, hidden);
                for (int j = 0; j < 8; j++) store(to + (unit + j) * stride + x, positive(sums[j]));
            }
        }
    }

    template <bool last> void later(int layer, int y, float *to)
    {
        constexpr int outputs = last ? VERDICTS : hidden;
        const int far = away(layer);
        Band &before = layers[layer - 1];
        before.fill(y - far, y + far, [&](int y, float *to) { layer == 1 ? first(y, to) : later<false>(layer - 1, y, to); });
        const long stride = before.stride;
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
                    const long place = (unit + j / 2) * stride + x + j % 2 * LANES;
                    store(to + place, last ? doubled(sums[j]) : positive(load(own + place) + sums[j]));
                }
            }
    }

  public:
    Judge(Overlay &overlay, const Frames &frames, const float *weights, int depth)
        : overlay(overlay), weights(weights), width(frames.width), depth(depth)
    {
        for (int layer = 0; layer <= depth; layer++)
            layers.emplace_back(frames.height, width, hidden, 2 * away(layer + 1) + 1);
    }
    // The verdicts of a row, as factors, into a row of a band.
    void operator()(int y, float *to) { later<true>(depth + 1, y, to); }
};

// The change of the flow in the rows `low` to `high`. A row is kept as its even columns and its odd ones.
class Equations {
    struct Equation {
        Lanes ties[4], inverse11, inverse12, inverse22, constant1, constant2;
    };
    const Frames frames;
    const int low, high, kept, registers = (frames.width + 2 * LANES - 1) / (2 * LANES);
    const std::unique_ptr<Equation[]> equations{new Equation[2l * kept * registers]};
    const Band changes{frames.height, registers * LANES, 4, kept};  // even u, v, odd u, v
    const Band links{frames.height, frames.width, 6, 2};            // to the right, then down: a tie, its pull at u, at v

    Equation *row_of(int y, int odd) const { return &equations[(2l * (y % kept) + odd) * registers]; }

    void link(int y, const Overlay::Row &row, const float *verdicts) const
    {
        float *to = links[y];
        const long stride = links.stride;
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
        if (y == high - 1) std::fill_n(to + 3 * stride, frames.width, 0.0f);
    }

    INLINED Equation equation(const Overlay::Row &row, int x, const float *verdicts, const float *own,
                              const float *above) const
    {
        const auto at = [&](const float *band, int channel) { return load(band + channel * row.stride + x); };
        const auto pull = [&](int part) {
            return at(own, 1 + part) - at(own - 1, 1 + part) + at(own, 4 + part) - at(above, 4 + part) +
                   at(verdicts, CAMERA) * row.to_camera(part, x);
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
        const Lanes held = left + right + up + down + STAY + at(verdicts, CAMERA) + 1e-4f * (xx + yy);
        const Lanes whole = counted_from(x) < float(frames.width) ? 1 / ((xx + held) * (yy + held) - xy * xy) : Lanes{};
        return {{left, right, up, down}, (yy + held) * whole, -xy * whole, (xx + held) * whole, constant1, constant2};
    }

  public:
    Equations(const Frames &frames, int low, int high, int sweeps)
        : frames(frames), low(low), high(high), kept(2 * sweeps + 2)
    {
    }

    void pose(int y, const Overlay::Row &row, const float *verdicts) const
    {
        link(y, row, verdicts);
        const float *own = links[y], *above = links[(y + 1) % 2];  // of the first row zeros
        Lanes *even = (Lanes *)row_of(y, 0), *odd = (Lanes *)row_of(y, 1);
        for (int x = 0; x < frames.width; x += 2 * LANES) {
            Equation two[2];
            for (int i = 0; i < 2; i++) two[i] = equation(row, x + i * LANES, verdicts, own, above);
            for (size_t i = 0; i < sizeof(Equation) / sizeof(Lanes); i++) {
                const Lanes a = ((const Lanes *)two)[i], b = ((const Lanes *)(two + 1))[i];
                *even++ = every_other<0>(a, b, EVERY_LANE), *odd++ = every_other<1>(a, b, EVERY_LANE);
            }
        }
        if (y + 1 < high) std::fill_n(changes[y + 1] - Band::BESIDE, 4 * changes.stride, 0.0f);
    }

    // Every other cell of a row goes `beyond` times as far as its equation asks.
    void relax(int y, int odd, float beyond) const
    {
        const long stride = changes.stride, half = 2 * odd * stride;
        float *own = changes[y] + half;
        const float *left = changes[y] + 2 * stride - half - !odd;
        const float *above = changes[std::max(y - 1, low)] + half, *under = changes[std::min(y + 1, high - 1)] + half;
        const Equation *one = row_of(y, odd);
        for (long x = 0, end = registers * LANES; x < end; x += LANES, one++) {
            const auto pull = [&](Lanes constant, long i) {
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
        for (long part = 0; part < 2; part++) {
            const long start = (part * frames.height + y) * frames.width, width = frames.width;
            const float *even = changes[y] + part * changes.stride, *odd = even + 2 * changes.stride,
                        *given = frames.flow + start;
            float *to = result + start;
            for (long i = 0; i < width / 2; i++)
                to[2 * i] = given[2 * i] + even[i], to[2 * i + 1] = given[2 * i + 1] + odd[i];
            if (width % 2) to[width - 1] = given[width - 1] + even[width / 2];
        }
    }
};

// Solves as many more rows on both sides as sweeps can reach over, so that any number of threads gives the same.
template <int hidden>
void settle_rows(const Frames &frames, const float *weights, int depth, int sweeps, int first, int last, float *result)
{
    const int halves = 2 * sweeps, low = std::max(first - halves - 1, 0), high = std::min(last + halves + 1, frames.height);
    Overlay overlay(frames, 1 + 4 * depth);
    Judge<hidden> judge(overlay, frames, weights + halves, depth);
    const Band verdicts(1, frames.width, VERDICTS, 1);
    const Equations equations(frames, low, high, sweeps);
    for (int y = low; y < last + halves - 1; y++) {
        if (y < high) judge(y, verdicts[0]), equations.pose(y, overlay[y], verdicts[0]);
        for (int half = 0; half < halves; half++)
            if (y - half >= low && y - half < high) equations.relax(y - half, y & 1, weights[half]);
        if (y + 1 - halves >= first) equations.give(y + 1 - halves, result);
    }
}

}  // namespace

// Images of at least 2x2. weights: how far each half of a sweep goes, then those of the network.
extern "C" void settle_flow(const uint32_t *image1, const uint32_t *image2, const uint8_t *fine1, const uint8_t *fine2,
                            const float *flow, const float *camera, const float *weights, float *result, long height,
                            long width, long hidden, long depth, long sweeps, int threads)
{
    const Frames frames{image1, image2, fine1, fine2, flow, camera, int(height), int(width)};
    const auto rows = hidden == 8 ? settle_rows<8> : hidden == 16 ? settle_rows<16> : settle_rows<WIDEST>;
    const int parts = std::clamp<long>(height / (4 * sweeps + 1), 1, threads);
#pragma omp parallel for num_threads(threads)
    for (int part = 0; part < parts; part++) {
        const unsigned mode = _mm_getcsr();
        _MM_SET_FLUSH_ZERO_MODE(_MM_FLUSH_ZERO_ON);  // changes fade out over still ground, and tiny numbers are slow
        rows(frames, weights, depth, sweeps, height * part / parts, height * (part + 1) / parts, result);
        _mm_setcsr(mode);
    }
}

// To learn from: result (CLUES + 24, height, width) gets the clues, four terms of five, the way to the camera, two ties.
extern "C" void settle_evidence(const uint32_t *image1, const uint32_t *image2, const uint8_t *fine1, const uint8_t *fine2,
                                const float *flow, const float *camera, float *result, long height, long width, int)
{
    Overlay overlay(Frames{image1, image2, fine1, fine2, flow, camera, int(height), int(width)}, 0);
    for (long y = 0; y < height; y++) {
        const Overlay::Row row = overlay[y];
        for (long x = 0; x < width; x += LANES) {
            Lanes all[CLUES + 24], *to = all + CLUES;
            row.clues(x, all);
            for (const Term &term : {row.gradients(x), row.level(x), row.tints(x), row.detail(x)})
                for (const Lanes part : {term.xx, term.xy, term.yy, term.xt, term.yt})
                    *to++ = term.weight() * row.inside(x) * part;
            *to++ = row.to_camera(0, x), *to++ = row.to_camera(1, x), *to++ = row.tie(x, 0), *to++ = row.tie(x, 1);
            for (int i = 0; i < to - all; i++)
                std::memcpy(result + (i * height + y) * width + x, all + i,
                            std::min<long>(LANES, width - x) * sizeof(float));
        }
    }
}
