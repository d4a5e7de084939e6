// LadderFlow (mdflow/networks/ladderflow.py, its plain twin) in one call. On small frames PyTorch spends more time between
// its operations than in them.

#pragma once

#include "features.h"

namespace mdflow {
namespace {

constexpr int STATE = COSTS + CONTEXT + 2;  // where it lies among the decoder's inputs
constexpr float FLOW_UNIT = 8;

// To four digits, by Lambert's continued fraction.
inline Few hyperbolic_tangent(Few x)
{
    x = smaller(Few{} + 4.97f, larger(Few{} - 4.97f, x));
    const Few s = x * x;
    return x * (135135 + s * (17325 + s * (378 + s))) / (135135 + s * (62370 + s * (3150 + s * 28)));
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

// Flow, in the first two of its channels, and state at a quarter of the images' size.
class Climb {
    const Layers &layers;

    Vector<Map> pyramid(const Map &image, size_t levels) const
    {
        const auto halved = [](const Map &map) { return resized(map, parts_of(map.height, 2), parts_of(map.width, 2)); };
        return pyramid_of(layers.encoder, image, levels, halved);
    }

    template <int channels> void level(const Map &one, const Map &two, const Layer &of_context, int steps)
    {
        const Few growth = {float(one.width) / flow.width, float(one.height) / flow.height};
        for (Index cell = 0; cell < flow.cells(); cell++) write(flow[cell], growth * few(flow[cell]));
        flow = resized(flow, one.height, one.width), state = resized(state, one.height, one.width);
        const Map context = convolved(of_context, one);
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
        return convolved(layers.motion1, inputs);
    }

    void decode(Map motion)
    {
        for (const Layer &layer : {layers.motion2, layers.motion3}) motion = interleaved(convolved(layer, motion));
        state = convolved(layers.update, motion, 1);
        each_cell(state, 100, [&](int y, int x) {
            for (int c = 0; c < HIDDEN; c += FEW) write(state.at(y, x) + c, hyperbolic_tangent(few(state.at(y, x) + c)));
        });
        state.largest = 0;
        const Map correction = convolved(layers.head2, convolved(layers.head1, state), 1);
        for (Index cell = 0; cell < flow.cells(); cell++) write(flow[cell], few(flow[cell]) + few(correction[cell]));
    }

  public:
    Map flow = Map::zeros(1, 1, FEW), state = Map::zeros(1, 1, HIDDEN);

    // centred(0), centred(1): the images less their common mean, in four channels, with sides that are multiples of 8.
    template <class Centred>
    Climb(const Layers &layers, Centred centred, int levels, int coarse_steps, int finest_steps) : layers(layers)
    {
        Vector<Map> both[2];
        for_both([&](int image) { both[image] = pyramid(centred(image), levels); });
        for (int i = levels - 1; i > 0; i--) level<64>(both[0][i], both[1][i], layers.context, coarse_steps);
        level<32>(both[0][0], both[1][0], layers.context_finest, finest_steps);
    }
};

}  // namespace
}  // namespace mdflow
