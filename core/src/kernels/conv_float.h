// FastFlowNet's 3x3 convolutions, in floats: its head would amplify the rounding of 16-bit integers to 0.05 px.
// Those of stride 1 take a quarter of the products, by Winograd's F(4x4, 3x3) (Lavin & Gray, CVPR 2016).

#pragma once

#include "map.h"

namespace mdflow {
namespace {

constexpr int PARTS = PANEL / LANES, TILES = 12 / PARTS;  // registers, and cells or tiles, whose sums stay in registers

INLINED Lanes activated(Lanes values, Lanes slope) { return larger(values, slope * values); }

// A layer of stride 2 on a map of so many channels, of which `used` are not always zero.
template <int channels, int used = channels> class StridedConvolution {
    // TILES cells from the rows under them. Each row begins with the column before the first cell's.
    __attribute__((noinline)) static void cells(const float *const *rows, Index start, const float *weights,
                                                const float *biases, float slope, float *to, int count, Index right)
    {
        Lanes found[TILES * PARTS] = {};
        for (int tap = 0; tap < 9; tap++, weights += channels * PANEL) {
            const float *from = rows[tap / 3] + start + tap % 3 * channels;
#pragma GCC unroll 3
            for (int i = 0; i < used; i++)
#pragma GCC unroll 12
                for (int j = 0; j < TILES * PARTS; j++)
                    found[j] += from[j / PARTS * 2 * channels + i] * load(weights + i * PANEL + j % PARTS * LANES);
        }
#pragma GCC unroll 12
        for (int j = 0; j < TILES * PARTS; j++)
            if (j / PARTS < count)
                store(to + j / PARTS * right + j % PARTS * LANES,
                      activated(found[j] + load(biases + j % PARTS * LANES), slope - Lanes{}));
    }

  public:
    static Map of(const FloatLayer &layer, const Map &map, float slope)
    {
        Map result(parts_of(map.height, 2), parts_of(map.width, 2), layer.panels * PANEL);
        const Index line = Index(2 * TILES * parts_of(result.width, TILES) + 1) * channels;
        in_bands(result.height, Index(result.width) * 9 * channels * layer.panels, [&](int first, int last) {
            const Buffer<float> lines = Buffer<float>::zeros(4 * line);  // the last three rows with zeros around, and zeros
            const auto kept = [&](int y) { return &lines[(y >= 0 && y < map.height ? y % 3 : 3) * line]; };
            for (int y = first, next = std::max(2 * y - 1, 0); y < last; y++) {
                for (; next < std::min(2 * y + 2, map.height); next++)
                    std::copy_n(map.at(next, 0), Index(map.width) * channels, kept(next) + channels);
                const float *rows[] = {kept(2 * y - 1), kept(2 * y), kept(2 * y + 1)};
                for (int output = 0; output < result.channels; output += PANEL)
                    for (int x = 0; x < result.width; x += TILES)
                        cells(rows, Index(2) * x * channels, layer.weights + output * 9 * channels, layer.biases + output,
                              slope, result.at(y, x) + output, result.width - x, result.channels);
            }
        });
        return result;
    }
};

// A layer of stride 1, in tiles of 4x4 cells. An object is one thread's.
class WinogradConvolution {
    static constexpr int SIDE = 4, PLACES = 36, BLOCK = 24;  // BLOCK: tiles for which the weights are read once
    static constexpr int SLAB = (BLOCK + 1) * PANEL;         // with a gap, or slabs would evict each other
    const FloatLayer &layer;
    const Map &map, &result;
    const float slope;
    const int columns = parts_of(result.width, SIDE), slabs = parts_of(layer.inputs, PANEL);  // slabs: of a group
    const Buffer<float> inputs = Buffer<float>(layer.groups * slabs * PLACES * SLAB);  // (slabs, places, tiles, PANEL)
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
        const float *from[6][6];
        const bool inside = y > 0 && y + 4 < map.height && x > 0 && x + 4 < map.width;
        for (int i = 0; i < 6; i++)
            for (int j = 0; j < 6; j++)
                from[i][j] = inside ? map.at(y + i - 1, x - 1) + j * channels : cell(y + i - 1, x + j - 1);
        for (size_t c = 0; c < channels; c += LANES) {
            Lanes half[6][6];
            float *own = to + c / PANEL * PLACES * SLAB + c % PANEL;
            for (int i = 0; i < 6; i++)
                spread_line([&](int j) { return load(from[i][j] + c); }, [&](int j, Lanes value) { half[i][j] = value; });
            for (int j = 0; j < 6; j++)
                spread_line([&](int i) { return half[i][j]; },
                            [&](int i, Lanes value) { store(own + (6 * i + j) * SLAB, value); });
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
            if (i < rows && j < wide) store(to + i * down + j * right, activated(value + bias, leak));
        };
        Lanes half[4][6];
        for (int j = 0; j < 6; j++)
            join_line([&](int i) { return load(from + (6 * i + j) * SLAB); },
                      [&](int i, Lanes value) { half[i][j] = value; });
        for (int i = 0; i < 4; i++)
            join_line([&](int j) { return half[i][j]; }, [&](int j, Lanes value) { put(i, j, value); });
    }

    // Of `count` tiles from the `first` on, the outputs in the panels from `low` to below `high`.
    void block(int first, int count, int low, int high) const
    {
        int ys[BLOCK], xs[BLOCK];
        for (int i = 0; i < TILES / 3 * parts_of(count, TILES / 3); i++) {  // the last tile again, to fill the registers
            const int tile = first + std::min(i, count - 1);
            gather(ys[i] = tile / columns * SIDE, xs[i] = tile % columns * SIDE, &inputs[i * PANEL]);
        }
        for (int panel = low; panel < high; panel++) {
            const float *group = &inputs[panel * layer.groups / layer.panels * slabs * PLACES * SLAB];
            for (int place = 0; place < PLACES; place++)
                for (int i = 0; i < count; i += TILES) {
                    const auto sum = count - i > 2 * TILES / 3 ? multiply<TILES>
                                     : count - i > TILES / 3   ? multiply<2 * TILES / 3>
                                                               : multiply<TILES / 3>;
                    const int at = place * SLAB + i * PANEL;
                    sum(group + at, layer.transformed + (panel * PLACES + place) * layer.inputs * PANEL, layer.inputs,
                        &sums[at]);
                }
            for (int i = 0; i < count * PARTS; i++)
                give(ys[i / PARTS], xs[i / PARTS], panel * PANEL + i % PARTS * LANES, &sums[i * LANES]);
        }
    }

    WinogradConvolution(const FloatLayer &layer, const Map &map, const Map &result, float slope)
        : layer(layer), map(map), result(result), slope(slope)
    {
    }

  public:
    static Map of(const FloatLayer &layer, const Map &map, float slope)
    {
        Map result(map.height, map.width, layer.panels * PANEL);
        const int tiles = parts_of(result.height, SIDE) * parts_of(result.width, SIDE);
        const auto compute = [&](int first, int last, int low, int high) {
            const WinogradConvolution own(layer, map, result, slope);
            for (int i = first; i < last; i++) own.block(i * BLOCK, std::min(BLOCK, tiles - i * BLOCK), low, high);
        };
        const int blocks = parts_of(tiles, BLOCK), work = BLOCK * PLACES * layer.inputs;
        if (blocks < std::min(threads(), layer.panels))
            in_bands(layer.panels, work, [&](int low, int high) { compute(0, blocks, low, high); });
        else
            in_bands(blocks, work * layer.panels, [&](int first, int last) { compute(first, last, 0, layer.panels); });
        return result;
    }
};

// A layer of stride 1 on a map of a few cells. There the time goes into reading the weights, of which Winograd's transform
// has four times as many.
class SmallConvolution {
    // Of so many cells in a row. `from` has a line of cells for each input, whose rows are `down` apart.
    template <int cells> __attribute__((noinline)) static void multiply(const float *from, int down, int line,
                                                                        const float *weights, int inputs, float *to)
    {
        Lanes found[cells * PARTS] = {};
        for (int tap = 0; tap < 9; tap++, weights += (-inputs & 3) * PANEL) {
            const float *own = from + tap / 3 * down + tap % 3;
            for (int i = 0; i < inputs; i++, own += line, weights += PANEL)
#pragma GCC unroll 12
                for (int j = 0; j < cells * PARTS; j++) found[j] += own[j / PARTS] * load(weights + j % PARTS * LANES);
        }
#pragma GCC unroll 12
        for (int j = 0; j < cells * PARTS; j++) store(to + j * LANES, found[j]);
    }

  public:
    static constexpr int MOST_CELLS = 24;

    static Map of(const FloatLayer &layer, const Map &map, float slope)
    {
        // One column of zeros serves the ends of two rows.
        const int down = map.width + 1, count = map.height * down - 1, line = count + 2 * (down + 1) + TILES;
        const Buffer<float> lines = Buffer<float>::zeros(map.channels * line);
        for (int y = 0; y < map.height; y++)
            for (int x = 0; x < map.width; x++)
                for (int c = 0; c < map.channels; c++) lines[c * line + (y + 1) * down + x + 1] = map.at(y, x)[c];
        Map result(map.height, map.width, layer.panels * PANEL);
        parallel(layer.panels, [&](int panel) {
            const Buffer<float> sums((count + TILES) * PANEL);
            const float *group = &lines[panel * layer.groups / layer.panels * layer.inputs * line];
            const float *weights = layer.weights + panel * 9 * 4 * parts_of(layer.inputs, 4) * PANEL;
            for (int i = 0; i < count; i += TILES) {
                const auto sum = count - i > 2 * TILES / 3 ? multiply<TILES>
                                 : count - i > TILES / 3   ? multiply<2 * TILES / 3>
                                                           : multiply<TILES / 3>;
                sum(group + i, down, line, weights, layer.inputs, &sums[i * PANEL]);
            }
            for (int y = 0; y < map.height; y++)
                for (int x = 0; x < map.width; x++)
                    for (int c = 0; c < PANEL; c += LANES) {
                        const Lanes sum = load(&sums[(y * down + x) * PANEL + c]) + load(layer.biases + panel * PANEL + c);
                        store(result.at(y, x) + panel * PANEL + c, activated(sum, Lanes{} + slope));
                    }
        });
        return result;
    }
};

// With a LeakyReLU of this slope behind it. The map has a multiple of PANEL channels; with stride 2 it has 16 or 32, or
// is an image.
inline Map convolved(const FloatLayer &layer, const Map &map, float slope = 0.1f)
{
    if (layer.stride == 1 && map.cells() <= SmallConvolution::MOST_CELLS) return SmallConvolution::of(layer, map, slope);
    return (layer.stride == 1    ? WinogradConvolution::of
            : map.channels == 4  ? StridedConvolution<4, 3>::of
            : map.channels == 16 ? StridedConvolution<16>::of
                                 : StridedConvolution<32>::of)(layer, map, slope);
}

}  // namespace
}  // namespace mdflow
