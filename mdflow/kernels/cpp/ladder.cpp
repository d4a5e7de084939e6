// LadderFlow (mdflow/networks/ladderflow.py, its plain twin) in one call. On small frames PyTorch spends more time between
// its operations than in them.

#include <cmath>

#include "integers.h"

namespace {

constexpr int RADIUS = 4, COSTS = 53, CONTEXT = 32, GROUPS = 3;
constexpr int STATE = COSTS + CONTEXT + 2;  // where it lies among the decoder's inputs
constexpr float FLOW_UNIT = 8, FLAT = 0.1f;

struct Layers {
    Layer quarter[5], eighth[3], context_finest, context, motion1, motion2, motion3, update, head1, head2;
};

float total(Eight values)
{
    const __m128 four = _mm256_castps256_ps128(values) + _mm256_extractf128_ps(values, 1);
    const __m128 two = four + _mm_movehl_ps(four, four);
    return two[0] + two[1];
}

// To four digits, by Lambert's continued fraction.
Eight hyperbolic_tangent(Eight x)
{
    x = _mm256_min_ps(Eight{} + 4.97f, _mm256_max_ps(Eight{} - 4.97f, x));
    const Eight s = x * x;
    return x * (135135 + s * (17325 + s * (378 + s))) / (135135 + s * (62370 + s * (3150 + s * 28)));
}

// The bilinear values at a place; outside there are zeros.
void sample(const Map &map, float y, float x, float *to)
{
    y = std::min<float>(std::max(-2.0f, y), map.height), x = std::min<float>(std::max(-2.0f, x), map.width);
    const int top = int(y + 2) - 2, left = int(x + 2) - 2;
    const float *from[4];
    float shares[4];
    for (int i = 0; i < 4; i++) {
        const int row = top + i / 2, column = left + i % 2;
        const bool inside = row >= 0 && row < map.height && column >= 0 && column < map.width;
        from[i] = inside ? map.at(row, column) : map[0];
        shares[i] = inside * (1 - std::abs(y - row)) * (1 - std::abs(x - column));
    }
    for (int c = 0; c < map.channels; c += 8) {
        Eight sum = {};
        for (int i = 0; i < 4; i++) sum += shares[i] * eight(from[i] + c);
        put(to + c, sum);
    }
}

Map resized(const Map &map, int height, int width)
{
    Map result(height, width, map.channels);
    const auto source = [](int i, float from, int to) { return std::clamp((i + 0.5f) * from / to - 0.5f, 0.0f, from - 1); };
    for (int y = 0; y < height; y++)
        for (int x = 0; x < width; x++)
            sample(map, source(y, map.height, height), source(x, map.width, width), result.at(y, x));
    return result;
}

Map shuffled(Map map)
{
    constexpr int EACH = 32;
    for (long cell = 0; cell < map.cells(); cell++) {
        float before[GROUPS * EACH], *values = map[cell];
        std::memcpy(before, values, sizeof before);
        for (int c = 0; c < EACH; c++)
            for (int group = 0; group < GROUPS; group++) values[c * GROUPS + group] = before[group * EACH + c];
    }
    return map;
}

// Of features 1 and features 2 along the flow, as `normalize_features` makes them; each with RADIUS cells of zeros around.
template <int channels> class Cosines {
    static constexpr int PARTS = channels / 8;
    const int height, width;
    const Map both = Map::zeros(2 * height + 3 * RADIUS, width + 2 * RADIUS, channels);
    long steps[56] = {};

    float *at(int image, int y, int x) const { return both.at(image * (height + RADIUS) + y + RADIUS, x + RADIUS); }
    template <class Visit> void each(Visit visit) const
    {
        for (int image = 0; image < 2; image++)
            for (int y = 0; y < height; y++)
                for (int x = 0; x < width; x++) visit(at(image, y, x));
    }

  public:
    Cosines(const Map &one, const Map &two, const Map &flow) : height(one.height), width(one.width)
    {
        for (int y = 0; y < height; y++) {
            std::copy_n(one.at(y, 0), long(width) * channels, at(0, y, 0));
            for (int x = 0; x < width; x++) sample(two, y + flow.at(y, x)[1], x + flow.at(y, x)[0], at(1, y, x));
        }
        Eight mean[PARTS] = {};
        const float share = 0.5f / one.cells();
        each([&](float *values) {
            for (int c = 0; c < PARTS; c++) mean[c] += share * eight(values + 8 * c);
        });
        const auto square = [&](float *values) {
            Eight sum = {};
            for (int c = 0; c < PARTS; c++) sum += (eight(values + 8 * c) - mean[c]) * (eight(values + 8 * c) - mean[c]);
            return total(sum);
        };
        float least = 1e-8f * channels;
        each([&](float *values) { least += FLAT * share * square(values); });
        each([&](float *values) {
            const float scale = 1 / std::sqrt(square(values) + least);
            for (int c = 0; c < PARTS; c++) put(values + 8 * c, scale * (eight(values + 8 * c) - mean[c]));
        });
        long *step = steps;
        for (int y = -RADIUS; y <= RADIUS; y++)
            for (int x = -RADIUS; x <= RADIUS; x++)
                if (std::max(std::abs(y), std::abs(x)) <= 2 || (y + x) % 2 == 0) *step++ = at(1, y, x) - at(0, 0, 0);
    }

    // The activated costs into the first channels of a map, and rubbish into three more.
    void give(const Map &to) const
    {
        for (int y = 0; y < height; y++)
            for (int x = 0; x < width; x++)
                for (int first = 0; first < COSTS; first += 4) {
                    const float *own = at(0, y, x);
                    Eight sums[4] = {};
                    for (int c = 0; c < channels; c += 8)
                        for (int i = 0; i < 4; i++) sums[i] += eight(own + c) * eight(own + steps[first + i] + c);
                    const Eight halves = _mm256_hadd_ps(_mm256_hadd_ps(sums[0], sums[1]), _mm256_hadd_ps(sums[2], sums[3]));
                    const __m128 costs = _mm256_castps256_ps128(halves) + _mm256_extractf128_ps(halves, 1);
                    _mm_storeu_ps(to.at(y, x) + first, _mm_max_ps(costs, 0.1f * costs));
                }
    }
};

struct Climb {
    const Layers &layers;
    const int threads;
    Map flow = Map::zeros(1, 1, 8), state = Map::zeros(1, 1, layers.update.outputs);

    template <int count> Map through(const Layer (&chain)[count], const Map &first) const
    {
        Map map = chain[0](first, threads);
        for (int i = 1; i < count; i++) map = chain[i](map, threads);
        return map;
    }

    std::vector<Map> pyramid(const Map &image, size_t levels) const
    {
        std::vector<Map> maps;
        maps.push_back(through(layers.quarter, image));
        maps.push_back(through(layers.eighth, maps[0]));
        while (maps.size() < levels)
            maps.push_back(resized(maps.back(), (maps.back().height + 1) / 2, (maps.back().width + 1) / 2));
        return maps;
    }

    template <int channels> void level(const Map &one, const Map &two, const Layer &of_context, int steps)
    {
        const Eight growth = {float(one.width) / flow.width, float(one.height) / flow.height};
        for (long cell = 0; cell < flow.cells(); cell++) put(flow[cell], growth * eight(flow[cell]));
        flow = resized(flow, one.height, one.width), state = resized(state, one.height, one.width);
        const Map context = of_context(one, threads), inputs(one.height, one.width, layers.motion1.inputs);
        for (int step = 0; step < steps; step++) {
            Cosines<channels>(one, two, flow).give(inputs);
            decode(inputs, context);
        }
    }

    void decode(const Map &inputs, const Map &context)
    {
        for (long cell = 0; cell < flow.cells(); cell++) {
            std::copy_n(context[cell], CONTEXT, inputs[cell] + COSTS);
            for (int i = 0; i < 2; i++) inputs[cell][COSTS + CONTEXT + i] = flow[cell][i] / FLOW_UNIT;
            *std::copy_n(state[cell], state.channels, inputs[cell] + STATE) = 0;
        }
        Map motion = layers.motion1(inputs, threads);
        for (const Layer &layer : {layers.motion2, layers.motion3}) motion = shuffled(layer(motion, threads));
        state = layers.update(motion, threads, 1);
        for (long i = 0; i < state.size(); i += 8) put(state[0] + i, hyperbolic_tangent(eight(state[0] + i)));
        const Map correction = layers.head2(layers.head1(state, threads), threads, 1);
        for (long cell = 0; cell < flow.cells(); cell++) put(flow[cell], eight(flow[cell]) + eight(correction[cell]));
    }
};

}  // namespace

// Images (height, width, 3), sides multiples of 8. At a quarter of that size: flow (2, rows, columns), state channels last.
extern "C" void climb_ladder(const float *image1, const float *image2, const void *table, float *flow, float *state,
                             long height, long width, long levels, long coarse_steps, long finest_steps, int threads)
{
    const Layers &layers = *static_cast<const Layers *>(table);
    const long pixels = height * width;
    double sum = 0;
    for (long i = 0; i < 3 * pixels; i += 8) sum += total(eight(image1 + i) + eight(image2 + i));
    const float mean = sum / (6 * pixels);
    Climb climb{layers, threads};
    const Map centred = Map::zeros(height, width, 4);
    const auto encoded = [&](const float *image) {
        for (long i = 0; i < pixels; i++)
            for (int c = 0; c < 3; c++) centred[i][c] = image[3 * i + c] - mean;
        return climb.pyramid(centred, levels);
    };
    const std::vector<Map> one = encoded(image1), two = encoded(image2);
    for (long level = levels - 1; level > 0; level--) climb.level<64>(one[level], two[level], layers.context, coarse_steps);
    climb.level<32>(one[0], two[0], layers.context_finest, finest_steps);
    for (long cell = 0, cells = climb.flow.cells(); cell < cells; cell++)
        flow[cell] = climb.flow[cell][0], flow[cells + cell] = climb.flow[cell][1];
    std::copy_n(climb.state[0], climb.state.size(), state);
}
