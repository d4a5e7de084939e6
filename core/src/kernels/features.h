// What LadderFlow and FastFlowNet share: the encoder, the cost volume and the channel shuffle.

#pragma once

#include "conv_float.h"
#include "conv_int16.h"

namespace mdflow {
namespace {

constexpr int RADIUS = 4, COSTS = 53, CONTEXT = 32, GROUPS = 3;
constexpr float FLAT = 0.1f;

inline float total(Few values)
{
    const Four four = folded(values), two = four + shuffled<2, 3, 0, 1>(four, four);
    return two[0] + two[1];
}

// visit(y, x) for each cell, in about `work` instructions.
template <class Visit> void each_cell(const Map &map, int work, Visit visit)
{
    in_bands(map.height, work * map.width, [&](int first, int last) {
        for (int y = first; y < last; y++)
            for (int x = 0; x < map.width; x++) visit(y, x);
    });
}

// The bilinear values at a place; outside there are zeros.
inline void sample(const Map &map, float y, float x, float *to)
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
    for (int c = 0; c < map.channels; c += FEW) {
        Few sum = {};
        for (int i = 0; i < 4; i++) sum += shares[i] * few(from[i] + c);
        write(to + c, sum);
    }
}

inline Map interleaved(Map map)
{
    constexpr int EACH = 32;
    each_cell(map, 100, [&](int y, int x) {
        float before[GROUPS * EACH], *values = map.at(y, x);
        std::memcpy(before, values, sizeof before);
        for (int c = 0; c < EACH; c++)
            for (int group = 0; group < GROUPS; group++) values[c * GROUPS + group] = before[group * EACH + c];
    });
    return map;
}

// Of features 1 and features 2 along the flow, as `normalize_features` makes them; each with RADIUS cells of zeros around.
template <int channels> class Cosines {
    static constexpr int PARTS = channels / FEW;
    const int height, width;
    const float gain;
    const Map both = Map::zeros(2 * height + 3 * RADIUS, width + 2 * RADIUS, channels);
    Index steps[56] = {};

    float *at(int image, int y, int x) const { return both.at(image * (height + RADIUS) + y + RADIUS, x + RADIUS); }

    // visit(y, values) for the cells of both. Sums go row by row, so that they are the same for any number of threads.
    template <class Visit> void each(const Map &map, Visit visit) const
    {
        each_cell(map, channels, [&](int y, int x) { visit(y, at(0, y, x)), visit(y, at(1, y, x)); });
    }

    void normalize(const Map &one) const
    {
        const Map sums = Map::zeros(height, 1, channels), squares = Map::zeros(height, 1, 16);
        each(one, [&](int y, const float *values) {
            for (int c = 0; c < channels; c += FEW) write(sums[y] + c, few(sums[y] + c) + few(values + c));
        });
        Few mean[PARTS] = {};
        const float share = 0.5f / one.cells();
        for (int i = 0; i < height * PARTS; i++) mean[i % PARTS] += share * few(sums[0] + i * FEW);
        const auto square = [&](const float *values) {
            Few sum = {};
            for (int c = 0; c < PARTS; c++) sum += (few(values + FEW * c) - mean[c]) * (few(values + FEW * c) - mean[c]);
            return total(sum);
        };
        each(one, [&](int y, const float *values) { *squares[y] += square(values); });
        float least = 1e-8f * channels;
        for (int y = 0; y < height; y++) least += FLAT * share * *squares[y];
        each(one, [&](int, float *values) {
            const float scale = 1 / std::sqrt(square(values) + least);
            for (int c = 0; c < PARTS; c++) write(values + FEW * c, scale * (few(values + FEW * c) - mean[c]));
        });
    }

  public:
    // Unless they are `normalized`, a cost is the plain mean of the channels' products.
    Cosines(const Map &one, const Map &two, const Map &flow, bool normalized = true)
        : height(one.height), width(one.width), gain(normalized ? 1 : 1.f / channels)
    {
        each_cell(one, 100, [&](int y, int x) {
            std::memcpy(at(0, y, x), one.at(y, x), channels * sizeof(float));
            sample(two, y + flow.at(y, x)[1], x + flow.at(y, x)[0], at(1, y, x));
        });
        if (normalized) normalize(one);
        Index *step = steps;
        for (int y = -RADIUS; y <= RADIUS; y++)
            for (int x = -RADIUS; x <= RADIUS; x++)
                if (std::max(std::abs(y), std::abs(x)) <= 2 || (y + x) % 2 == 0) *step++ = at(1, y, x) - at(0, 0, 0);
    }

    // The costs of a cell after a LeakyReLU, and rubbish behind them in three more numbers.
    void give(int y, int x, float *to, float slope = 0.1f) const
    {
        const float *own = at(0, y, x);
        for (int first = 0; first < COSTS; first += 4) {
            Four sums[4];
            for (int i = 0; i < 4; i++) {
                Few sum = {};
                for (int c = 0; c < channels; c += FEW) sum += few(own + c) * few(own + steps[first + i] + c);
                sums[i] = folded(sum);
            }
            const auto twos = [](Four a, Four b) { return shuffled<0, 2, 4, 6>(a, b) + shuffled<1, 3, 5, 7>(a, b); };
            const Four costs = gain * twos(twos(sums[0], sums[1]), twos(sums[2], sums[3]));
            write(to + first, costs > 0 ? costs : slope * costs);
        }
    }
};

template <class AnyLayer, int count> Map through(const AnyLayer (&chain)[count], const Map &first)
{
    Map map = convolved(chain[0], first);
    for (int i = 1; i < count; i++) map = convolved(chain[i], map);
    return map;
}

// Features at 1/4 and 1/8 of a centred image in four channels; each further level is the one before, `halved`.
template <class AnyLayer, class Halved> Vector<Map> pyramid_of(const Encoder<AnyLayer> &encoder, const Map &image,
                                                               size_t levels, Halved halved)
{
    Vector<Map> maps;
    maps.reserve(levels);
    maps.push_back(through(encoder.quarter, image));
    maps.push_back(through(encoder.eighth, maps[0]));
    while (maps.size() < levels) maps.push_back(halved(maps.back()));
    return maps;
}

// encode(0) and encode(1). Two threads take an image each; more share the rows of each.
template <class Encode> void for_both(Encode encode)
{
    const int apart = threads() == 2 ? 2 : 1;
    parallel(apart, [&](int task) {
        for (int image = task; image < 2; image += apart) encode(image);
    });
}

}  // namespace
}  // namespace mdflow
