// The network's flow of two pictures, on cells of the frames.

#pragma once

#include "../failure.h"
#include "../kernels/ladderflow.h"
#include "fastflownet_flow.h"

namespace mdflow {
namespace {

// Each of a cell's 2x2 parts is a learned convex mix of the 3x3 cells around (mdflow/networks/upsampling.py).
inline Grid upsampled(const Climb &climb, const float *weights)
{
    constexpr float TEMPERATURE = 0.25f;
    constexpr int REGISTERS = parts_of(MIXES, LANES);
    const Map &flow = climb.flow;
    const Grid result(2, 2 * flow.height, 2 * flow.width, 2);
    each_cell(flow, 600, [&](int y, int x) {
        Lanes logits[REGISTERS];
        const float *state = climb.state.at(y, x);
        for (int j = 0; j < REGISTERS; j++) logits[j] = load(weights + j * LANES);
        for (int i = 0; i < HIDDEN; i++)
            for (int j = 0; j < REGISTERS; j++) logits[j] += state[i] * load(weights + (1 + i) * MIXES + j * LANES);
        const auto four = [&](int neighbour) { return read<Four>((const float *)logits + 4 * neighbour); };
        Four most = four(0), total = {}, sums[2] = {};
        for (int i = 1; i < 9; i++) most = four(i) > most ? four(i) : most;
        Lanes highest;
        for (int i = 0; i < LANES; i++) highest[i] = most[i % 4];
        for (Lanes &values : logits) values = falling(TEMPERATURE * (highest - values));
        for (int i = 0; i < 9; i++) {
            const float *motion =
                flow.at(std::clamp(y + i / 3 - 1, 0, flow.height - 1), std::clamp(x + i % 3 - 1, 0, flow.width - 1));
            total += four(i), sums[0] += four(i) * motion[0], sums[1] += four(i) * motion[1];
        }
        for (int part = 0; part < 2; part++) {
            const Four mixed = 2 * sums[part] / total;
            for (int i = 0; i < 4; i++) result.row(part, 2 * y + i / 2)[2 * x + i % 2] = mixed[i];
        }
    });
    return result;
}

// The pictures are padded to multiples of 8, by so much on the left and above and by the rest behind. The flow is on
// cells of 2x2 of those pixels.
inline Grid network_flow(const Step &step, const Picture &one, const Picture &two, int left, int top)
{
    const int height = 8 * parts_of(one.height, 8), width = 8 * parts_of(one.width, 8);
    const Picture both[] = {padded(one, height, width, top, left), padded(two, height, width, top, left)};
    const Index pixels = Index(height) * width;
    uint64_t sum = 0;
    for (const Picture &picture : both)
        for (Index i = 0; i < pixels; i++)
            sum += channel(picture.pixels[i], 0) + channel(picture.pixels[i], 1) + channel(picture.pixels[i], 2);
    const auto centred = [&, mean = float(double(sum) / 255 / 6 / pixels)](int image) {
        Map map(height, width, 4);
        const uint8_t *from = reinterpret_cast<const uint8_t *>(both[image].row(0));
        float *__restrict to = map[0];
        for (Index i = 0; i < 4 * pixels; i++) to[i] = from[i] / 255.f - mean;
        for (Index i = 0; i < pixels; i++) to[4 * i + 3] = 0;
        return map;
    };
    int levels = 5;  // larger frames get more, until the coarsest has 16 cells a side
    while (std::max(height, width) / 4 > 8 << levels) levels++;
    const Climb climb(step.network->layers, centred, levels, step.coarse_steps, step.finest_steps);
    return upsampled(climb, step.network->upsampling.data());
}

// By halves, as mdflow.inference.images.shrunk_to.
inline Picture shrunk_to(const Picture &picture, int height, int width)
{
    const auto by_half = [](const Picture &one) { return resized(one, parts_of(one.height, 2), parts_of(one.width, 2)); };
    Picture half = by_half(picture);
    while (half.height > 3 * height) half = by_half(blurred(half));
    if (2 * half.height > 3 * height) half = blurred(half);
    if (half.height == height && half.width == width) return half;
    return resized(half, height, width);
}

// As mdflow.inference.refiner.cells.grid_of the network's flow.
inline Grid ladderflow_flow(const Step &step, const Picture &one, const Picture &two)
{
    const auto inner = [&](int side) { return std::max(nearest(float(side) / step.cell), 1); };
    const int height = inner(one.height), width = inner(one.width), top = (-height & 7) / 2, left = (-width & 7) / 2;
    const Grid flow = step.cell == 1
                          ? network_flow(step, one, two, left, top)
                          : network_flow(step, shrunk_to(one, height, width), shrunk_to(two, height, width), left, top);
    const int cell = one.height > 3 * height && one.width > 3 * width ? 8 : 2;
    const double steps[] = {0.5 * cell * width / one.width, 0.5 * cell * height / one.height};
    const Grid result(2, parts_of(one.height, cell), parts_of(one.width, cell), cell);
    const Buffer<float> places(result.columns);
    for (int x = 0; x < result.columns; x++)
        places[x] = within(float(steps[0] * (x + 0.5) + 0.5 * (left - 1)), 0, flow.columns - 1);
    return result.filled(8, [&](int part, int y, float *__restrict to) {
        const float row = within(float(steps[1] * (y + 0.5) + 0.5 * (top - 1)), 0, flow.rows - 1), down = row - int(row);
        const float *above = flow.row(part, int(row)), *under = flow.row(part, std::min(int(row) + 1, flow.rows - 1));
        const float scale = float(1 / steps[part]);
        for (int x = 0, end = result.columns, last = flow.columns - 1; x < end; x++) {
            const int first = places[x], next = std::min(first + 1, last);
            const float left = above[first] + down * (under[first] - above[first]),
                        right = above[next] + down * (under[next] - above[next]);
            to[x] = scale * (left + (places[x] - first) * (right - left));
        }
    });
}

inline Grid given_flow(GivenFlow network, const Picture &one, const Picture &two)
{
    if (!network) throw Failure(MDFLOW_BAD_WEIGHTS, "These weights have no network; export a preset with `mdflow export`.");
    const Grid room(2, parts_of(one.height, 2), parts_of(one.width, 2), 2);
    const int cell = network(one.row(0), two.row(0), one.height, one.width, room[0]);
    if (cell != 2 && cell != 8) throw Failure(MDFLOW_BAD_ARGUMENT, "The network before the refiner has failed.");
    const Grid flow(2, parts_of(one.height, cell), parts_of(one.width, cell), cell);
    std::copy_n(room[0], 2 * flow.cells(), flow[0]);
    return flow;
}

inline Grid initial_flow(const Model &model, Frame &one, Frame &two)
{
    const Step &step = model.steps[0];
    if (step.kind == GIVEN) return given_flow(model.given_flow, one.whole(), two.whole());
    return step.kind == SHRUNK ? shrunk_flow(step, one, two) : ladderflow_flow(step, one.whole(), two.whole());
}

// From the second picture to the first, on cells of 2x2 of their pixels.
inline Grid backward_flow(const Step &step, const Picture &one, const Picture &two)
{
    const Grid flow = network_flow(step, two, one, 0, 0);
    const Grid result(2, parts_of(one.height, 2), parts_of(one.width, 2), step.cell);
    return result.filled(1, [&](int part, int y, float *to) { std::copy_n(flow.row(part, y), result.columns, to); });
}

}  // namespace
}  // namespace mdflow
