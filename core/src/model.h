// A preset as data: the steps of its plan, with their weights. mdflow/inference/refiner/plans.py says what each step does.
//
// A .mdflow file, written by mdflow/inference/core/plan.py; numbers have 32 bits, the lowest byte first:
//   "MDFLOW\r\n", version, bytes of the file, Adler-32 of all that follows
//   arrays; each: bits of a number (16 or 32), count, the floats, zeros up to a multiple of 4 bytes
//   presets; each: its name in 16 bytes, steps; each step: kind, cell, its array or -1, and by its kind
//     INITIAL, REVERSE: coarse steps, finest steps          SEARCH: sweeps, trials          MEET: last
//     VOTE: hidden, calm (a float), candidates; each: field, right, down
//     SETTLE: hidden, depth, sweeps, planar (from version 2 on)
//     SOLVE: points, sweeps, softness (a float)
// From version 3 on, a plan may instead be a FastFlowNet and its head (mdflow/inference/core/fastflownet.py):
//     FASTFLOWNET, whose cell is its shrink: the fields of FastFlowNet::Options, binning from version 4 on
//     then any planar SETTLE steps on cells of 8 to 2, the coarsest first; then perhaps STILL, whose array has its limits
// From version 5 on, a preset may have a CAMERA_STEP, whose cell is that on which it compares the frames. A head may end
// with one, on cells of 4, in place of STILL: it is read as a STILL with fixed limits, and then the camera step.
// Behind a binning that step compares the frames on cells of 2, which a plan for frames that come binned names itself.
// From version 6 on, a preset may have a PYRAMID, whose cell is the finest that it refines on smaller frames.
// FastFlowNet's options then end with seen_side, by which the frames' size gives its shrink and its binning.
// From version 7 on, a preset may begin with one of these, and may have a LAST_STEP on cells of 8 or more:
//     GIVEN: the mark of a network that gets a PYRAMID's smaller frames
//     SHRUNK, whose cell is its shrink: the mark of the finest decoder, and the shorter side below which it shrinks less
// A head may then end with a LAST_STEP on cells of 8, behind all its other steps.
// From version 8 on, a preset may have a BACKWARD, a LAST_STEP on cells of 32, and these further settings:
//     SHRUNK: normalize, activate_costs, preprocessing and replicate of FastFlowNet::Options
//     LAST_STEP: its layers for the confidence, 0 or 1; from version 9 on also 2
// Where its SHRUNK shrinks small frames less, the cells of the steps behind it are then smaller by as much.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network.h"

namespace mdflow {

// INITIAL: LadderFlow's flow of frames that are shrunk until a pixel is a cell.
// SHRUNK: FastFlowNet's flow of such frames.
// GIVEN: the flow of a network outside the core, which Model::given_flow runs.
// BACKWARD: as REVERSE, but the backward flow starts from the plan's own network.
enum Kind {
    INITIAL,
    SEARCH,
    VOTE,
    SETTLE,
    SOLVE,
    REVERSE,
    MEET,
    FASTFLOWNET,
    STILL,
    CAMERA_STEP,
    PYRAMID,
    GIVEN,
    SHRUNK,
    LAST_STEP,
    BACKWARD
};
enum { FLOW, MATCHES, CAMERA, EARLIER, NETWORK, PLANAR, FIELDS };  // the flows that candidates are taken from

constexpr int COARSEST = 256;             // cell
constexpr int FEATURES = 22, SECOND = 8;  // of a vote's network: its inputs, and the width of its second layer
constexpr int MOST = 64;                  // candidates, and the width of its first layer
constexpr int CLUES = 18, VERDICTS = 8;   // inputs and outputs of the network of a learned variational step

struct Candidate {
    int field, right, down;
};

struct Step {
    Kind kind;
    int cell;
    int coarse_steps, finest_steps, sweeps, trials, hidden, depth, points, last, planar, takes_pyramid, least_side;
    bool trend;  // of a head's SETTLE: it smooths towards the blurred flow, and not towards local planes
    bool scales_cells;
    bool without_zero;  // of a LAST_STEP: that candidate gets no share
    float calm, softness;
    std::vector<Candidate> candidates;
    std::vector<float> weights;
    std::shared_ptr<const Network> network;
    std::shared_ptr<const FastFlowNet> fastflownet;
    std::shared_ptr<const LastStepNetwork> last_step;
    FastFlowNet::Options options;
};

// Writes the flow (2, rows, columns) between two pictures of RGB and a zero, on cells of 2 or 8 pixels and in those cells.
// Returns the cell, or 0 after a failure.
using GivenFlow = int (*)(const uint32_t *one, const uint32_t *two, int height, int width, float *flow);

struct Model {
    std::string name;
    std::vector<Step> steps;
    GivenFlow given_flow = nullptr;  // mdflow/kernels/core_steps.cpp sets it
};

// The preset of a name in the bytes of a file, or without a name the first. Throws Failure.
Model read_model(const uint8_t *bytes, size_t size, const char *name);

std::vector<uint8_t> read_file(const char *path);

}  // namespace mdflow
