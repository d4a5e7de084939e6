// LadderFlow (mdflow/networks/ladderflow.py, its plain twin) in one call. On small frames PyTorch spends more time between
// its operations than in them.

#pragma once

#include "conv_int16.h"

namespace mdflow {
namespace {

constexpr int RADIUS = 4, COSTS = 53, CONTEXT = 32, GROUPS = 3;
constexpr int STATE = COSTS + CONTEXT + 2;  // where it lies among the decoder's inputs
constexpr float FLOW_UNIT = 8, FLAT = 0.1f;

inline float total(Few values)
{
    const Four four = folded(values), two = four + shuffled<2, 3, 0, 1>(four, four);
    return two[0] + two[1];
}

// visit(y, x) for each cell, in about `work` instructions.
template <class Visit> void each_cell(const Map &map, int work, Visit visit)
{
    in_bands(map.height, work * map.width, [&](int first, int last) {
        for (int y = first; y < last; y++)
            for (int x = 0; x < map.width; x++) visit(y, x);
    });
}

// To four digits, by Lambert's continued fraction.
inline Few hyperbolic_tangent(Few x)
{
    x = smaller(Few{} + 4.97f, larger(Few{} - 4.97f, x));
    const Few s = x * x;
    return x * (135135 + s * (17325 + s * (378 + s))) / (135135 + s * (62370 + s * (3150 + s * 28)));
}

// The bilinear values at a place; outside there are zeros.
inline void sample(const Map &map, float y, float x, float *to)
{
    y = std::min<float>(std::max(-2.0f, y), map.height), x = std::min<float>(std::max(-2.0f, x), map.width);
    const int top = int(y + 2) - 2, left = int(x + 2) - 2;
    const float *from[4];
    float shares[4];
    for (int i = 0; i < 4; i++) {
        const int row = top + i / 2, column = left + i % 2;
        const bool inside = row >= 0 && row < map.height && column >= 0 && column < map.width;
        from[i] = inside ? map.at(row, column) : map[0];
        shares[i] = inside * (1 - std::abs(y - row)) * (1 - std::abs(x - column));
    }
    for (int c = 0; c < map.channels; c += FEW) {
        Few sum = {};
        for (int i = 0; i < 4; i++) sum += shares[i] * few(from[i] + c);
        write(to + c, sum);
    }
}

inline Map resized(const Map &map, int height, int width)
{
    Map result(height, width, map.channels);
    const auto source = [](int i, float from, int to) { return std::clamp((i + 0.5f) * from / to - 0.5f, 0.0f, from - 1); };
    each_cell(result, 100, [&](int y, int x) {
        sample(map, source(y, map.height, height), source(x, map.width, width), result.at(y, x));
    });
    return result;
}

inline Map interleaved(Map map)
{
    constexpr int EACH = 32;
    each_cell(map, 100, [&](int y, int x) {
        float before[GROUPS * EACH], *values = map.at(y, x);
        std::memcpy(before, values, sizeof before);
        for (int c = 0; c < EACH; c++)
            for (int group = 0; group < GROUPS; group++) values[c * GROUPS + group] = before[group * EACH + c];
    });
    return map;
}

// Of features 1 and features 2 along the flow, as `normalize_features` makes them; each with RADIUS cells of zeros around.
template <int channels> class Cosines {
    static constexpr int PARTS = channels / FEW;
    const int height, width;
    const Map both = Map::zeros(2 * height + 3 * RADIUS, width + 2 * RADIUS, channels);
    Index steps[56] = {};

    float *at(int image, int y, int x) const { return both.at(image * (height + RADIUS) + y + RADIUS, x + RADIUS); }

    // visit(y, values) for the cells of both. Sums go row by row, so that they are the same for any number of threads.
    template <class Visit> void each(const Map &map, Visit visit) const
    {
        each_cell(map, channels, [&](int y, int x) { visit(y, at(0, y, x)), visit(y, at(1, y, x)); });
    }

    void normalize(const Map &one) const
    {
        const Map sums = Map::zeros(height, 1, channels), squares = Map::zeros(height, 1, 16);
        each(one, [&](int y, const float *values) {
            for (int c = 0; c < channels; c += FEW) write(sums[y] + c, few(sums[y] + c) + few(values + c));
        });
        Few mean[PARTS] = {};
        const float share = 0.5f / one.cells();
        for (int i = 0; i < height * PARTS; i++) mean[i % PARTS] += share * few(sums[0] + i * FEW);
        const auto square = [&](const float *values) {
            Few sum = {};
            for (int c = 0; c < PARTS; c++) sum += (few(values + FEW * c) - mean[c]) * (few(values + FEW * c) - mean[c]);
            return total(sum);
        };
        each(one, [&](int y, const float *values) { *squares[y] += square(values); });
        float least = 1e-8f * channels;
        for (int y = 0; y < height; y++) least += FLAT * share * *squares[y];
        each(one, [&](int, float *values) {
            const float scale = 1 / std::sqrt(square(values) + least);
            for (int c = 0; c < PARTS; c++) write(values + FEW * c, scale * (few(values + FEW * c) - mean[c]));
        });
    }

  public:
    Cosines(const Map &one, const Map &two, const Map &flow) : height(one.height), width(one.width)
    {
        each_cell(one, 100, [&](int y, int x) {
            std::memcpy(at(0, y, x), one.at(y, x), channels * sizeof(float));
            sample(two, y + flow.at(y, x)[1], x + flow.at(y, x)[0], at(1, y, x));
        });
        normalize(one);
        Index *step = steps;
        for (int y = -RADIUS; y <= RADIUS; y++)
            for (int x = -RADIUS; x <= RADIUS; x++)
                if (std::max(std::abs(y), std::abs(x)) <= 2 || (y + x) % 2 == 0) *step++ = at(1, y, x) - at(0, 0, 0);
    }

    // The activated costs of a cell, and rubbish behind them in three more numbers.
    void give(int y, int x, float *to) const
    {
        const float *own = at(0, y, x);
        for (int first = 0; first < COSTS; first += 4) {
            Four sums[4];
            for (int i = 0; i < 4; i++) {
                Few sum = {};
                for (int c = 0; c < channels; c += FEW) sum += few(own + c) * few(own + steps[first + i] + c);
                sums[i] = folded(sum);
            }
            const auto twos = [](Four a, Four b) { return shuffled<0, 2, 4, 6>(a, b) + shuffled<1, 3, 5, 7>(a, b); };
            const Four costs = twos(twos(sums[0], sums[1]), twos(sums[2], sums[3]));
            write(to + first, costs > 0 ? costs : 0.1f * costs);
        }
    }
};

// Flow, in the first two of its channels, and state at a quarter of the images' size.
class Climb {
    const Layers &layers;

    template <int count> static Map through(const Layer (&chain)[count], const Map &first)
    {
        Map map = Convolution::of(chain[0], first);
        for (int i = 1; i < count; i++) map = Convolution::of(chain[i], map);
        return map;
    }

    Vector<Map> pyramid(const Map &image, size_t levels) const
    {
        Vector<Map> maps;
        maps.reserve(levels);
        maps.push_back(through(layers.quarter, image));
        maps.push_back(through(layers.eighth, maps[0]));
        while (maps.size() < levels)
            maps.push_back(resized(maps.back(), (maps.back().height + 1) / 2, (maps.back().width + 1) / 2));
        return maps;
    }

    template <int channels> void level(const Map &one, const Map &two, const Layer &of_context, int steps)
    {
        const Few growth = {float(one.width) / flow.width, float(one.height) / flow.height};
        for (Index cell = 0; cell < flow.cells(); cell++) write(flow[cell], growth * few(flow[cell]));
        flow = resized(flow, one.height, one.width), state = resized(state, one.height, one.width);
        const Map context = Convolution::of(of_context, one);
        for (int step = 0; step < steps; step++) decode(first_motion(Cosines<channels>(one, two, flow), context));
    }

    template <class Costs> Map first_motion(const Costs &costs, const Map &context) const
    {
        const Map inputs(flow.height, flow.width, layers.motion1.inputs);
        each_cell(inputs, 1000, [&](int y, int x) {
            float *to = inputs.at(y, x);
            costs.give(y, x, to);
            std::memcpy(to + COSTS, context.at(y, x), CONTEXT * sizeof(float));
            for (int i = 0; i < 2; i++) to[COSTS + CONTEXT + i] = flow.at(y, x)[i] / FLOW_UNIT;
            std::memcpy(to + STATE, state.at(y, x), HIDDEN * sizeof(float));
            to[STATE + HIDDEN] = 0;
        });
        return Convolution::of(layers.motion1, inputs);
    }

    void decode(Map motion)
    {
        for (const Layer &layer : {layers.motion2, layers.motion3}) motion = interleaved(Convolution::of(layer, motion));
        state = Convolution::of(layers.update, motion, 1);
        each_cell(state, 100, [&](int y, int x) {
            for (int c = 0; c < HIDDEN; c += FEW) write(state.at(y, x) + c, hyperbolic_tangent(few(state.at(y, x) + c)));
        });
        state.largest = 0;
        const Map correction = Convolution::of(layers.head2, Convolution::of(layers.head1, state), 1);
        for (Index cell = 0; cell < flow.cells(); cell++) write(flow[cell], few(flow[cell]) + few(correction[cell]));
    }

  public:
    Map flow = Map::zeros(1, 1, FEW), state = Map::zeros(1, 1, HIDDEN);

    // centred(0), centred(1): the images less their common mean, in four channels, with sides that are multiples of 8.
    template <class Centred>
    Climb(const Layers &layers, Centred centred, int levels, int coarse_steps, int finest_steps) : layers(layers)
    {
        Vector<Map> both[2];
        const int apart = threads() == 2 ? 2 : 1;  // more threads share the rows of each
        parallel(apart, [&](int task) {
            for (int image = task; image < 2; image += apart) both[image] = pyramid(centred(image), levels);
        });
        for (int i = levels - 1; i > 0; i--) level<64>(both[0][i], both[1][i], layers.context, coarse_steps);
        level<32>(both[0][0], both[1][0], layers.context_finest, finest_steps);
    }
};

}  // namespace
}  // namespace mdflow
