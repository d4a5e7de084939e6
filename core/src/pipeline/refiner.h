// The interpreter of a plan: a network's flow, and then steps from coarse cells to fine ones. A light network blurs motion
// across edges, and loses what is smaller than the way it moves. So a SEARCH finds each cell's best match however far off,
// a VOTE chooses among a cell's own motion, its neighbours' and that match, a SETTLE is a variational step with learned
// weights, and a SOLVE is a plain one for the last part of a pixel. The backward flow may take the same steps, and at a
// MEET each direction gets what the other has found.

#pragma once

#include "../kernels/fusion.h"
#include "../kernels/patchmatch.h"
#include "../kernels/planar_flow.h"
#include "../kernels/variational.h"
#include "camera.h"
#include "camera_step.h"
#include "carrying.h"
#include "frame.h"
#include "head.h"
#include "initial_flow.h"
#include "last_step.h"
#include "special_cases.h"

namespace mdflow {
namespace {

// By how much frames are shrunk, in halves, until they are smaller than 1080p.
inline int shrink_below_1080p(const Frame &frame)
{
    constexpr Index LARGE = 2000000;  // pixels
    int times = 1;
    while (Index(parts_of(frame.height, times)) * parts_of(frame.width, times) >= LARGE) times *= 2;
    return times;
}

// The flow from one frame to another, step by step.
class Refiner {
    friend struct StepInputs;  // of scripts/make_weights/stages/inputs.cpp, for training

    Frame &one, &two;
    const Step &first_step;
    Grid flow, earlier, network, matches;  // matches: those of image 1, then those of image 2
    Grid unrefined;                        // the network's flow before a PYRAMID has refined it
    Grid trend;                            // of the flow with which the head begins
    bool takes_camera = false;             // whether a camera step has run: the last step follows a camera only then
    std::optional<Camera> cameras[9];
    static_assert(COARSEST < 1 << 9);

    Grid on(int cell, Grid grid, bool sharp = false) const
    {
        while (grid.cell < cell) grid = coarser(grid);
        if (grid.cell == cell) return grid;
        return (sharp ? repeated : enlarged)(grid, parts_of(one.height, cell), parts_of(one.width, cell), cell);
    }

    // That of the first flow on such cells.
    const Camera &camera(const Grid &grid)
    {
        std::optional<Camera> &kept = cameras[__builtin_ctz(grid.cell)];
        if (!kept) kept = Camera(grid);
        return *kept;
    }

    // Where frames are so small that the network shrinks them less, some plans' cells are smaller by as much.
    int cell_for(int cell, int least = 2) const
    {
        if (!first_step.scales_cells) return cell;
        return std::max(cell * std::max(shrink_for(first_step, one), 2) / first_step.cell, std::min(cell, least));
    }

    int last_cell(const Step &step) const
    {
        return std::max(cell_for(step.cell, 8), first_step.kind == FASTFLOWNET ? 8 : 8 * shrink_below_1080p(one));
    }

    Grid search(const Step &step, const Grid &start) const
    {
        const Grid guesses = matches.planes ? on(start.cell, matches, true) : start.alike(2), result = start.alike(2);
        for (Index i = 0; !matches.planes && i < 2 * start.cells(); i++)
            guesses[0][i] = start[0][i], guesses[2][i] = -start[0][i];
        search_matches(one.looks(start.cell), two.looks(start.cell), start[0], guesses[0], result[0], step.sweeps,
                       step.trials);
        return result;
    }

    Grid planar(int cell) const
    {
        constexpr int FINEST = 8;  // cell: planes need no more samples
        const Grid start = on(std::max(cell, FINEST), flow), both = on(start.cell, matches, true), result = start.alike();
        planar_flow(start[0], both[2], start.rows, start.columns, result[0]);
        return on(cell, result);
    }

    // use(pair, election) for the candidates of a VOTE.
    template <class Use> void with_election(const Step &step, const Grid &start, Use use)
    {
        Grid fields[FIELDS] = {start, on(start.cell, matches, true), camera(start).flow_like(start)};
        for (const Candidate &candidate : step.candidates)
            if (const int field = candidate.field; !fields[field].planes)
                fields[field] = field == PLANAR ? planar(start.cell) : on(start.cell, field == EARLIER ? earlier : network);
        const float *flows[FIELDS];
        for (int i = 0; i < FIELDS; i++) flows[i] = fields[i].planes ? fields[i][0] : nullptr;
        const Election election{flows, fields[MATCHES][2], step.candidates.data(), int(step.candidates.size()),
                                step.calm / start.cell};
        use(Pair{one.looks(start.cell), two.looks(start.cell)}, election);
    }

    Grid fuse_candidates(const Step &step, const Grid &start)
    {
        const Grid result = start.alike();
        with_election(step, start, [&](const Pair &pair, const Election &election) {
            vote_flow(pair, election, step.weights.data(), step.hidden, result[0]);
        });
        if (start.cell > 1) return result;
        keep_where_exact(one.whole(), two.whole(), start, result);
        return unless_worse(one.gray(1), two.gray(1), start, result);
    }

    Grid run_learned_step(const Step &step, const Grid &start)
    {
        if (std::min(start.rows, start.columns) < 2) return start;
        if (step.trend) return variational_step(step, one, two, start, nullptr, trend = on(start.cell, trend));
        return variational_step(step, one, two, start, camera(start).factors, step.planar ? planar(start.cell) : Grid());
    }

    static bool solvable(const Grid &start) { return std::min(start.rows, start.columns) >= 16; }

    void solve(const Step &step, const Grid &start, float *result, bool by_pixel) const
    {
        // FLAT_GRADIENT and BEYOND are bolder than behind a network alone, since this flow starts from coarser cells.
        constexpr float SMOOTHNESS = 1.2f, EDGE = 10, FLAT_GRADIENT = 0.5f, BEYOND = 1.9f;
        refine_flow({one.gray(start.cell), two.gray(start.cell), start.rows, start.columns},
                    {SMOOTHNESS, step.softness, EDGE, FLAT_GRADIENT, BEYOND}, start[0], result, step.points, step.sweeps,
                    by_pixel);
    }

    Grid run_plain_step(const Step &step, const Grid &start) const
    {
        if (!solvable(start)) return start;
        const Grid result = start.alike();
        solve(step, start, result[0], false);
        return result;
    }

  public:
    LastStepView seen;  // by a last step that has learned a confidence, if that is wanted

    Refiner(const Step &first_step, Frame &one, Frame &two, const Grid &start)
        : one(one), two(two), first_step(first_step), flow(start), earlier(start), network(start), unrefined(start)
    {
    }

    // Goes on from the refiner of frames that are smaller by a factor.
    Refiner(Frame &one, Frame &two, const Refiner &smaller, int times) : Refiner(smaller.first_step, one, two, smaller.flow)
    {
        unrefined = smaller.unrefined;
        for (Grid *grid : {&flow, &earlier, &network, &unrefined}) grid->cell *= times;
    }

    const Grid &so_far() const { return flow; }

    // Into the caller's array (height, width, 2), after a `last` solve on single pixels if that is not null.
    void give(float *result, const Step *last) const
    {
        const Grid start = last ? on(1, flow) : flow;
        last &&solvable(start) ? solve(*last, start, result, true) : give_pixels(start, one.height, one.width, result);
    }

    void advance(const Step &step, bool wants_confidence = false)
    {
        if (step.kind == CAMERA_STEP) {
            earlier = flow, flow = CameraStep::of(on(std::min(flow.cell, step.cell), flow), one, two, step.cell);
            takes_camera = true;
            return;
        }
        if (step.kind == LAST_STEP) {
            const int cell = last_cell(step);
            const Grid refined = on(std::min(flow.cell, cell / 4), flow);
            earlier = flow, flow = last_step(*step.last_step, one, two, refined, on(cell, unrefined), takes_camera,
                                             !step.without_zero, wants_confidence ? &seen : nullptr);
            return;
        }
        const int cell = cell_for(step.cell);
        if (step.trend && !trend.planes) trend = trend_of(flow);
        if (step.trend && cell > flow.cell) return;  // a head never makes the flow coarser
        const Grid start = on(cell, flow);
        if (step.kind == SEARCH) {
            matches = search(step, start);
            return;
        }
        const Grid found = step.kind == VOTE     ? fuse_candidates(step, start)
                           : step.kind == SETTLE ? run_learned_step(step, start)
                           : step.kind == STILL  ? held_still(start, one, two, step.weights.data())
                                                 : run_plain_step(step, start);
        earlier = flow, flow = found;
    }

    // Takes the flow of the other way as the matches of image 2, and its inverse as those of image 1.
    void meet(const Refiner &other, int cell)
    {
        const Grid back = on(cell, other.flow);
        matches = back.alike(2);
        invert(back, on(cell, flow), matches);
        std::copy_n(back[0], 2 * back.cells(), matches[2]);
    }
};

// A refiner that starts from sketch(one, two), which with a PYRAMID is of smaller frames and is refined there.
template <class Sketch> Refiner start_refiner(const std::vector<Step> &plan, Frame &one, Frame &two, Sketch sketch)
{
    const auto pyramid = std::find_if(plan.begin(), plan.end(), [](const Step &step) { return step.kind == PYRAMID; });
    const int times = pyramid == plan.end() ? 1 : shrink_below_1080p(one);
    if (times == 1) return Refiner(plan[0], one, two, sketch(one, two));
    const auto smaller = [=](Frame &frame) -> Frame & {
        return frame.derived([&] {
            const Picture &picture = frame.pixels(2 * times);
            return padded(picture, picture.height, picture.width, 0, 0);
        });
    };
    Frame &first = smaller(one), &second = smaller(two);
    Refiner refiner(plan[0], first, second, sketch(first, second));
    for (const Step &step : plan) {
        if (&step == &plan[0] || step.kind == REVERSE || step.kind == BACKWARD) continue;
        if (step.cell < pyramid->cell || step.kind > SOLVE) break;
        refiner.advance(step);
    }
    return Refiner(one, two, refiner, times);
}

// The plan's last step if that is a solve on single pixels, which writes straight into the caller's array; else null.
inline const Step *final_solve(const std::vector<Step> &plan)
{
    return plan.back().kind == SOLVE && plan.back().cell == 1 ? &plan.back() : nullptr;
}

// The refiner after all steps but a `final_solve`, or before the step `until`. network(one, two) is the flow of the plan's
// first step.
template <class Network>
Refiner follow(const std::vector<Step> &plan, Frame &one, Frame &two, Network network, bool wants_confidence,
               const Step *until = nullptr)
{
    constexpr int MOST_VOTERS = 9000000;  // in larger frames than 4K single pixels have no vote: it would take gigabytes
    const bool keeps_scale = plan[0].kind == GIVEN && !plan[0].takes_pyramid;
    const auto start = [&](Frame &from, Frame &to) {
        return keeps_scale ? Refiner(plan[0], from, to, network(from, to)) : start_refiner(plan, from, to, network);
    };
    Refiner forth = start(one, two);
    std::optional<Refiner> back;
    for (const Step &step : plan) {
        if (&step == until) break;
        if (&step == &plan[0] || &step == final_solve(plan) || step.kind == PYRAMID) continue;
        if (step.cell == 1 && step.kind != SOLVE && one.height * one.width > MOST_VOTERS) continue;
        if (step.kind == BACKWARD) {
            back.emplace(start(two, one));
        } else if (step.kind == REVERSE) {
            const auto backward = [&](Frame &from, Frame &to) {
                return backward_flow(step, to.pixels(step.cell), from.pixels(step.cell));
            };
            back.emplace(start_refiner(plan, two, one, backward));
        } else if (step.kind == MEET) {
            forth.meet(*back, step.cell);
            step.last ? back.reset() : back->meet(forth, step.cell);
        } else {
            forth.advance(step, wants_confidence);
            if (back) back->advance(step);
        }
    }
    return forth;
}

}  // namespace
}  // namespace mdflow
