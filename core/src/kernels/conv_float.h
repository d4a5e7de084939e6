// FastFlowNet's 3x3 convolutions, in floats: its head would amplify the rounding of 16-bit integers to 0.05 px.
// Those of stride 1 take a quarter of the products, by Winograd's F(4x4, 3x3) (Lavin & Gray, CVPR 2016).

#pragma once

#include "map.h"

namespace mdflow {
namespace {

// The result is made in tiles of side x side cells: 4 with stride 1, and 1 with stride 2. An object is one thread's.
template <int side> class FloatConvolution {
    static constexpr int PARTS = PANEL / LANES, TILES = 12 / PARTS;  // registers and tiles whose sums stay in registers
    static constexpr int BLOCK = 24, PLACES = side == 4 ? 36 : 1;    // BLOCK: tiles for which the weights are read once
    static constexpr int SLAB = (BLOCK + 1) * PANEL;                 // with a gap, or slabs would evict each other
    const FloatLayer &layer;
    const Map &map, &result;
    const float slope;
    const int columns = parts_of(result.width, side), slabs = parts_of(layer.terms, PANEL);  // slabs: of a group
    const Buffer<float> inputs = Buffer<float>(layer.groups * slabs * PLACES * SLAB);        // (slabs, places, tiles, PANEL)
    const Buffer<float> sums = Buffer<float>(PLACES * SLAB), zeros = Buffer<float>::zeros(map.channels);

    const float *cell(int y, int x) const
    {
        return y >= 0 && y < map.height && x >= 0 && x < map.width ? map.at(y, x) : zeros.get();
    }

    // Winograd's transforms of a line; in(i) gives its values, and out(i, value) takes the results.
    template <class In, class Out> static INLINED void spread_line(In in, Out out)
    {
        const Lanes b = in(1), c = in(2), d = in(3), e = in(4), even = e - 4 * c, odd = d - 4 * b;
        out(0, 4 * in(0) - 5 * c + e), out(1, even + odd), out(2, even - odd);
        out(3, e - c + 2 * (d - b)), out(4, e - c - 2 * (d - b)), out(5, 4 * b - 5 * d + in(5));
    }
    template <class In, class Out> static INLINED void join_line(In in, Out out)
    {
        const Lanes a = in(1) + in(2), b = in(1) - in(2), c = in(3) + in(4), d = in(3) - in(4);
        out(0, in(0) + a + c), out(1, b + 2 * d), out(2, a + 4 * c), out(3, b + 8 * d + in(5));
    }

    // The inputs of the tile whose first cell is (y, x).
    void gather(int y, int x, float *to) const
    {
        const size_t channels = map.channels;
        if constexpr (side == 1) {
            for (int i = 0; i < 9; i++) {
                const float *from = cell(2 * y + i / 3 - 1, 2 * x + i % 3 - 1);
                if (channels == 4) write(to + i / 4 * SLAB + i % 4 * 4, read<Four>(from));
                for (size_t c = 0; c + PANEL <= channels; c += PANEL, to += SLAB)
                    std::memcpy(to, from + c, PANEL * sizeof(float));
            }
        } else {
            const float *from[6][6];
            const bool inside = y > 0 && y + 4 < map.height && x > 0 && x + 4 < map.width;
            for (int i = 0; i < 6; i++)
                for (int j = 0; j < 6; j++)
                    from[i][j] = inside ? map.at(y + i - 1, x - 1) + j * channels : cell(y + i - 1, x + j - 1);
            for (size_t c = 0; c < channels; c += LANES) {
                Lanes half[6][6];
                float *own = to + c / PANEL * PLACES * SLAB + c % PANEL;
                for (int i = 0; i < 6; i++)
                    spread_line([&](int j) { return load(from[i][j] + c); },
                                [&](int j, Lanes value) { half[i][j] = value; });
                for (int j = 0; j < 6; j++)
                    spread_line([&](int i) { return half[i][j]; },
                                [&](int i, Lanes value) { store(own + (6 * i + j) * SLAB, value); });
            }
        }
    }

    template <int tiles> __attribute__((noinline)) static void multiply(const float *first, const float *weights, int terms,
                                                                        float *to)
    {
        Lanes found[tiles * PARTS] = {};
        int done = 0;
        do {
            const float *from = first + done * (PLACES * SLAB / PANEL), *end = from + std::min(terms - done, PANEL);
            do {
#pragma GCC unroll 12
                for (int j = 0; j < tiles * PARTS; j++)
                    found[j] += from[j / PARTS * PANEL] * load(weights + j % PARTS * LANES);
                weights += PANEL;
            } while (++from < end);
        } while ((done += PANEL) < terms);
#pragma GCC unroll 12
        for (int j = 0; j < tiles * PARTS; j++) store(to + j * LANES, found[j]);
    }

    // A register of a tile's outputs, from its sums.
    INLINED void give(int y, int x, int output, const float *from) const
    {
        const Lanes bias = load(layer.biases + output), leak = Lanes{} + slope;
        const Index right = result.channels, down = right * result.width, rows = result.height - y, wide = result.width - x;
        const auto put = [&, to = result.at(y, x) + output](int i, int j, Lanes value) {
            if (i < rows && j < wide) store(to + i * down + j * right, larger(value + bias, leak * (value + bias)));
        };
        if constexpr (side == 1) {
            put(0, 0, load(from));
        } else {
            Lanes half[4][6];
            for (int j = 0; j < 6; j++)
                join_line([&](int i) { return load(from + (6 * i + j) * SLAB); },
                          [&](int i, Lanes value) { half[i][j] = value; });
            for (int i = 0; i < 4; i++)
                join_line([&](int j) { return half[i][j]; }, [&](int j, Lanes value) { put(i, j, value); });
        }
    }

    void block(int first, int count) const
    {
        int ys[BLOCK], xs[BLOCK];
        for (int i = 0; i < TILES / 3 * parts_of(count, TILES / 3); i++) {  // the last tile again, to fill the registers
            const int tile = first + std::min(i, count - 1);
            gather(ys[i] = tile / columns * side, xs[i] = tile % columns * side, &inputs[i * PANEL]);
        }
        for (int panel = 0; panel < layer.panels; panel++) {
            const float *group = &inputs[panel * layer.groups / layer.panels * slabs * PLACES * SLAB];
            for (int place = 0; place < PLACES; place++)
                for (int i = 0; i < count; i += TILES) {
                    const auto sum = count - i > 2 * TILES / 3 ? multiply<TILES>
                                     : count - i > TILES / 3   ? multiply<2 * TILES / 3>
                                                               : multiply<TILES / 3>;
                    const int at = place * SLAB + i * PANEL;
                    sum(group + at, layer.weights + (panel * PLACES + place) * layer.terms * PANEL, layer.terms, &sums[at]);
                }
            for (int i = 0; i < count * PARTS; i++)
                give(ys[i / PARTS], xs[i / PARTS], panel * PANEL + i % PARTS * LANES, &sums[i * LANES]);
        }
    }

    FloatConvolution(const FloatLayer &layer, const Map &map, const Map &result, float slope)
        : layer(layer), map(map), result(result), slope(slope)
    {
    }

  public:
    static Map of(const FloatLayer &layer, const Map &map, float slope)
    {
        Map result(parts_of(map.height, layer.stride), parts_of(map.width, layer.stride), layer.panels * PANEL);
        const int tiles = parts_of(result.height, side) * parts_of(result.width, side);
        in_bands(parts_of(tiles, BLOCK), BLOCK * PLACES * layer.terms * layer.panels, [&](int first, int last) {
            const FloatConvolution own(layer, map, result, slope);
            for (int i = first; i < last; i++) own.block(i * BLOCK, std::min(BLOCK, tiles - i * BLOCK));
        });
        return result;
    }
};

// With a LeakyReLU of this slope behind it. The map has a multiple of PANEL channels, or with stride 2 perhaps 4.
inline Map convolved(const FloatLayer &layer, const Map &map, float slope = 0.1f)
{
    return (layer.stride == 1 ? FloatConvolution<4>::of : FloatConvolution<1>::of)(layer, map, slope);
}

}  // namespace
}  // namespace mdflow
