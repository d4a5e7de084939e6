// For the libraries that export single kernels to Python: mdflow/kernels/core_steps.cpp, and
// scripts/make_weights/stages/inputs.cpp. The last argument of each STEP is the number of threads, or 0 for one a core.
// It returns false if memory ran out.

#pragma once

#include "pipeline/frame.h"
#include "pipeline/grid.h"

#define STEP extern "C" MDFLOW_API bool

namespace mdflow {
namespace {

template <class Work> bool on(int threads, Work work)
{
    try {
        Team team(threads);
        const Team::Lead lead(team);
        work();
        return true;
    } catch (const std::exception &) {
        return false;
    }
}

inline Frame frame_of(const uint8_t *rgba, int height, int width)
{
    return Frame(picture_of({rgba, width, height, 4 * size_t(width), MDFLOW_RGBA}));
}

inline Grid grid_of(const float *flow, const Frame &frame, int cell)
{
    const Grid grid(2, parts_of(frame.height, cell), parts_of(frame.width, cell), cell);
    std::copy_n(flow, 2 * grid.cells(), grid[0]);
    return grid;
}

}  // namespace
}  // namespace mdflow
