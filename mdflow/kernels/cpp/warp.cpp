// Bilinear warping of maps (batch, height, width, channels) by flows (batch, 2, height, width), and its gradients. What
// lies outside is zero. Channels are a multiple of LANES.

#include <algorithm>
#include <cmath>

#include "lanes.h"

// The four pixels around a point, row by row. A flow that is no number gives shares that are none.
struct Corners {
    long places[4];  // in an item's map; -1 outside
    float right, down, shares[4];

    Corners(const float *flow, long y, long x, long height, long width, long channels)
    {
        const float u = flow[y * width + x], v = flow[(height + y) * width + x];
        const float left = x + std::floor(u), top = y + std::floor(v);
        right = u - std::floor(u), down = v - std::floor(v);
        for (int i = 0; i < 4; i++) {
            const float column = left + i % 2, row = top + i / 2;
            const bool inside = column >= 0 && column < width && row >= 0 && row < height;
            places[i] = inside ? (long(row) * width + long(column)) * channels : -1;
            shares[i] = (i % 2 ? right : 1 - right) * (i / 2 ? down : 1 - down);
        }
    }
    Lanes read(const float *map, int i) const { return places[i] < 0 ? Lanes{} : load(map + places[i]); }
};

extern "C" void warp(const float *maps, const float *flows, float *warped, long batch, long height, long width,
                     long channels, int threads)
{
    const long plane = height * width;
#pragma omp parallel for schedule(static) collapse(2) num_threads(threads)
    for (long item = 0; item < batch; item++)
        for (long y = 0; y < height; y++)
            for (long x = 0; x < width; x++) {
                const Corners corners(flows + 2 * item * plane, y, x, height, width, channels);
                for (long channel = 0, first = item * plane * channels; channel < channels; channel += LANES) {
                    Lanes sum = {};
                    for (int i = 0; i < 4; i++) sum += corners.shares[i] * corners.read(maps + first + channel, i);
                    store(warped + first + (y * width + x) * channels + channel, sum);
                }
            }
}

// Threads take whole items, since any pixel may add to any other.
extern "C" void warp_gradients(const float *maps, const float *flows, const float *gradient, float *of_maps, float *of_flows,
                               long batch, long height, long width, long channels, int threads)
{
    const long plane = height * width;
#pragma omp parallel for schedule(static) num_threads(threads)
    for (long item = 0; item < batch; item++) {
        const long first = item * plane * channels;
        std::fill_n(of_maps + first, plane * channels, 0.0f);
        for (long y = 0, pixel = 0; y < height; y++)
            for (long x = 0; x < width; x++, pixel++) {
                const Corners corners(flows + 2 * item * plane, y, x, height, width, channels);
                Lanes dots[4] = {};
                for (long channel = first; channel < first + channels; channel += LANES) {
                    const Lanes own = load(gradient + pixel * channels + channel);
                    for (int i = 0; i < 4; i++) {
                        dots[i] += own * corners.read(maps + channel, i);
                        if (corners.places[i] >= 0)
                            add_some(of_maps + corners.places[i] + channel, corners.shares[i] * own, LANES);
                    }
                }
                const Lanes twist = dots[3] - dots[2] - dots[1] + dots[0];
                of_flows[2 * item * plane + pixel] = sum_of(dots[1] - dots[0] + corners.down * twist);
                of_flows[(2 * item + 1) * plane + pixel] = sum_of(dots[2] - dots[0] + corners.right * twist);
            }
    }
}
