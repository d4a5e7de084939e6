// What the last step sees of two frames and four candidate flows: the refined one, the network's, the camera's and zero.
// Sizes and lengths are given for cells of 8 pixels; with larger cells it is as if the frames were shrunk.
// Stored weights have learned from exactly these planes.

#pragma once

#include "../kernels/features.h"
#include "camera_step.h"

namespace mdflow {
namespace {

// The natural logarithm, straight between powers of two.
INLINED float logarithm(float value) { return 0.69314718f * (read<int32_t>(&value) * 0x1p-23f - 127); }

// As `bilinear`, of a plane of 2x2 cells or more, in a form that the compiler turns into vector instructions.
INLINED float between_cells(const float *plane, int rows, int columns, float y, float x)
{
    const float column = within(x, 0, columns - 1), row = within(y, 0, rows - 1);
    const int left = std::min(int(column), columns - 2), top = std::min(int(row), rows - 2), at = top * columns + left;
    const float above = plane[at] + (column - left) * (plane[at + 1] - plane[at]);
    const float under = plane[at + columns] + (column - left) * (plane[at + columns + 1] - plane[at + columns]);
    return above + (row - top) * (under - above);
}

// The means of (2 reach + 1) x (2 reach + 1) cells, of all planes or the first so many; the border is repeated.
template <int reach> Grid box_mean(const Grid &grid, int planes = 0)
{
    const Grid result(planes ? planes : grid.planes, grid.rows, grid.columns, grid.cell);
    const Buffer<float> line(grid.columns + 2 * reach);
    float *__restrict sums = &line[reach];
    for (int plane = 0; plane < result.planes; plane++)
        for (int y = 0, columns = grid.columns; y < grid.rows; y++) {
            std::fill_n(sums, columns, 0);
            for (int down = -reach; down <= reach; down++) {
                const float *from = grid.row(plane, std::clamp(y + down, 0, grid.rows - 1));
                for (int x = 0; x < columns; x++) sums[x] += from[x];
            }
            std::fill_n(sums - reach, reach, sums[0]), std::fill_n(sums + columns, reach, sums[columns - 1]);
            float *__restrict to = result.row(plane, y);
            for (int x = 0; x < columns; x++) {
                float sum = 0;
                for (int right = -reach; right <= reach; right++) sum += sums[x + right];
                to[x] = sum * (1.f / ((2 * reach + 1) * (2 * reach + 1)));
            }
        }
    return result;
}

class LastStepEvidence {
    Frame &one, &two;
    const Grid half, quarter = coarser(half);  // the refined flow on cells of 2 and of 4 pixels
    const CameraStep fit{one, two, quarter};
    const int rows = fit.rows, columns = fit.columns;
    const Index count = Index(rows) * columns;
    int filled = 0;  // planes

    static INLINED float squashed(float value) { return value / (1 + std::abs(value)); }

    template <class Value> const float *add(Value value)
    {
        float *__restrict to = planes[filled++];
        for (Index i = 0, end = count; i < end; i++) to[i] = value(i);
        return to;
    }

    // The frames' difference along a flow on cells of 4 pixels, or without one along zero: in gray, and in the tints.
    Grid changes(const Map &first, const Map &second, const Grid *flow) const
    {
        const Grid result = quarter.alike();
        in_bands(first.height, 20 * first.width, [&, height = first.height, width = first.width](int from, int last) {
            const Buffer<float> lines(6 * width);
            const Buffer<int> places(width);
            float *__restrict rights = lines.get(), *__restrict downs = rights + width, *__restrict seen = downs + width;
            for (int y = from; y < last; y++) {
                if (flow) {
                    const float *u = flow->row(0, y), *v = flow->row(1, y), *two = second[0];
                    int *__restrict corners = places.get();
                    for (int x = 0; x < width; x++) {
                        const float column = within(x + u[x], 0, width - 1), row = within(y + v[x], 0, height - 1);
                        const int left = std::min(int(column), width - 2), top = std::min(int(row), height - 2);
                        corners[x] = 4 * (top * width + left), rights[x] = column - left, downs[x] = row - top;
                    }
                    for (int x = 0; x < width; x++) {
                        const auto along = [&](const float *at) {
                            return read<Four>(at) + rights[x] * (read<Four>(at + 4) - read<Four>(at));
                        };
                        const Four above = along(two + corners[x]);
                        write(seen + 4 * x, above + downs[x] * (along(two + corners[x] + 4 * width) - above));
                    }
                }
                const float *own = first.at(y, 0), *other = flow ? seen : second.at(y, 0);
                float *__restrict gray = result.row(0, y), *__restrict tints = result.row(1, y);
                for (Index x = 0; x < width; x++) {
                    const auto change = [&](int c) { return own[4 * x + c] - other[4 * x + c]; };
                    gray[x] = change(0), tints[x] = std::abs(change(1)) + std::abs(change(2)) + change(3);  // the last is 0
                }
            }
        });
        return result;
    }

    // The logarithms of the mismatch in gray, apart from a change of light, and in the tints.
    Grid mismatch(const Grid &changes) const
    {
        const Grid light = box_mean<1>(coarser(changes));  // `coarser` halves values, as it does a flow's
        for (int y = 0; y < changes.rows; y++) {
            float *__restrict own = changes.row(0, y);
            const float *around = light.row(0, y / 2);
            for (Index x = 0, end = changes.columns; x < end; x++) own[x] = std::abs(own[x] - 2 * around[x / 2]);
        }
        const Grid result = coarser(changes);
        std::transform(result[0], result[2], result[0], [](float cost) { return logarithm(2 * cost + 0.03f); });
        return result;
    }

    // A fine weave or a motion of less than a pixel shows only on cells of 2 pixels. The planes are logarithms: of the
    // mismatch along the refined flow, of that along zero, and of the refined flow's detail.
    Grid fine_mismatches() const
    {
        const int height = half.rows, width = half.columns;
        const float *gray1 = one.gray(half.cell), *gray2 = two.gray(half.cell);
        const Grid costs = Grid(3, height, width, half.cell).filled(6, [=](int plane, int y, float *__restrict to) {
            const float *u = half.row(0, y), *v = half.row(1, y), *own = gray1 + Index(y) * width;
            const float *next_u = half.row(0, std::min(y + 1, height - 1)),
                        *next_v = half.row(1, std::min(y + 1, height - 1));
            for (int x = 0; plane == 0 && x < width; x++)
                to[x] = std::abs(own[x] - between_cells(gray2, height, width, y + v[x], x + u[x]));
            for (int x = 0; plane == 1 && x < width; x++) to[x] = std::abs(own[x] - gray2[Index(y) * width + x]);
            if (plane < 2) return;
            for (int x = 0; x < width - 1; x++) to[x] = std::abs(next_u[x + 1] - u[x]) + std::abs(next_v[x + 1] - v[x]);
            to[width - 1] = to[width - 2];
        });
        const Grid result = coarser(coarser(costs));
        std::transform(result[0], result[3], result[0], [](float cost) { return logarithm(4 * cost + 0.03f); });
        return result;
    }

    // The other candidates' mismatches beside the refined flow's. Faint motion shows only in the mean over many cells.
    void add_mismatches()
    {
        const Map &first = one.gray_and_tints(quarter.cell), &second = two.gray_and_tints(quarter.cell);
        const Grid own = mismatch(changes(first, second, &quarter)), fine = fine_mismatches();
        const auto compare = [&](const float *other, const float *refined) {
            const Grid more(1, rows, columns, own.cell);
            std::copy_n(add([=](Index i) { return 2 * (other[i] - refined[i]); }), count, more[0]);
            const Grid widely = box_mean<3>(more);
            add([mean = widely[0]](Index i) { return squashed(6 * mean[i]); });
        };
        for (const float *plane : {own[0], fine[0], fine[2]}) add([=](Index i) { return plane[i]; });
        compare(fine[1], fine[0]);
        for (const Grid *candidate : {&network, &camera, static_cast<const Grid *>(nullptr)}) {
            const Grid flow = candidate ? enlarged(*candidate, quarter.rows, quarter.columns, quarter.cell) : Grid();
            const Grid other = mismatch(changes(first, second, candidate ? &flow : nullptr));
            compare(other[0], own[0]);
            add([tints = other[1], refined = own[1]](Index i) { return 2 * (tints[i] - refined[i]); });
        }
    }

    // How far the candidates are apart; and where the texture follows the camera or stands, and how much of it does.
    void add_distances()
    {
        const Grid zero = camera.alike(), apart(6, rows, columns, camera.cell);
        std::fill_n(zero[0], 2 * count, 0);
        const Grid *flows[] = {&fit.coarse, &network, &camera, &zero};
        for (int k = 1, plane = 0; k < CANDIDATES; k++)
            for (int j = 0; j < k; j++, plane++) {
                const float *a = (*flows[k])[0], *b = (*flows[j])[0];
                float *__restrict to = apart[plane];
                for (Index i = 0, end = count; i < end; i++)
                    to[i] = within(8 * (std::abs(a[i] - b[i]) + std::abs(a[end + i] - b[end + i])), 0, 1000);
                add([=](Index i) { return logarithm(to[i] + 0.1f); });
            }
        const float *texture = fit.pattern[0], *from_camera = apart[1], *speed = apart[3], *pan = apart[5];
        const float all = 1 + std::accumulate(texture, texture + count, 0.f);
        const float *follows =
            add([=](Index i) { return texture[i] * within(2 - from_camera[i] / (0.5f + 0.03f * pan[i]), 0, 1); });
        const float *stands = add([=](Index i) { return texture[i] * within(2 - 4 * speed[i], 0, 1); });
        for (const float *plane : {follows, stands})
            add([share = std::accumulate(plane, plane + count, 0.f) / all](Index) { return share; });
    }

    // The first frame's look, the cell's row, and whether the network sees the ground stream outwards.
    void add_scene()
    {
        const Grid copies = fit.copied<8>(), where = Grid(4, rows, columns, camera.cell);
        for (int y = 0; y < rows; y++) {
            const float *u = network.row(0, y), *v = network.row(1, y), *above = network.row(1, std::max(y - 1, 0)),
                        *under = network.row(1, std::min(y + 1, rows - 1));
            for (int x = 0; x < columns; x++) {
                where.row(0, y)[x] = (2 * y + 1.f) / rows - 1;
                where.row(1, y)[x] = squashed(2 * v[x]);
                where.row(2, y)[x] = squashed(10 * (under[x] - above[x]));
                where.row(3, y)[x] = squashed(10 * (u[std::min(x + 1, columns - 1)] - u[std::max(x - 1, 0)]));
            }
        }
        add([slopes = fit.pattern[1]](Index i) { return logarithm(slopes[i] + 0.1f); });
        add([gray = fit.pattern[2]](Index i) { return gray[i] / 128 - 1; });
        add([trust = fit.trust](Index) { return trust; });
        for (const float *plane : {copies[0], where[0], where[1], where[2], where[3]})
            add([=](Index i) { return plane[i]; });
    }

    static Grid bounded(const Grid &flow)
    {
        const Grid result = flow.alike();
        std::transform(flow[0], flow[2], result[0], [](float value) { return within(value, -256, 256); });
        return result;
    }

  public:
    static constexpr int FEWEST = 16;  // cells of 2 pixels a side
    const Grid network, camera = bounded(fit.camera);
    const Grid planes{LAST_STEP_INPUTS, rows, columns, camera.cell};

    // The refined flow lies on a quarter of the network's cells.
    LastStepEvidence(Frame &one, Frame &two, const Grid &refined, const Grid &first)
        : one(one), two(two), half(refined), network(bounded(first))
    {
        add_mismatches(), add_distances(), add_scene();
    }
};

}  // namespace
}  // namespace mdflow
