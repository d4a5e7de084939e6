// The affine flow that most of a flow follows, by reweighted least squares.

#pragma once

#include "grid.h"

namespace mdflow {
namespace {

// Gauss-Jordan on normal equations, whose right sides follow their matrix; only its diagonal stays.
template <int count, int length> void eliminate(double (&rows)[count][length])
{
    for (int i = 0; i < count; i++)
        for (int other = 0; other < count; other++) {
            const double times = other == i ? 0 : rows[other][i] / rows[i][i];
            for (int j = 0; j < length; j++) rows[other][j] -= times * rows[i][j];
        }
}

class Camera {
    static constexpr int SAMPLES = 400;  // cells that say how it moves
    struct Samples {
        const int count;
        Buffer<double> places[2]{Buffer<double>(count), Buffer<double>(count)};  // column and row from -1 to 1
        Buffer<float> motions[2]{Buffer<float>(count), Buffer<float>(count)};
    };
    typedef double Factors[3][2];

    static Samples samples_of(const Grid &flow)
    {
        const int step = std::max(int(std::sqrt(double(flow.cells()) / SAMPLES)), 1);
        const auto spread = [](int place, int length) { return float(2.0 * place / std::max(length - 1, 1) - 1); };
        Samples samples{parts_of(flow.rows, step) * parts_of(flow.columns, step)};
        for (int y = 0, i = 0; y < flow.rows; y += step)
            for (int x = 0; x < flow.columns; x += step, i++) {
                samples.places[0][i] = spread(x, flow.columns), samples.places[1][i] = spread(y, flow.rows);
                for (int part = 0; part < 2; part++) samples.motions[part][i] = within(flow.row(part, y)[x], -1e9f, 1e9f);
            }
        return samples;
    }

    static float median(const Samples &samples, int part)
    {
        Vector<float> values(&samples.motions[part][0], &samples.motions[part][0] + samples.count);
        const auto middle = values.begin() + values.size() / 2;
        std::nth_element(values.begin(), middle, values.end());
        return values.size() % 2 ? *middle : 0.5f * (*middle + *std::max_element(values.begin(), middle));
    }

    static void improve(const Samples &samples, bool strictly, Factors &fit)
    {
        const double *x = samples.places[0].get(), *y = samples.places[1].get();
        const float *u = samples.motions[0].get(), *v = samples.motions[1].get();
        const Buffer<double> room(samples.count);
        double *__restrict shares = room.get();
        for (int i = 0; i < samples.count; i++) {
            const auto off = [&](float motion, int part) {
                return motion - fit[0][part] - fit[1][part] * x[i] - fit[2][part] * y[i];
            };
            const double share = 1 / (1 + 20 * std::sqrt(off(u[i], 0) * off(u[i], 0) + off(v[i], 1) * off(v[i], 1)));
            shares[i] = strictly ? share * share : share;
        }
        double rows[3][5] = {};  // the normal equations with both of their right sides
        for (int i = 0; i < samples.count; i++) {
            const double place[] = {1, x[i], y[i], u[i], v[i]};
#pragma GCC unroll 15
            for (int k = 0; k < 15; k++)
                if (k % 5 >= k / 5) rows[k / 5][k % 5] += shares[i] * place[k / 5] * place[k % 5];
        }
        rows[1][0] = rows[0][1], rows[2][0] = rows[0][2], rows[2][1] = rows[1][2];
        for (int i = 2; i >= 0; i--) rows[i][i] += 1e-6 * rows[0][0];
        eliminate(rows);
        for (int i = 0; i < 6; i++) fit[i / 2][i % 2] = rows[i / 2][3 + i % 2] / rows[i / 2][i / 2];
    }

  public:
    float factors[6];  // u and v at the corner, their growth to the right, and downwards

    explicit Camera(const Grid &flow)
    {
        const Samples samples = samples_of(flow);
        Factors fit = {{median(samples, 0), median(samples, 1)}};
        for (int round = 0; round < 6; round++) improve(samples, round >= 3, fit);
        for (int i = 0; i < 2; i++) {
            factors[i] = fit[0][i] - fit[1][i] - fit[2][i];
            factors[2 + i] = 2 * fit[1][i] / std::max(flow.columns - 1, 1);
            factors[4 + i] = 2 * fit[2][i] / std::max(flow.rows - 1, 1);
        }
    }

    Grid flow_like(const Grid &other) const
    {
        return other.alike().filled(1, [&](int part, int y, float *__restrict to) {
            for (int x = 0, end = other.columns; x < end; x++)
                to[x] = factors[part] + factors[2 + part] * x + factors[4 + part] * y;
        });
    }
};

}  // namespace
}  // namespace mdflow
