// Convolutions in 16-bit integers, of which a processor multiplies twice as many at once as of floats. Each map gets a
// scale of its own as it comes, so no calibration is needed, and any weights will do.

#pragma once

#include "map.h"

namespace mdflow {
namespace {

// A map as whole numbers of at most LARGEST, with zeros around it. `filtered`: each four rows as the six lines of
// Winograd's F(4, 3), which halves the products of a 3x3 convolution (Lavin & Gray, CVPR 2016).
class Rounded {
    const Index channels, line;
    Buffer<int16_t> numbers;

    static float largest_of(const Map &map)
    {
        if (map.largest > 0) return map.largest;
        Channels most[MDFLOW_MAX_THREADS] = {};
        const int parts = map.size() < 20000 ? 1 : std::min(threads(), map.height);
        parallel(parts, [&](int part) {
            const float *end = map.at(map.height * (part + 1) / parts, 0);
            Channels two[2] = {};
            for (const float *from = map.at(map.height * part / parts, 0); from < end; from += 2 * ABREAST)
                for (int i = 0; i < 2; i++)
                    two[i] = larger(
                        (Channels)((ChannelInts)read<Channels>(std::min(from + i * ABREAST, end - ABREAST)) & 0x7fffffff),
                        two[i]);
            most[part] = larger(two[0], two[1]);
        });
        float largest = 1e-20f;
        for (int i = 0; i < parts * ABREAST; i++) largest = std::max(most[i / ABREAST][i % ABREAST], largest);
        return largest;
    }

    int16_t *start(Index row) const { return &numbers[row * stride + channels]; }
    void frame(Index row) const
    {
        std::fill_n(start(row) - channels, channels, 0), std::fill_n(start(row) + line, channels, 0);
    }

    void round(const Map &map, int y) const
    {
        const float *from = map.at(y, 0), scale = 1 / unit;
        int16_t *to = start(y + 1);
        for (Index next = 0, end = line; next < end; next += 2 * ABREAST) {
            const Index i = std::min(next, end - 2 * ABREAST);
            write(to + i,
                  narrowed(nearest(scale * read<Channels>(from + i)), nearest(scale * read<Channels>(from + i + ABREAST))));
        }
        frame(y + 1);
    }

    void filter(const Map &map, int tile) const
    {
        const float *rows[6];
        float scales[6];
        for (int i = 0, y = 4 * tile - 1; i < 6; i++, y++)
            rows[i] = map.at(std::clamp(y, 0, map.height - 1), 0), scales[i] = y >= 0 && y < map.height ? 1 / unit : 0;
        int16_t *to = start(6 * tile);
        for (Index next = 0, end = line, step = stride; next < end; next += 2 * ABREAST) {
            const Index i = std::min(next, end - 2 * ABREAST);
            ChannelInts two[2][6];
            for (int half = 0; half < 2; half++) {
                const auto row = [&](int which) { return scales[which] * read<Channels>(rows[which] + i + half * ABREAST); };
                const Channels a = row(0), b = row(1), c = row(2), d = row(3), e = row(4);
                const Channels lines[] = {4 * a - 5 * c + e,   d + e - 4 * (b + c), e - d + 4 * (b - c),
                                          e - c + 2 * (d - b), e - c - 2 * (d - b), 4 * b - 5 * d + row(5)};
                for (int place = 0; place < 6; place++) two[half][place] = nearest(lines[place]);
            }
            for (int place = 0; place < 6; place++) write(to + place * step + i, narrowed(two[0][place], two[1][place]));
        }
        for (int place = 0; place < 6; place++) frame(6 * tile + place);
    }

  public:
    const Index stride = line + 2 * channels;
    const float unit;

    Rounded(const Map &map, bool filtered)
        : channels(map.channels), line(map.width * channels), unit(largest_of(map) * (filtered ? 10 : 1) / LARGEST)
    {
        const int tiles = parts_of(map.height, 4);
        numbers = Buffer<int16_t>((filtered ? 6 * tiles : map.height + 2) * stride);
        in_bands(filtered ? tiles : map.height, filtered ? 4 * line : line / 2, [&](int first, int last) {
            for (int y = first; y < last; y++) filtered ? filter(map, y) : round(map, y);
        });
        if (!filtered)
            for (const int row : {0, map.height + 1}) std::fill_n(start(row) - channels, stride, 0);
    }
    const int16_t *at(Index row, Index column) const { return &numbers[row * stride + column * channels]; }
};

class Convolution : Layer {
    static constexpr int PARTS = PANEL / ABREAST, CELLS = 12 / PARTS;  // registers and cells whose sums stay in registers

  public:
    // With LeakyReLU of a slope behind it.
    static Map of(const Layer &layer, const Map &map, float slope = 0.1f)
    {
        Map result(parts_of(map.height, layer.stride), parts_of(map.width, layer.stride), layer.outputs);
        const Convolution self(layer);
        layer.side == 3 && layer.stride == 1 ? self.convolve<4>(map, result, slope) : self.convolve<1>(map, result, slope);
        return result;
    }

  private:
    explicit Convolution(const Layer &layer) : Layer(layer) {}

    // So many rows of the result at a time.
    template <int rows> void convolve(const Map &map, Map &result, float slope) const
    {
        const Rounded rounded(map, rows > 1);
        const int panels = outputs / PANEL, tasks = parts_of(result.height, rows) * panels;
        const Buffer<Channels> sizes(tasks);
        in_bands(tasks, result.width * rows * side * side * inputs, [&](int first, int last) {
            for (int task = first; task < last; task++)
                sizes[task] = panel<rows>(rounded, result, task / panels * rows, task % panels * PANEL, slope);
        });
        for (int task = 1; task < tasks; task++) sizes[0] = larger(sizes[task], sizes[0]);
        result.largest = 1e-20f;
        for (int i = 0; i < ABREAST; i++) result.largest = std::max(sizes[0][i], result.largest);
    }

    // Returns the largest sizes that it has written.
    template <int rows> Channels panel(const Rounded &rounded, const Map &result, Index y, Index output, float slope) const
    {
        const Index lines = rows > 1 ? 6 : side, group = output * groups / outputs * inputs, width = result.width;
        const Index below = width * outputs, kept = std::min<Index>(rows, result.height - y),
                    next = stride * groups * inputs;
        const int16_t *start = group + rounded.at(rows > 1 ? y / 4 * 6 : y * stride + (side == 1), side == 1);
        const float unit = rounded.unit, *own_biases = biases + output;
        float *to = result.at(y, 0) + output;
        Channels most = {};
        for (Index x = 0, channels = outputs; x < width; x += CELLS) {
            const int16_t *corners[CELLS];
            for (Index i = 0; i < CELLS; i++) corners[i] = start + std::min(x + i, width - 1) * next;
            Channels sums[6][PARTS * CELLS];
            const auto sum = width - x > 2 * CELLS / 3 ? &Convolution::sum<CELLS>
                             : width - x > CELLS / 3   ? &Convolution::sum<2 * CELLS / 3>
                                                       : &Convolution::sum<CELLS / 3>;
            for (Index line = 0; line < lines; line++)
                (this->*sum)(corners, line * rounded.stride, output * lines + line * PANEL, sums[line]);
            for (size_t i = 0, end = PARTS * std::min<Index>(CELLS, width - x); i < end; i++) {
                Channels found[rows];
                join<rows>(sums, i, found);
#pragma GCC unroll 4
                for (Index row = 0; row < rows; row++) {
                    if (row == kept) break;
                    const Channels value = unit * found[row] + read<Channels>(own_biases + i % PARTS * ABREAST),
                                   active = larger(value, slope * value);
                    write(to + row * below + (x + i / PARTS) * channels + i % PARTS * ABREAST, active);
                    most = larger((Channels)((ChannelInts)active & 0x7fffffff), most);
                }
            }
        }
        return most;
    }

    template <int rows> INLINED void join(const Channels (*sums)[PARTS * CELLS], int i, Channels *to) const
    {
        if constexpr (rows == 1) {
            *to = side == 1 ? sums[0][i] : sums[0][i] + sums[1][i] + sums[2][i];
        } else {
            const Channels a = sums[1][i] + sums[2][i], b = sums[1][i] - sums[2][i];
            const Channels c = sums[3][i] + sums[4][i], d = sums[3][i] - sums[4][i];
            to[0] = sums[0][i] + a + c, to[1] = b + 2 * d, to[2] = a + 4 * c, to[3] = b + 8 * d + sums[5][i];
        }
    }

    // Over one line of the kernel, which begins at `start` behind each corner; `first`: of its units.
    template <int cells> __attribute__((noinline)) void sum(const int16_t *const *corners, Index start, Index first,
                                                            Channels *to) const
    {
        ChannelProducts sums[PARTS * cells] = {};
        const int16_t *weight = weights + first * side * inputs;
        const Index together = groups == 1 ? side : 1;  // columns whose inputs follow one another
        for (Index x = 0; x < side; x += together) {
            Index i = start + x * groups * inputs;
            const Index end = i + together * inputs;
            do {
#pragma GCC unroll 12
                for (int j = 0; j < PARTS * cells; j++)
                    sums[j].add((ChannelShorts)(ChannelInts{} + read<int>(corners[j / PARTS] + i)),
                                read<ChannelShorts>(weight + j % PARTS * 2 * ABREAST));
                weight += 2 * PANEL;
            } while ((i += 2) < end);
        }
#pragma GCC unroll 12
        for (int i = 0; i < PARTS * cells; i++)
            to[i] = __builtin_convertvector(sums[i].sum(), Channels) * read<Channels>(units + first + i % PARTS * ABREAST);
    }
};

inline Map convolved(const Layer &layer, const Map &map, float slope = 0.1f) { return Convolution::of(layer, map, slope); }

}  // namespace
}  // namespace mdflow
