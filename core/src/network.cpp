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
};

constexpr Shape SHAPES[] = {{16, 3, 3, 2, 1},  {16, 16, 3, 1, 1},     {32, 16, 3, 2, 1},          {32, 32, 3, 1, 1},
                            {32, 32, 3, 1, 1}, {64, 32, 3, 2, 1},     {64, 64, 3, 1, 1},          {64, 64, 3, 1, 1},
                            {32, 32, 3, 1, 1}, {32, 64, 3, 1, 1},     {96, 87 + HIDDEN, 1, 1, 1}, {96, 32, 3, 1, 3},
                            {96, 32, 3, 1, 3}, {HIDDEN, 96, 3, 1, 1}, {32, HIDDEN, 3, 1, 1},      {2, 32, 3, 1, 1}};
static_assert(std::size(SHAPES) * sizeof(Layer) == sizeof(Layers));

// A line (side, inputs) of one output's kernel.
std::vector<double> line_of(const Shape &shape, const float *kernel, int line)
{
    constexpr double IN_24THS[6][3] = {{6, 0, 0}, {-4, -4, -4}, {-4, 4, -4}, {1, 2, 4}, {1, -2, 4}, {0, 0, 24}};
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

}  // namespace

size_t Network::parameters()
{
    size_t count = (HIDDEN + 1) * MIXES;
    for (const Shape &shape : SHAPES) count += shape.weights() + shape.outputs;
    return count;
}

Network::Network(const std::vector<float> &parameters) : upsampling((2 + HIDDEN) * MIXES)
{
    constexpr size_t LINE = 64;  // bytes: no register of weights lies in two of the cache's lines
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
