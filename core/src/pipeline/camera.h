// The affine flow that most of a flow follows, by reweighted least squares.

#pragma once

#include "grid.h"

namespace mdflow {
namespace {

class Camera {
    static constexpr int SAMPLES = 400;  // cells that say how it moves
    struct Sample {
        double place[3];  // 1, and column and row from -1 to 1
        float motion[2];
    };
    typedef double Factors[3][2];

    static Vector<Sample> samples_of(const Grid &flow)
    {
        const int step = std::max(int(std::sqrt(double(flow.cells()) / SAMPLES)), 1);
        const auto spread = [](int place, int length) { return float(2.0 * place / std::max(length - 1, 1) - 1); };
        Vector<Sample> samples;
        samples.reserve(parts_of(flow.rows, step) * parts_of(flow.columns, step));
        for (int y = 0; y < flow.rows; y += step)
            for (int x = 0; x < flow.columns; x += step)
                samples.push_back({{1, spread(x, flow.columns), spread(y, flow.rows)},
                                   {within(flow.row(0, y)[x], -1e9f, 1e9f), within(flow.row(1, y)[x], -1e9f, 1e9f)}});
        return samples;
    }

    static float median(const Vector<Sample> &samples, int part)
    {
        Vector<float> values(samples.size());
        for (size_t i = 0; i < samples.size(); i++) values[i] = samples[i].motion[part];
        const auto middle = values.begin() + values.size() / 2;
        std::nth_element(values.begin(), middle, values.end());
        return values.size() % 2 ? *middle : 0.5f * (*middle + *std::max_element(values.begin(), middle));
    }

    static void improve(const Vector<Sample> &samples, bool strictly, Factors &fit)
    {
        double rows[3][5] = {};  // the normal equations with both of their right sides
        for (const Sample &one : samples) {
            const auto off = [&](int i) {
                return one.motion[i] - fit[0][i] - fit[1][i] * one.place[1] - fit[2][i] * one.place[2];
            };
            const double share = 1 / (1 + 20 * std::sqrt(off(0) * off(0) + off(1) * off(1)));
            for (int i = 0; i < 3; i++)
                for (int j = 0; j < 5; j++)
                    rows[i][j] +=
                        (strictly ? share * share : share) * one.place[i] * (j < 3 ? one.place[j] : one.motion[j - 3]);
        }
        for (int i = 2; i >= 0; i--) rows[i][i] += 1e-6 * rows[0][0];
        for (int i = 0; i < 3; i++)
            for (int other = 0; other < 3; other++) {
                const double times = other == i ? 0 : rows[other][i] / rows[i][i];
                for (int j = 0; j < 5; j++) rows[other][j] -= times * rows[i][j];
            }
        for (int i = 0; i < 6; i++) fit[i / 2][i % 2] = rows[i / 2][3 + i % 2] / rows[i / 2][i / 2];
    }

  public:
    float factors[6];  // u and v at the corner, their growth to the right, and downwards

    explicit Camera(const Grid &flow)
    {
        const Vector<Sample> samples = samples_of(flow);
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
