// FastFlowNet's warp and cost volume, and RAFT's lookup, with their gradients. All maps are float32 (B,H,W,C).
#include "launch.h"

constexpr int DISPLACEMENTS = 53, COSTS = 56;  // FastFlowNet's, and those padded to a multiple of 8 for tensor cores
constexpr int RADIUS = 4, SIDE = 2 * RADIUS + 1, LEVELS = 4, LOOKUPS = 328;  // RAFT's 4×9×9 costs, padded likewise

// Reads `value` bilinearly from a map with zeros around it, or in the backward pass adds it there.
DEVICE inline float sample(float *map, int height, int width, int stride, float x, float y, bool backward, float value)
{
    x = clamp(x, -2, width + 1), y = clamp(y, -2, height + 1);
    float left = floorf(x), top = floorf(y), sum = 0;
    for (int corner = 0; corner < 4; corner++) {
        int right = corner & 1, below = corner >> 1, column = int(left) + right, row = int(top) + below;
        if (column < 0 || row < 0 || column >= width || row >= height) continue;
        float weight = (right ? x - left : 1 - x + left) * (below ? y - top : 1 - y + top);
        float *cell = map + (row * width + column) * stride;
        if (backward)
            accumulate(cell, weight * value);
        else
            sum += weight * *cell;
    }
    return sum;
}

DEVICE inline void add_scaled(float4 &sum, float factor, float4 value)
{
    sum.x += factor * value.x, sum.y += factor * value.y, sum.z += factor * value.z, sum.w += factor * value.w;
}

// In the backward pass `warped` is the given gradient, and `source` is the one that is added to.
extern "C" void warp(void *stream, long backward, float *source, const float *flow, float *warped, long B, long H, long W,
                     long C)
{
    int height = H, width = W, channels = C;
    for_each(B * H * W * C, stream, [=] DEVICE(int index) {
        int pixel = index / channels, x = pixel % width, y = pixel / width % height;
        float *map = source + (pixel - y * width - x) * channels + index % channels;
        float value = sample(map, height, width, channels, x + flow[2 * pixel], y + flow[2 * pixel + 1], backward,
                             backward ? warped[index] : 0);
        if (!backward) warped[index] = value;
    });
}

// The mean product of two maps at each of the displacements (53,2), which are (dy, dx). C is a power of two.
extern "C" void correlate(void *stream, const float4 *first, const float4 *second, const int *displacements, float *costs,
                          long B, long H, long W, long C)
{
    int height = H, width = W, quads = C / 4;
    for_each(B * H * W * COSTS, stream, [=] DEVICE(int index) {
        int place = index % COSTS, pixel = index / COSTS;
        float sum = 0;
        if (place < DISPLACEMENTS) {
            int dy = displacements[2 * place], dx = displacements[2 * place + 1], x = pixel % width + dx,
                y = pixel / width % height + dy;
            bool inside = x >= 0 && y >= 0 && x < width && y < height;
            for (int count = 0; inside && count < quads; count++) {
                int quad = (count + place) & (quads - 1);  // threads that begin at the same channel would share a cache bank
                float4 a = first[pixel * quads + quad], b = second[(pixel + dy * width + dx) * quads + quad];
                sum += a.x * b.x + a.y * b.y + a.z * b.z + a.w * b.w;
            }
        }
        costs[index] = sum / (4 * quads);
    });
}

extern "C" void correlate_backward(void *stream, const float4 *first, const float4 *second, const int *displacements,
                                   const float *gradient, float4 *to_first, float4 *to_second, long B, long H, long W,
                                   long C)
{
    int height = H, width = W, quads = C / 4;
    float share = 1.f / C;
    for_each(B * H * W * quads, stream, [=] DEVICE(int index) {
        int pixel = index / quads, x = pixel % width, y = pixel / width % height;
        auto inside = [=](int column, int row) { return column >= 0 && row >= 0 && column < width && row < height; };
        float4 of_first{}, of_second{};
        for (int place = 0; place < DISPLACEMENTS; place++) {
            int dy = displacements[2 * place], dx = displacements[2 * place + 1], offset = dy * width + dx;
            if (inside(x + dx, y + dy))
                add_scaled(of_first, share * gradient[pixel * COSTS + place], second[index + offset * quads]);
            if (inside(x - dx, y - dy))
                add_scaled(of_second, share * gradient[(pixel - offset) * COSTS + place], first[index - offset * quads]);
        }
        to_first[index] = of_first, to_second[index] = of_second;
    });
}

// A row of `volume` (B·H·W, length) has one pixel's costs on all levels. The backward pass adds `windows` to it.
extern "C" void look_up(void *stream, long backward, float *volume, const float *flow, float *windows, long B, long H,
                        long W, long length)
{
    for_each(B * H * W * LOOKUPS, stream, [=] DEVICE(int index) {
        int place = index % LOOKUPS, pixel = index / LOOKUPS, level = place / (SIDE * SIDE), height = H, width = W;
        float value = 0, *costs = volume + pixel * length;
        if (level < LEVELS) {
            float x = (pixel % width + flow[2 * pixel]) / (1 << level) + place / SIDE % SIDE - RADIUS;
            float y = (pixel / width % height + flow[2 * pixel + 1]) / (1 << level) + place % SIDE - RADIUS;
            for (int finer = 0; finer < level; finer++) costs += height * width, height /= 2, width /= 2;
            value = sample(costs, height, width, 1, x, y, backward, backward ? windows[index] : 0);
        }
        if (!backward) windows[index] = value;
    });
}
