// A preset's confidence: the chance that a vector of its finished flow is right within a pixel.
//
// Two layers read what the last step saw, and how well the frames support the finished flow. For each of that step's
// cells they give a linear function of some finer planes, so that a missed thing smaller than a cell still shows.
// scripts/make_weights/stages/confidence.py trains them on exactly these planes.

#pragma once

#include "last_step.h"

namespace mdflow {
namespace {

// How well two frames support a flow (height, width, 2) in pixels.
class Support {
    // DETAIL is the flow's change from cell to cell. XX to YY are a structure tensor that multiplies one frame's slopes
    // by the other's, so that noise and texture which do not match add nothing to it.
    enum { MISMATCH, SLOPE, DETAIL, SPEED, INSIDE, XX, XY, YY, MEASURES };

    static Grid shrunk(const float *flow, int height, int width, int cell)
    {
        return Grid(2, parts_of(height, cell), parts_of(width, cell), cell).filled(4, [=](int part, int y, float *to) {
            const float *above = flow + 2 * Index(std::min(y * cell + cell / 2 - 1, height - 1)) * width + part,
                        *under = flow + 2 * Index(std::min(y * cell + cell / 2, height - 1)) * width + part;
            for (int x = 0; x * cell < width; x++)
                to[x] = (above[2 * std::min(x * cell + cell / 2 - 1, width - 1)] +
                         under[2 * std::min(x * cell + cell / 2, width - 1)]) *
                        (0.5f / cell);
        });
    }

    // The first frame's gray levels, and the second one's along the flow.
    static Grid aligned(const float *gray1, const float *gray2, const Grid &flow)
    {
        return flow.alike().filled(8, [&, rows = flow.rows, columns = flow.columns](int plane, int y, float *__restrict to) {
            const float *u = flow.row(0, y), *v = flow.row(1, y);
            if (plane == 0) std::copy_n(gray1 + Index(y) * columns, columns, to);
            for (int x = 0; plane == 1 && x < columns; x++) to[x] = between_cells(gray2, rows, columns, y + v[x], x + u[x]);
        });
    }

    // The central differences of row y of each plane, across and then down.
    static void differentiate(const Grid &grid, int y, float *__restrict to)
    {
        for (int plane = 0, columns = grid.columns; plane < grid.planes; plane++, to += 2 * columns) {
            const float *own = grid.row(plane, y), *above = grid.row(plane, std::max(y - 1, 0)),
                        *under = grid.row(plane, std::min(y + 1, grid.rows - 1));
            for (int x = 1; x < columns - 1; x++) to[x] = 0.5f * (own[x + 1] - own[x - 1]);
            to[0] = to[1], to[columns - 1] = to[columns - 2];
            for (int x = 0; x < columns; x++) to[columns + x] = 0.5f * (under[x] - above[x]);
        }
    }

    static Grid measure(const Grid &grays, const Grid &flow)
    {
        const Grid result(MEASURES, flow.rows, flow.columns, flow.cell);
        in_bands(flow.rows, 30 * flow.columns, [&, rows = flow.rows, columns = flow.columns](int first, int last) {
            const Buffer<float> lines(8 * columns);
            const float *x1 = lines.get(), *y1 = x1 + columns, *x2 = y1 + columns, *y2 = x2 + columns, *ux = y2 + columns,
                        *uy = ux + columns, *vx = uy + columns, *vy = vx + columns, cell = flow.cell;
            for (int y = first; y < last; y++) {
                differentiate(grays, y, lines.get()), differentiate(flow, y, lines.get() + 4 * columns);
                const float *u = flow.row(0, y), *v = flow.row(1, y), *one = grays.row(0, y), *two = grays.row(1, y);
                const auto fill = [&](int plane, auto value) {
                    float *__restrict to = result.row(plane, y);
                    for (int x = 0; x < columns; x++) to[x] = value(x);
                };
                fill(MISMATCH, [=](int x) { return std::abs(one[x] - two[x]); });
                fill(SLOPE, [=](int x) { return std::abs(x1[x]) + std::abs(y1[x]); });
                fill(DETAIL,
                     [=](int x) { return cell * (std::abs(ux[x]) + std::abs(uy[x]) + std::abs(vx[x]) + std::abs(vy[x])); });
                fill(SPEED, [=](int x) { return cell * (std::abs(u[x]) + std::abs(v[x])); });
                fill(INSIDE, [=](int x) {
                    return float((x + u[x] > -1) & (x + u[x] < columns) & (y + v[x] > -1) & (y + v[x] < rows));
                });
                fill(XX, [=](int x) { return x1[x] * x2[x]; });
                fill(XY, [=](int x) { return 0.5f * (x1[x] * y2[x] + y1[x] * x2[x]); });
                fill(YY, [=](int x) { return y1[x] * y2[x]; });
            }
        });
        return result;
    }

    // Writes the tensor's two eigenvalues to the coarse planes from `plane` on. Along a straight edge the smaller one is
    // near zero, and the frames do not show the motion.
    void add_eigenvalues(const Grid &means, int plane)
    {
        float *__restrict smaller = coarse[plane], *__restrict larger = coarse[plane + 1];
        const float *xx = means[XX], *xy = means[XY], *yy = means[YY];
        for (Index i = 0, end = means.cells(); i < end; i++) {
            const float mean = 0.5f * (xx[i] + yy[i]), spread = std::sqrt((xx[i] - mean) * (xx[i] - mean) + xy[i] * xy[i]);
            smaller[i] = logarithm(std::max(mean - spread, 0.f) + 0.02f);
            larger[i] = logarithm(std::max(mean + spread, 0.f) + 0.02f);
        }
    }

    static float compressed(float value) { return logarithm(value + 0.2f); }

  public:
    Grid fine, coarse;  // FINE_SUPPORT planes on cells of 2 pixels or more, and COARSE_SUPPORT on the last step's `cell`

    Support(Frame &one, Frame &two, const float *pixels, int cell)
    {
        const Grid flow = shrunk(pixels, one.height, one.width, std::max(2, cell / 8));
        Grid means = measure(aligned(one.gray(flow.cell), two.gray(flow.cell), flow), flow);
        // The first three measures over 3x3 cells, and in place of the fourth each cell's own mismatch.
        fine = box_mean<1>(means, FINE_SUPPORT);
        std::copy(means[MISMATCH], means[SLOPE], fine[SPEED]);
        std::transform(fine[0], fine[FINE_SUPPORT], fine[0], [](float value) { return compressed(value); });
        while (means.cell < cell) means = coarser(means);
        const float times = float(cell) / flow.cell;  // `coarser` halves values, as it does a flow's
        std::transform(means[0], means[MEASURES], means[0], [=](float value) { return times * value; });
        coarse = Grid(COARSE_SUPPORT, means.rows, means.columns, cell);
        std::transform(means[0], means[INSIDE], coarse[0], [](float value) { return compressed(value); });
        std::copy(means[INSIDE], means[XX], coarse[INSIDE]);
        add_eigenvalues(means, XX), add_eigenvalues(box_mean<1>(means), XX + 2), add_eigenvalues(box_mean<3>(means), XX + 4);
        // Two planes tell the size of the cells, and zeros fill the rest.
        std::fill(coarse[XX + 6], coarse[XX + 7], cell >= 16), std::fill(coarse[XX + 7], coarse[XX + 8], cell >= 32);
        std::fill(coarse[XX + 8], coarse[COARSE_SUPPORT], 0);
    }
};

// The confidence of files of version 8, by one layer. Cells of 8, 16 and more pixels have a logit each.
inline Grid linear_confidence(const LastStepView &seen)
{
    const Map logits = convolved(seen.network->confidence[0], seen.features, 1);
    const int cell = seen.evidence.cell;
    return Grid(1, logits.height, logits.width, cell).filled(20, [&, which = std::min(cell / 16, 2)](int, int y, float *to) {
        for (int x = 0; x < logits.width; x++) to[x] = 1 / (1 + std::exp(-within(logits.at(y, x)[which], -30, 30)));
    });
}

// The confidence of a flow (height, width, 2) in pixels, which came of the last step that has `seen` this.
inline Grid learned_confidence(const LastStepView &seen, Frame &one, Frame &two, const float *flow)
{
    const std::vector<FloatLayer> &layers = seen.network->confidence;
    if (layers.size() == 1) return linear_confidence(seen);
    const Support support(one, two, flow, seen.evidence.cell);
    const Grid &fine = support.fine;
    const Map inputs = with_channels(seen.features, LAST_STEP_INPUTS + COARSE_SUPPORT, [&](int y, int x, float *to) {
        for (const Grid *grid : {&seen.evidence, &support.coarse})
            for (int i = 0; i < grid->planes; i++) *to++ = grid->row(i, y)[x];
    });
    const Map outputs = convolved(layers[1], convolved(layers[0], inputs), 1);
    const float unit = float(fine.cell) / support.coarse.cell;  // the enlarger takes each value for a length
    const Grid factors = Grid(FINE_SUPPORT + 1, outputs.height, outputs.width, support.coarse.cell)
                             .filled(2, [&](int plane, int y, float *to) {
                                 for (int x = 0; x < outputs.width; x++) to[x] = unit * outputs.at(y, x)[plane];
                             });
    const Grid chances(1, fine.rows, fine.columns, fine.cell);
    in_bands(fine.rows, 20 * fine.columns, [&, columns = fine.columns](int first, int last) {
        Enlarger enlarger(factors, fine.cell);
        for (int y = first; y < last; y++) {
            const auto factor = enlarger[y];
            float *__restrict to = chances.row(0, y);
            for (int x = 0; x < columns; x++) to[x] = factor(FINE_SUPPORT, x);
            for (int plane = 0; plane < FINE_SUPPORT; plane++) {
                const float *values = fine.row(plane, y);
                for (int x = 0; x < columns; x++) to[x] += factor(plane, x) * values[x];
            }
            for (int x = 0; x < columns; x += LANES) {
                const size_t bytes = std::min(LANES, columns - x) * sizeof(float);
                Lanes logits = {};
                std::memcpy(&logits, to + x, bytes);
                const Lanes odds = falling(larger(logits, -logits)), chance = (logits < 0 ? odds : 1 + Lanes{}) / (1 + odds);
                std::memcpy(to + x, &chance, bytes);
            }
        }
    });
    return chances;
}

}  // namespace
}  // namespace mdflow
