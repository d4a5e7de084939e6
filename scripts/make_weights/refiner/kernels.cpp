// The core's kernels one by one, for the form of the refiner in Python that trains it (kernels.py).

#include "kernels/fusion.h"
#include "kernels/patchmatch.h"
#include "kernels/planar_flow.h"
#include "pipeline/last_step_evidence.h"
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

// To learn from: result (cells, count, 2 + FEATURES) gets motion and evidence of each candidate. places (rows, columns)
// says where a cell's go, -1: nowhere. Those of cells without a vote stay as they are.
STEP step_vote_evidence(const uint64_t *looks1, const uint64_t *looks2, const float *flows, const float *back,
                        const Candidate *candidates, const int *places, float *result, int height, int width, int fields,
                        int count, float calm, int threads)
{
    return on(threads, [&] {
        const Poll poll(looks1, looks2, flows, back, candidates, height, width, fields, count, calm);
        const int columns = poll.pair.columns;
        each_register(Scene(poll.pair, poll.election), [&](const Ballots &ballots, int y, int x, Wholes open) {
            const int *own = places + Index(y) * columns + x, lanes = std::min(LANES, columns - x);
            for (int k = 0; k < count && *std::max_element(own, own + lanes) >= 0; k++) {
                Lanes all[2 + FEATURES] = {ballots[k].at(y, x).u, ballots[k].at(y, x).v};
                ballots[k].evidence(y, x, all + 2);
                for (int lane = 0; lane < lanes; lane++)
                    for (int i = 0; open[lane] && own[lane] >= 0 && i < 2 + FEATURES; i++)
                        result[(Index(own[lane]) * count + k) * (2 + FEATURES) + i] = all[i][lane];
            }
        });
    });
}

// To learn from: result (LAST_STEP_INPUTS + 2, rows, columns) gets the evidence and the camera's flow.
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
