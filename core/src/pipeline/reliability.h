// Which vectors are right, by the flows both ways, each (height, width, 2). As mdflow/ops/occlusion.py and confidence.py.

#pragma once

#include "../kernels/plane.h"
#include "grid.h"
#include "picture.h"

namespace mdflow {
namespace {

struct BothWays {
    const Picture &one, &two;
    const float *forth, *back;
    const int height = one.height, width = one.width;

    // The flow at a pixel, and the backward flow at its end, which is zero beyond the frame.
    std::array<float, 4> there_and_back(int y, int x) const
    {
        const float *own = forth + 2 * (Index(y) * width + x);
        const float column = within(x + own[0], -1, width), row = within(y + own[1], -1, height);
        std::array<float, 4> found{own[0], own[1]};
        for (int i = 0; i < 4; i++) {
            const int top = int(row + 1) - 1 + i / 2, left = int(column + 1) - 1 + i % 2;
            if (top < 0 || top >= height || left < 0 || left >= width) continue;
            const float share = (1 - std::abs(row - top)) * (1 - std::abs(column - left));
            for (int part = 0; part < 2; part++) found[2 + part] += share * back[2 * (Index(top) * width + left) + part];
        }
        return found;
    }

    void occlusion(uint8_t *result) const
    {
        in_bands(height, 60 * width, [&](int first, int last) {
            for (int y = first; y < last; y++)
                for (int x = 0; x < width; x++) {
                    const auto [u, v, back_u, back_v] = there_and_back(y, x);
                    const float miss = (u + back_u) * (u + back_u) + (v + back_v) * (v + back_v);
                    result[Index(y) * width + x] =
                        miss < 0.01f * (u * u + v * v + back_u * back_u + back_v * back_v) + 0.5f ? 0 : 255;
                }
        });
    }

    void confidence(float *result) const
    {
        const Plane distances = census();
        in_bands(height, 200 * width, [&](int first, int last) {
            for (int y = first; y < last; y++)
                for (int x = 0; x < width; x++) {
                    const auto [u, v, back_u, back_v] = there_and_back(y, x);
                    const float miss = std::sqrt((u + back_u) * (u + back_u) + (v + back_v) * (v + back_v));
                    const bool inside = x + u >= 0 && x + u <= width - 1 && y + v >= 0 && y + v <= height - 1;
                    const float logit =
                        inside ? 0.41f - 1.651f * std::log(miss + 0.05f) - 0.444f * std::log(distances.row(y)[x] + 0.5f)
                               : 3.576f - 1.479f * std::log(std::sqrt(u * u + v * v) + 0.3f);
                    result[Index(y) * width + x] = 1 / (1 + std::exp(-logit));
                }
        });
    }

  private:
    // The gray levels of a picture, along the flow if there is one.
    Plane gray(const Picture &picture, const float *flow) const
    {
        const auto at = [&](int y, int x) {
            const uint32_t pixel = picture.pixels[Index(y) * width + x];
            return 0.2989f * channel(pixel, 0) + 0.587f * channel(pixel, 1) + 0.114f * channel(pixel, 2);
        };
        return Plane::of(height, width, 60, [&](int y, int first) {
            Lanes values = {};
            for (int x = first; x < std::min(first + LANES, width); x++) {
                const Index i = 2 * (Index(y) * width + x);
                values[x - first] = flow ? bilinear(at, height, width, y + flow[i + 1], x + flow[i]) : at(y, x);
            }
            return values;
        });
    }

    // The soft census distance over 7x7 pixels, between image 1 and image 2 along the flow.
    Plane census() const
    {
        const Plane own = gray(one, nullptr), seen = gray(two, forth);
        return Plane::of(height, width, 200, [&](int y, int x) {
            Lanes sum = {};
            for (int row = std::max(y - 3, 0); row <= std::min(y + 3, height - 1); row++)
                for (int column = x - 3; column <= x + 3; column++) {
                    const auto sign = [&](const Plane &of) {
                        const Lanes step = of(row, column) - of(y, x);
                        return step * inverse_root(0.81f + step * step);
                    };
                    const Lanes unlike = squared(sign(own) - sign(seen)), columns = counted_from(column);
                    sum += ((columns >= 0) & (columns < float(width))) ? unlike / (unlike + 0.1f) : Lanes{};
                }
            return sum;
        });
    }
};

}  // namespace
}  // namespace mdflow
