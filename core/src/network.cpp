#include "network.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <iterator>

namespace mdflow {
namespace {

constexpr int padded(int count, int multiple) { return (count + multiple - 1) / multiple * multiple; }

struct Shape {
    int outputs, inputs, side, stride, groups;  // inputs: of a group

    bool filtered() const { return side == 3 && stride == 1; }  // by Winograd's F(4, 3) down the columns
    int lines() const { return filtered() ? 6 : side; }
    int length() const { return side * padded(inputs, 2); }  // of a line
    int units() const { return padded(outputs, PANEL) * lines(); }
    int weights() const { return outputs * inputs * side * side; }
    int floats() const { return padded(outputs, PANEL) * 9 * padded(inputs, 4); }  // of FloatLayer::weights
    int transformed() const { return padded(outputs, PANEL) * 36 * inputs * filtered(); }
};

constexpr Shape SHAPES[] = {{16, 3, 3, 2, 1},  {16, 16, 3, 1, 1},     {32, 16, 3, 2, 1},          {32, 32, 3, 1, 1},
                            {32, 32, 3, 1, 1}, {64, 32, 3, 2, 1},     {64, 64, 3, 1, 1},          {64, 64, 3, 1, 1},
                            {32, 32, 3, 1, 1}, {32, 64, 3, 1, 1},     {96, 87 + HIDDEN, 1, 1, 1}, {96, 32, 3, 1, 3},
                            {96, 32, 3, 1, 3}, {HIDDEN, 96, 3, 1, 1}, {32, HIDDEN, 3, 1, 1},      {2, 32, 3, 1, 1}};
static_assert(std::size(SHAPES) * sizeof(Layer) == sizeof(Layers));

// FastFlowNet has LadderFlow's encoder and context layers, and for each level these.
constexpr Shape DECODER[] = {{96, 87, 3, 1, 1}, {96, 32, 3, 1, 3}, {96, 32, 3, 1, 3}, {96, 32, 3, 1, 3},
                             {64, 96, 3, 1, 1}, {32, 64, 3, 1, 1}, {2, 32, 3, 1, 1}};
static_assert((1 + std::size(DECODER)) * sizeof(FloatLayer) == sizeof(FastFlowNet::Decoder));
constexpr int ENCODER = 8;  // layers

// Winograd's six lines, from the three of a kernel.
constexpr double IN_24THS[6][3] = {{6, 0, 0}, {-4, -4, -4}, {-4, 4, -4}, {1, 2, 4}, {1, -2, 4}, {0, 0, 24}};
constexpr size_t LINE = 64;  // bytes: no register of weights lies in two of the cache's lines

// A line (side, inputs) of one output's kernel.
std::vector<double> line_of(const Shape &shape, const float *kernel, int line)
{
    std::vector<double> values(shape.length());
    for (int y = 0; y < shape.side; y++) {
        const double share = shape.filtered() ? IN_24THS[line][y] / 24 : y == line;
        for (int x = 0; x < shape.side; x++)
            for (int i = 0; i < shape.inputs; i++)
                values[x * padded(shape.inputs, 2) + i] += share * kernel[(i * shape.side + y) * shape.side + x];
    }
    return values;
}

// Each line gets a unit so fine that its sum just stays within 32 bits.
void round_layer(const Shape &shape, const float *weights, int16_t *integers, float *units)
{
    const double room = 2147483648.0 / LARGEST - shape.length();  // each weight may be rounded up
    for (int output = 0; output < shape.outputs; output++)
        for (int line = 0; line < shape.lines(); line++) {
            const std::vector<double> values = line_of(shape, weights + output * (shape.weights() / shape.outputs), line);
            double sum = 0, largest = 0;
            for (const double value : values) sum += std::abs(value), largest = std::max(largest, std::abs(value));
            const int first = (output / PANEL * shape.lines() + line) * PANEL, place = output % PANEL;
            const float unit = units[first + place] = float(std::max({sum / room, largest / 32767, 1e-20}));
            for (int i = 0; i < shape.length(); i++)
                integers[first * shape.length() + (i / 2 * PANEL + place) * 2 + i % 2] = std::lrint(values[i] / unit);
        }
}

std::vector<Shape> fastflownet_shapes()
{
    std::vector<Shape> shapes(SHAPES, SHAPES + ENCODER);
    for (int level = 0; level < FastFlowNet::LEVELS; level++) {
        shapes.push_back(SHAPES[ENCODER + (level > 0)]);
        for (const Shape &shape : DECODER) shapes.push_back(shape);
    }
    return shapes;
}

// The 6x6 places of a kernel of 3x3, which lie so many numbers `apart`.
void transform_kernel(const float *kernel, float *to, int apart)
{
    for (const auto &down : IN_24THS) {
        double line[3];
        for (int x = 0; x < 3; x++)
            line[x] = (down[0] * kernel[x] + down[1] * kernel[3 + x] + down[2] * kernel[6 + x]) * (1. / 24 / 24);
        for (const auto &across : IN_24THS)
            *to = float(across[0] * line[0] + across[1] * line[1] + across[2] * line[2]), to += apart;
    }
}

// As FloatLayer has them.
void arrange_layer(const Shape &shape, const float *weights, float *arranged, float *transformed)
{
    const int place = padded(shape.inputs, 4) * PANEL;
    for (int input = 0; input < shape.inputs; input++)
        for (int output = 0; output < shape.outputs; output++) {
            const float *kernel = weights + 9 * (output * shape.inputs + input);
            const int panel = output / PANEL, own = input * PANEL + output % PANEL;
            for (int i = 0; i < 9; i++) arranged[(9 * panel + i) * place + own] = kernel[i];
            if (shape.filtered())
                transform_kernel(kernel, transformed + 36 * panel * shape.inputs * PANEL + own, shape.inputs * PANEL);
        }
}

size_t parameters_of(const std::vector<Shape> &shapes)
{
    size_t count = 0;
    for (const Shape &shape : shapes) count += shape.weights() + shape.outputs;
    return count;
}

// The layers of the parameters `from`; their weights lie in `numbers`.
std::vector<FloatLayer> float_layers(const std::vector<Shape> &shapes, const float *from, std::vector<float> &numbers)
{
    size_t count = LINE;
    for (const Shape &shape : shapes) count += shape.floats() + padded(shape.outputs, PANEL) + shape.transformed();
    numbers.resize(count);
    float *to = numbers.data() + -reinterpret_cast<uintptr_t>(numbers.data()) % LINE / sizeof(float);
    std::vector<FloatLayer> table;
    for (const Shape &shape : shapes) {
        const int outputs = padded(shape.outputs, PANEL);
        float *biases = to + shape.floats(), *transformed = biases + outputs;
        arrange_layer(shape, from, to, transformed);
        std::copy_n(from + shape.weights(), shape.outputs, biases);
        table.push_back({to, biases, transformed, shape.inputs, outputs / PANEL, shape.groups, shape.stride});
        from += shape.weights() + shape.outputs, to = transformed + shape.transformed();
    }
    return table;
}

std::vector<Shape> last_step_shapes(int confidence_layers)
{
    constexpr int SIZES[][2] = {
        {16, LAST_STEP_INPUTS}, {32, 16}, {32, 32}, {32, 32}, {32, 64}, {32, 32}, {16, 48}, {32, 64}, {32, 64},
        {CANDIDATES, 16}};  // outputs and inputs
    std::vector<Shape> shapes;
    for (const auto &size : SIZES) shapes.push_back({size[0], size[1], 3, 1, 1});
    if (confidence_layers == 1) shapes.push_back({3, 16, 3, 1, 1});
    if (confidence_layers == 2)
        shapes.insert(shapes.end(),
                      {{32, 16 + LAST_STEP_INPUTS + COARSE_SUPPORT, 3, 1, 1}, {FINE_SUPPORT + 1, 32, 3, 1, 1}});
    return shapes;
}

}  // namespace

size_t FastFlowNet::parameters()
{
    return parameters_of(fastflownet_shapes()) + (LEVELS - 1) * sizeof(Upsampling) / sizeof(float);
}

FastFlowNet::FastFlowNet(const std::vector<float> &parameters)
{
    const std::vector<Shape> shapes = fastflownet_shapes();
    const std::vector<FloatLayer> table = float_layers(shapes, parameters.data(), numbers);
    std::memcpy(&encoder, table.data(), sizeof encoder);
    std::memcpy(decoders, &table[ENCODER], sizeof decoders);
    std::memcpy(upsamplings, &parameters[parameters_of(shapes)], sizeof upsamplings);
}

size_t LastStepNetwork::parameters(int confidence_layers) { return parameters_of(last_step_shapes(confidence_layers)); }

LastStepNetwork::LastStepNetwork(const std::vector<float> &parameters)
{
    const int confidence_layers = (parameters.size() > this->parameters(0)) + (parameters.size() > this->parameters(1));
    const std::vector<FloatLayer> table = float_layers(last_step_shapes(confidence_layers), parameters.data(), numbers);
    std::copy_n(&table[0], LEVELS, down), std::copy_n(&table[LEVELS], 2, whole);
    std::copy_n(&table[LEVELS + 2], LEVELS - 1, up), last = table[2 * LEVELS + 1];
    confidence.assign(table.end() - confidence_layers, table.end());
}

size_t Network::parameters()
{
    size_t count = (HIDDEN + 1) * MIXES;
    for (const Shape &shape : SHAPES) count += shape.weights() + shape.outputs;
    return count;
}

Network::Network(const std::vector<float> &parameters) : upsampling((2 + HIDDEN) * MIXES)
{
    size_t wholes = LINE, floats = 0;
    for (const Shape &shape : SHAPES)
        wholes += shape.units() * shape.length(), floats += shape.units() + padded(shape.outputs, PANEL);
    integers.resize(wholes), numbers.resize(floats);
    int16_t *weights = integers.data() + -reinterpret_cast<uintptr_t>(integers.data()) % LINE / sizeof(int16_t);
    float *units = numbers.data();
    const float *from = parameters.data();
    Layer table[std::size(SHAPES)], *layer = table;
    for (const Shape &shape : SHAPES) {
        float *biases = units + shape.units();
        const int outputs = padded(shape.outputs, PANEL);
        round_layer(shape, from, weights, units);
        std::copy_n(from + shape.weights(), shape.outputs, biases);
        *layer++ = {weights, units, biases, padded(shape.inputs, 2), outputs, shape.groups, shape.side, shape.stride};
        from += shape.weights() + shape.outputs, weights += shape.units() * shape.length(), units = biases + outputs;
    }
    std::memcpy(&layers, table, sizeof layers);
    for (int mix = 0; mix < MIXES; mix++) {
        upsampling[mix] = from[MIXES * HIDDEN + mix];
        for (int i = 0; i < HIDDEN; i++) upsampling[(1 + i) * MIXES + mix] = from[mix * HIDDEN + i];
    }
}

}  // namespace mdflow
