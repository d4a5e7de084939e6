// The core for the processor at hand, and its kernels one by one for the steps in Python that train the refiner.
// The last argument of each is the number of threads; each returns false if memory ran out.

#include "baseline.cpp"
#include "context.h"

using namespace mdflow;

#define STEP extern "C" MDFLOW_API bool

template <class Work> static bool on(int threads, Work work)
{
    try {
        Team team(std::clamp(threads, 1, MDFLOW_MAX_THREADS));
        const Team::Lead lead(team);
        work();
        return true;
    } catch (const std::exception &) {
        return false;
    }
}

static Frame frame_of(const uint8_t *rgba, int height, int width)
{
    return Frame(mdflow_image{rgba, width, height, 4 * size_t(width), MDFLOW_RGBA});
}

static Grid grid_of(const float *flow, const Frame &frame, int cell)
{
    const Grid grid(2, parts_of(frame.height, cell), parts_of(frame.width, cell), cell);
    std::copy_n(flow, 2 * grid.cells(), grid[0]);
    return grid;
}

// The network of a plan that begins with GIVEN. It is called by the thread that computes.
extern "C" MDFLOW_API void set_given_flow(mdflow_context *context, GivenFlow network)
{
    context->model.given_flow = network;
}

// A vote among flows (fields, 2, rows, columns), by candidates (count, 3).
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

STEP step_settle(const uint32_t *image1, const uint32_t *image2, const uint8_t *fine1, const uint8_t *fine2,
                 const float *flow, const float *camera, const float *planar, const float *weights, float *result,
                 int height, int width, int hidden, int depth, int sweeps, int threads)
{
    const Frames frames{image1, image2, fine1, fine2, flow, camera, height, width, planar};
    return on(threads, [&] { settle_flow(frames, weights, hidden, depth, sweeps, result); });
}

// To learn from: result (CLUES + 24, height, width) gets the clues, four terms of five, the way to the camera, two ties.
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
        const LastStepNetwork network({weights, weights + LastStepNetwork::parameters()});
        const Grid found =
            last_step(network, one, two, grid_of(refined, one, refined_cell), grid_of(first, one, cell), takes_camera);
        std::copy(found[0], found[2], result);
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

STEP step_solve(const float *gray1, const float *gray2, const float *flow, float *result, int height, int width, int points,
                int sweeps, float smoothness, float softness, float edge, float flat, float beyond, int threads)
{
    return on(threads, [&] {
        if (points < 1 || sweeps < 1) return void(std::copy_n(flow, Index(2) * height * width, result));
        refine_flow({gray1, gray2, height, width}, {smoothness, softness, edge, flat, beyond}, flow, result, points, sweeps);
    });
}

// Images (height, width, 3), sides multiples of 8. At a quarter of that size: flow (2, rows, columns), state channels last.
STEP step_climb(const float *image1, const float *image2, const Layers *layers, float *flow, float *state, int height,
                int width, int levels, int coarse_steps, int finest_steps, int threads)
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
        const Climb climb(*layers, centred, levels, coarse_steps, finest_steps);
        for (Index cell = 0, cells = climb.flow.cells(); cell < cells; cell++)
            flow[cell] = climb.flow[cell][0], flow[cells + cell] = climb.flow[cell][1];
        std::copy_n(climb.state[0], climb.state.size(), state);
    });
}
