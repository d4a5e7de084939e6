// FastFlowNet's pyramid and decoders. Their reference is mdflow/networks/fastflownet.py.
// Images and flows are maps of four channels. A flow fills two of them, in units of DIV_FLOW pixels of the network's images.

#pragma once

#include "features.h"

namespace mdflow {
namespace {

constexpr float DIV_FLOW = 20;

// A map of four channels, of a function (y, x) that takes about `work` instructions.
template <class Make> Map map_of(int height, int width, int work, Make make)
{
    Map map(height, width, 4);
    each_cell(map, work, [&](int y, int x) { write<Four>(map.at(y, x), make(y, x)); });
    return map;
}

// Such a map with another width and times `gain`, transposed. Each new cell is the mean of old ones under a triangle.
inline Map resampled_rows(const Map &map, int width, Four gain)
{
    const double step = double(map.width) / width, reach = std::max(step, 1.0);
    Map result(width, map.height, 4);
    in_bands(width, Index(8 * reach) * map.height, [&](int first, int last) {
        const Buffer<float> shares(Index(2 * reach) + 2);
        for (int x = first; x < last; x++) {
            const double centre = (x + 0.5) * step;
            const int left = std::max(int(centre - reach + 0.5), 0),
                      count = std::min(int(centre + reach + 0.5), map.width) - left;
            float all = 0;
            for (int i = 0; i < count; i++)
                all += shares[i] = float(std::max(1 - std::abs(left + i + 0.5 - centre) / reach, 0.0));
            const Four scale = gain / all;
            for (int y = 0; y < map.height; y++) {
                Four sum = {};
                for (int i = 0; i < count; i++) sum += shares[i] * read<Four>(map.at(y, left + i));
                write(result.at(x, y), scale * sum);
            }
        }
    });
    return result;
}

// As PyTorch's bilinear interpolation with antialiasing.
inline Map resampled(const Map &map, int height, int width, Four gain = Four{} + 1)
{
    return resampled_rows(resampled_rows(map, width, gain), height, Four{} + 1);
}

// The flow at another size, times `gain`; its values also grow with the grid.
inline Map resized_flow(const Map &flow, const Map &like, float gain)
{
    return resampled(flow, like.height, like.width,
                     gain * Four{float(like.width) / flow.width, float(like.height) / flow.height});
}

// At half of the size, rounded up: the means of two cells, and along an odd side of three.
inline Map pooled(const Map &map)
{
    Map result = Map::zeros(parts_of(map.height, 2), parts_of(map.width, 2), map.channels);
    each_cell(result, 100, [&](int y, int x) {
        const int top = std::max(2 * y - map.height % 2, 0), bottom = std::min(2 * y + 2, map.height);
        const int left = std::max(2 * x - map.width % 2, 0), right = std::min(2 * x + 2, map.width);
        const float share = 1.f / ((bottom - top) * (right - left));
        float *to = result.at(y, x);
        for (int row = top; row < bottom; row++)
            for (int column = left; column < right; column++)
                for (int c = 0; c < map.channels; c += FEW)
                    write(to + c, few(to + c) + share * few(map.at(row, column) + c));
    });
    return result;
}

// Levels count from 0, which is at 1/4 of the images.
class Decoders {
    const FastFlowNet &network;
    const FastFlowNet::Options &options;

    // The flow of the next coarser level at twice its size, times `gain`.
    Map doubled(int level, const Map &flow, float gain = 1) const
    {
        if (options.replicate) return resampled(flow, 2 * flow.height, 2 * flow.width, Four{} + gain);
        const FastFlowNet::Upsampling &up = network.upsamplings[level];
        return map_of(2 * flow.height, 2 * flow.width, 100, [&](int y, int x) {
            Four sum = {up.biases[0], up.biases[1]};
            for (int row = std::max((y + 1) / 2 - 1, 0); row <= std::min((y + 1) / 2, flow.height - 1); row++)
                for (int column = std::max((x + 1) / 2 - 1, 0); column <= std::min((x + 1) / 2, flow.width - 1); column++)
                    for (int part = 0, i = y + 1 - 2 * row, j = x + 1 - 2 * column; part < 2; part++)
                        sum += flow.at(row, column)[part] * Four{up.weights[part][0][i][j], up.weights[part][1][i][j]};
            return gain * sum;
        });
    }

    // What a decoder reads: the costs along the flow, the context and the flow.
    template <int channels> Map inputs(int level, const Map &one, const Map &two, const Map &flow) const
    {
        // PyTorch's grid_sample never leaves a side of one cell.
        const Four to_cells = DIV_FLOW / (4 << level) * Four{float(one.width > 1), float(one.height > 1)};
        const Map in_cells =
            map_of(flow.height, flow.width, 4, [&](int y, int x) { return to_cells * read<Four>(flow.at(y, x)); });
        const Cosines<channels> costs(one, two, in_cells, options.normalize);
        const Map context = convolved(network.decoders[level].context, one);
        Map all(flow.height, flow.width, PANEL * parts_of(COSTS + CONTEXT + 2, PANEL));
        each_cell(all, 1000, [&](int y, int x) {
            float *to = all.at(y, x);
            std::fill_n(to + all.channels - PANEL, PANEL, 0.0f);
            costs.give(y, x, to, options.activate_costs ? 0.1f : 1);
            std::memcpy(to + COSTS, context.at(y, x), CONTEXT * sizeof(float));
            std::memcpy(to + COSTS + CONTEXT, flow.at(y, x), 2 * sizeof(float));
        });
        return all;
    }

    Map corrected(int level, const Map &one, const Map &two, const Map &flow) const
    {
        const FastFlowNet::Decoder &decoder = network.decoders[level];
        Map map = convolved(decoder.first, level ? inputs<64>(level, one, two, flow) : inputs<32>(level, one, two, flow));
        for (const FloatLayer &layer : decoder.shuffled) map = interleaved(convolved(layer, map));
        map = convolved(decoder.last, through(decoder.narrowing, map), 1);
        return map_of(flow.height, flow.width, 4,
                      [&](int y, int x) { return read<Four>(flow.at(y, x)) + read<Four>(map.at(y, x)); });
    }

  public:
    explicit Decoders(const Step &step) : network(*step.fastflownet), options(step.options) {}

    // From the coarsest level of two pyramids to the `last` one. `before`: empty, or the flow of images of half the size.
    Map pass(const Vector<Map> &one, const Vector<Map> &two, const Map &before, int last) const
    {
        Map flow =
            before.cells() ? resized_flow(before, one.back(), 16) : Map::zeros(one.back().height, one.back().width, 4);
        for (int level = FastFlowNet::LEVELS - 1;; level--) {
            flow = corrected(level, one[level], two[level], flow);
            if (level == last) return flow;
            const Map &finer = one[level - 1];
            flow = finer.height % 2 || finer.width % 2 ? resized_flow(flow, finer, 0.5f) : doubled(level - 1, flow);
        }
    }

    // The fine iterations, on the finest features of images of twice the size.
    Map refined(const Map &one, const Map &two, const Map &before) const
    {
        Map flow = doubled(0, before, 2);
        for (int i = 0; i < options.fine_iterations; i++) flow = corrected(0, one, two, flow);
        return flow;
    }
};

}  // namespace
}  // namespace mdflow
