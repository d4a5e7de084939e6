// The weights of LadderFlow, FastFlowNet and the last step, as kernels/conv_int16.h and kernels/conv_float.h read them.

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace mdflow {

constexpr int PANEL = 16;         // outputs whose sums stay in registers
constexpr float LARGEST = 16383;  // of a map in whole numbers
constexpr int HIDDEN = 48;        // channels of the decoder's state
constexpr int MIXES = 9 * 4;      // of the upsampling: 3x3 neighbours for each of 2x2 pixels
constexpr int LAST_STEP_INPUTS = 32, CANDIDATES = 4;
constexpr int FINE_SUPPORT = 4, COARSE_SUPPORT = 16;  // planes of pipeline/confidence.h

struct Layer {
    const int16_t *weights;                         // (panels, lines, side, inputs / 2, PANEL, 2)
    const float *units, *biases;                    // (panels, lines, PANEL), (outputs)
    int64_t inputs, outputs, groups, side, stride;  // inputs: of a group
};

// A kernel of 3x3. Each of its places sums over a group's inputs, which are padded to a multiple of 4 in `weights`.
struct FloatLayer {
    const float *weights, *biases;  // (panels, 9, padded inputs, PANEL), (panels, PANEL)
    const float *transformed;       // with stride 1 the 6x6 places of Winograd's F(4x4, 3x3): (panels, 36, inputs, PANEL)
    int inputs, panels, groups, stride;
};

template <class AnyLayer> struct Encoder {
    AnyLayer quarter[5], eighth[3];
};

struct Layers {
    Encoder<Layer> encoder;
    Layer context_finest, context, motion1, motion2, motion3, update, head1, head2;
};

// LadderFlow.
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

class FastFlowNet {
    std::vector<float> numbers;

  public:
    static constexpr int LEVELS = 5;
    enum { CENTRED, BGR, EACH };  // the preprocessings
    // As mdflow/networks/fastflownet.py explains them; coarse_passes is -1 where the frames' size decides.
    struct Options {
        int normalize, activate_costs, preprocessing, replicate, coarse_passes, fine_iterations, finest_decoder, binning,
            seen_side;
    };
    struct Decoder {
        FloatLayer context, first, shuffled[3], narrowing[2], last;
    };
    struct Upsampling {
        float weights[2][2][4][4], biases[2];  // of a transposed convolution: inputs, outputs, rows, columns
    };

    Encoder<FloatLayer> encoder;
    Decoder decoders[LEVELS];            // the finest first
    Upsampling upsamplings[LEVELS - 1];  // by the level that they lead to

    static size_t parameters();
    // As LadderFlow's, in the order of the three members.
    explicit FastFlowNet(const std::vector<float> &parameters);
    FastFlowNet(const FastFlowNet &) = delete;
};

// The U-Net of pipeline/last_step.h. Its levels count from 0, which is the finest.
class LastStepNetwork {
    std::vector<float> numbers;

  public:
    static constexpr int LEVELS = 4;
    FloatLayer down[LEVELS], whole[2], up[LEVELS - 1], last;
    std::vector<FloatLayer> confidence;  // up to two layers

    static size_t parameters(int confidence_layers);
    // As LadderFlow's, in the order of the members.
    explicit LastStepNetwork(const std::vector<float> &parameters);
    LastStepNetwork(const LastStepNetwork &) = delete;
};

}  // namespace mdflow
