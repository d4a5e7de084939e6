// The core's interpreter, stopped before a learned step to hand out that step's inputs (inputs.py).

#include "fusion_evidence.h"
#include "pipeline/confidence.h"
#include "pipeline/lighting.h"
#include "pipeline/refiner.h"
#include "steps.h"

using Take = void (*)(const float *planes, int count, int rows, int columns, int cell);

namespace mdflow {
namespace {

struct StepInputs {
    Refiner &refiner;
    const Step &step;

    // The motions and the evidence of the candidates.
    std::vector<Grid> of_fusion() const
    {
        const Grid start = refiner.on(refiner.cell_for(step.cell), refiner.flow);
        const Grid evidence(int(step.candidates.size()) * (2 + FEATURES), start.rows, start.columns, start.cell);
        refiner.with_election(
            step, start, [&](const Pair &pair, const Election &election) { fusion_evidence(pair, election, evidence[0]); });
        return {evidence};
    }

    // The flow, and both frames at the size where its cells have 8 pixels a side.
    std::vector<Grid> of_head() const
    {
        const int cell = refiner.cell_for(step.cell);
        const auto planes = [=](Frame &frame) {
            const Picture &picture = frame.pixels(cell / 4);
            return Grid(3, picture.height, picture.width, cell / 8).filled(3, [&](int plane, int y, float *to) {
                for (int x = 0; x < picture.width; x++) to[x] = channel(picture.row(y)[x], plane);
            });
        };
        return {refiner.on(cell, refiner.flow), planes(refiner.one), planes(refiner.two)};
    }

    // The evidence, and three flows: the refined one, the network's and the camera's.
    std::vector<Grid> of_last_step() const
    {
        const int cell = refiner.last_cell(step);
        const Grid refined = refiner.on(cell / 4, refiner.flow), first = refiner.on(cell, refiner.unrefined);
        const LastStepEvidence evidence(refiner.one, refiner.two, refined, first);
        return {evidence.planes, refined, first, evidence.camera};
    }
};

}  // namespace
}  // namespace mdflow

using namespace mdflow;

// The fine and the coarse planes of how well two images (height, width, 4) support a flow (height, width, 2).
STEP step_support(const uint8_t *image1, const uint8_t *image2, const float *flow, const Take *take, int cell, int height,
                  int width, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        auto lit = evenly_lit(one, two);
        const Support support(lit[0] ? *lit[0] : one, lit[1] ? *lit[1] : two, flow, cell);
        for (const Grid &grid : {support.fine, support.coarse})
            (*take)(grid[0], grid.planes, grid.rows, grid.columns, grid.cell);
    });
}

// Runs the plan of a .mdflow file on two images (height, width, 4), up to the step at a place.
STEP step_inputs(const uint8_t *file, const uint8_t *image1, const uint8_t *image2, const Take *take, int bytes, int place,
                 int height, int width, int threads)
{
    return on(threads, [&] {
        const Model model = read_model(file, bytes, nullptr);
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        auto lit = evenly_lit(one, two);
        const auto network = [&](Frame &from, Frame &to) { return initial_flow(model, from, to); };
        const Step &step = model.steps.at(place);
        Refiner refiner = follow(model.steps, lit[0] ? *lit[0] : one, lit[1] ? *lit[1] : two, network, false, &step);
        const StepInputs inputs{refiner, step};
        for (const Grid &grid : step.kind == VOTE     ? inputs.of_fusion()
                                : step.kind == SETTLE ? inputs.of_head()
                                                      : inputs.of_last_step())
            (*take)(grid[0], grid.planes, grid.rows, grid.columns, grid.cell);
    });
}
