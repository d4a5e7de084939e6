// LadderFlow's weights as the convolutions in 16-bit integers read them (kernels/conv_int16.h).

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace mdflow {

constexpr int PANEL = 16;         // outputs whose sums stay in registers
constexpr float LARGEST = 16383;  // of a map in whole numbers
constexpr int HIDDEN = 48;        // channels of the decoder's state
constexpr int MIXES = 9 * 4;      // of the upsampling: 3x3 neighbours for each of 2x2 pixels

// Also a row of the table that mdflow/kernels/ladder.py makes.
struct Layer {
    const int16_t *weights;                         // (panels, lines, side, inputs / 2, PANEL, 2)
    const float *units, *biases;                    // (panels, lines, PANEL), (outputs)
    int64_t inputs, outputs, groups, side, stride;  // inputs: of a group
};

struct Layers {
    Layer quarter[5], eighth[3], context_finest, context, motion1, motion2, motion3, update, head1, head2;
};

class Network {
    std::vector<int16_t> integers;
    std::vector<float> numbers;

  public:
    Layers layers;
    std::vector<float> upsampling;  // (1 + HIDDEN, MIXES), the biases first; and a row that registers may reach into

    static size_t parameters();
    // Of each layer in the order of `Layers`, then of the upsampling: weights (outputs, inputs, side, side), biases.
    explicit Network(const std::vector<float> &parameters);
    Network(const Network &) = delete;
};

}  // namespace mdflow
