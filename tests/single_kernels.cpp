// The core's kernels one by one, for their tests (single_kernels.py).

#include "fusion_evidence.h"
#include "kernels/patchmatch.h"
#include "kernels/planar_flow.h"
#include "pipeline/ambiguities.h"
#include "pipeline/carrying.h"
#include "pipeline/last_step_evidence.h"
#include "pipeline/lighting.h"
#include "steps.h"

using namespace mdflow;

// A candidate fusion among flows (fields, 2, rows, columns), by candidates (count, 3).
struct Poll {
    const Pair pair;
    Vector<const float *> fields;
    Election election;

    Poll(const uint64_t *looks1, const uint64_t *looks2, const float *flows, const float *back, const Candidate *candidates,
         int height, int width, int count_of_fields, int count, float calm)
        : pair{Looks(looks1, height, width), Looks(looks2, height, width)}
    {
        for (Index i = 0; i < count_of_fields; i++) fields.push_back(flows + 2 * i * pair.rows * pair.columns);
        election = {fields.data(), back, candidates, count, calm};
    }
};

STEP step_describe(const uint32_t *image, uint64_t *looks, int height, int width, int threads)
{
    return on(threads, [&] { describe_looks(image, looks, height, width); });
}

STEP step_search(const uint64_t *looks1, const uint64_t *looks2, const float *flow, const float *guesses, float *result,
                 int height, int width, int sweeps, int trials, int threads)
{
    const Looks one(looks1, height, width), two(looks2, height, width);
    return on(threads, [&] { search_matches(one, two, flow, guesses, result, sweeps, trials); });
}

STEP step_planar(const float *flow, const float *back, float *result, int rows, int columns, int)
{
    return on(1, [&] { planar_flow(flow, back, rows, columns, result); });
}

STEP step_vote(const uint64_t *looks1, const uint64_t *looks2, const float *flows, const float *back,
               const Candidate *candidates, const float *weights, float *result, int height, int width, int fields,
               int count, int hidden, float calm, int threads)
{
    return on(threads, [&] {
        const Poll poll(looks1, looks2, flows, back, candidates, height, width, fields, count, calm);
        vote_flow(poll.pair, poll.election, weights, hidden, result);
    });
}

STEP step_vote_evidence(const uint64_t *looks1, const uint64_t *looks2, const float *flows, const float *back,
                        const Candidate *candidates, float *result, int height, int width, int fields, int count, float calm,
                        int threads)
{
    return on(threads, [&] {
        const Poll poll(looks1, looks2, flows, back, candidates, height, width, fields, count, calm);
        fusion_evidence(poll.pair, poll.election, result);
    });
}

// result (LAST_STEP_INPUTS + 2, rows, columns) gets the evidence and the camera's flow.
STEP step_last_evidence(const uint8_t *image1, const uint8_t *image2, const float *refined, const float *first,
                        float *result, int height, int width, int cell, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        const LastStepEvidence evidence(one, two, grid_of(refined, one, cell / 4), grid_of(first, one, cell));
        std::copy(evidence.camera[0], evidence.camera[2],
                  std::copy(evidence.planes[0], evidence.planes[LAST_STEP_INPUTS], result));
    });
}

// The rules around a plan. Images are (height, width, 4), and flows are changed in place.

STEP step_evenly_lit(uint8_t *image1, uint8_t *image2, int height, int width, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        const auto lit = evenly_lit(one, two);
        for (const int i : {0, 1})
            if (lit[i]) std::memcpy(i ? image2 : image1, lit[i]->whole().row(0), size_t(4) * height * width);
    });
}

// The flow is (height, width, 2).
STEP step_rule(const uint8_t *image1, const uint8_t *image2, float *flow, int height, int width, int rule, int threads)
{
    return on(threads, [&] {
        Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        if (rule == 0) follow_outlines(one.whole(), two.whole(), one.pixels(8), flow);
        if (rule == 1) hold_overlays(one.whole(), two.whole(), flow);
        if (rule == 2) still_background(one.whole(), two.whole(), flow);
    });
}

// In these three, flows are (2, height, width).
STEP step_keep_where_exact(const uint8_t *image1, const uint8_t *image2, const float *before, float *voted, int height,
                           int width, int threads)
{
    return on(threads, [&] {
        const Frame one = frame_of(image1, height, width), two = frame_of(image2, height, width);
        const Grid result = grid_of(voted, one, 1);
        keep_where_exact(one.whole(), two.whole(), grid_of(before, one, 1), result);
        std::copy(result[0], result[2], voted);
    });
}

static Grid pixel_grid(const float *flow, int height, int width)
{
    const Grid grid(2, height, width, 1);
    std::copy_n(flow, 2 * grid.cells(), grid[0]);
    return grid;
}

STEP step_unless_worse(const float *gray1, const float *gray2, const float *before, float *voted, int height, int width,
                       int threads)
{
    return on(threads, [&] {
        const Grid result = unless_worse(gray1, gray2, pixel_grid(before, height, width), pixel_grid(voted, height, width));
        std::copy(result[0], result[2], voted);
    });
}

STEP step_invert(const float *flow, float *otherwise, int height, int width, int threads)
{
    return on(threads, [&] {
        const Grid result(2, height, width, 1);
        invert(pixel_grid(flow, height, width), pixel_grid(otherwise, height, width), result);
        std::copy(result[0], result[2], otherwise);
    });
}
