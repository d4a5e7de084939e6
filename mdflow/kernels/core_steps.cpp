// The core for the processor at hand, and the single kernels that networks in PyTorch call (core_library.py).

#include "baseline.cpp"
#include "context.h"
#include "steps.h"

using namespace mdflow;

// The network of a plan that begins with GIVEN. It is called by the thread that computes.
extern "C" MDFLOW_API void set_given_flow(mdflow_context *context, GivenFlow network)
{
    context->model.given_flow = network;
}

STEP step_settle(const uint32_t *image1, const uint32_t *image2, const uint8_t *fine1, const uint8_t *fine2,
                 const float *flow, const float *camera, const float *planar, const float *weights, float *result,
                 int height, int width, int hidden, int depth, int sweeps, int threads)
{
    const Frames frames{image1, image2, fine1, fine2, flow, camera, height, width, planar};
    return on(threads, [&] { settle_flow(frames, weights, hidden, depth, sweeps, result); });
}

// To learn from: result (CLUES + 24, height, width) gets the channels of EVIDENCE in variational.py.
STEP step_settle_evidence(const uint32_t *image1, const uint32_t *image2, const uint8_t *fine1, const uint8_t *fine2,
                          const float *flow, const float *camera, const float *planar, float *result, int height, int width,
                          int)
{
    return on(1, [&] {
        Overlay overlay(Frames{image1, image2, fine1, fine2, flow, camera, height, width, planar}, 0);
        for (int y = 0; y < height; y++) {
            const Overlay::Row row = overlay[y];
            for (int x = 0; x < width; x += LANES) {
                Lanes all[CLUES + 24], *to = all + CLUES;
                row.clues(x, all);
                for (const Term &term : {row.gradients(x), row.level(x), row.tints(x), row.detail(x)})
                    for (const Lanes part : {term.xx, term.xy, term.yy, term.xt, term.yt})
                        *to++ = term.weight() * row.inside(x) * part;
                *to++ = row.to_camera(0, x), *to++ = row.to_camera(1, x), *to++ = row.tie(x, 0), *to++ = row.tie(x, 1);
                for (Index i = 0; i < to - all; i++)
                    std::memcpy(result + (i * height + y) * width + x, all + i, std::min(LANES, width - x) * sizeof(float));
            }
        }
    });
}

// The flow lies on cells of up to `compared` pixels of the images (height, width, 4).
STEP step_camera(const uint8_t *image1, const uint8_t *image2, const float *flow, float *result, int height, int width,
                 int cell, int compared, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        const Grid start(2, height / cell, width / cell, cell);
        std::copy_n(flow, 2 * start.cells(), start[0]);
        std::copy_n(CameraStep::of(start, one, two, compared)[0], 2 * start.cells(), result);
    });
}

// The refined flow lies on cells of `refined_cell` pixels of the images (height, width, 4), the first one on cells of
// `cell`.
STEP step_last(const uint8_t *image1, const uint8_t *image2, const float *refined, const float *first, const float *weights,
               float *result, int height, int width, int refined_cell, int cell, int takes_camera, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        const LastStepNetwork network({weights, weights + LastStepNetwork::parameters(0)});
        const Grid found =
            last_step(network, one, two, grid_of(refined, one, refined_cell), grid_of(first, one, cell), takes_camera);
        std::copy(found[0], found[2], result);
    });
}

STEP step_solve(const float *gray1, const float *gray2, const float *flow, float *result, int height, int width, int points,
                int sweeps, float smoothness, float softness, float edge, float flat, float beyond, int threads)
{
    return on(threads, [&] {
        if (points < 1 || sweeps < 1) return void(std::copy_n(flow, Index(2) * height * width, result));
        refine_flow({gray1, gray2, height, width}, {smoothness, softness, edge, flat, beyond}, flow, result, points, sweeps);
    });
}

// LadderFlow's weights in integers, for step_climb and then for free_weights.
STEP step_round_weights(const float *weights, Network **network, int count, int)
{
    return size_t(count) == Network::parameters() && on(1, [&] { *network = new Network({weights, weights + count}); });
}

extern "C" MDFLOW_API void free_weights(Network *network) { delete network; }

// Images (height, width, 3), sides multiples of 8. At a quarter of that size: flow (2, rows, columns), state channels last.
STEP step_climb(const Network *const *network, const float *image1, const float *image2, float *flow, float *state,
                int height, int width, int levels, int coarse_steps, int finest_steps, int threads)
{
    const Index pixels = Index(height) * width;
    double sum = 0;
    for (Index i = 0; i < 3 * pixels; i += FEW) sum += total(few(image1 + i) + few(image2 + i));
    const auto centred = [&, mean = float(sum / (6 * pixels))](int which) {
        Map map = Map::zeros(height, width, 4);
        for (Index i = 0; i < pixels; i++)
            for (int c = 0; c < 3; c++) map[i][c] = (which ? image2 : image1)[3 * i + c] - mean;
        return map;
    };
    return on(threads, [&] {
        const Climb climb((*network)->layers, centred, levels, coarse_steps, finest_steps);
        for (Index cell = 0, cells = climb.flow.cells(); cell < cells; cell++)
            flow[cell] = climb.flow[cell][0], flow[cells + cell] = climb.flow[cell][1];
        std::copy_n(climb.state[0], climb.state.size(), state);
    });
}
