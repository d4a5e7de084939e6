// Convolutions in 16-bit integers, of which a processor multiplies twice as many at once as of floats. Each map gets a
// scale of its own as it comes, so no calibration is needed, and any weights will do.

#pragma once

#include <immintrin.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <vector>

typedef float Eight __attribute__((vector_size(32)));
static inline Eight eight(const float *from) { return _mm256_loadu_ps(from); }
static inline void put(float *to, Eight values) { _mm256_storeu_ps(to, values); }

// Channels lie last; a row has a multiple of 8 numbers.
struct Map {
    int height = 0, width = 0, channels = 0;
    std::unique_ptr<float[]> numbers;

    Map() = default;
    Map(int height, int width, int channels) : height(height), width(width), channels(channels), numbers(new float[size()])
    {
    }
    static Map zeros(int height, int width, int channels)
    {
        Map map(height, width, channels);
        std::fill_n(map[0], map.size(), 0.0f);
        return map;
    }
    long cells() const { return long(height) * width; }
    long size() const { return cells() * channels; }
    float *operator[](long cell) const { return numbers.get() + cell * channels; }
    float *at(long y, long x) const { return (*this)[y * width + x]; }
};

// A map as whole numbers of at most LARGEST, with zeros around it. `filtered`: each four rows as the six lines of
// Winograd's F(4, 3), which halves the products of a 3x3 convolution (Lavin & Gray, CVPR 2016).
class Rounded {
    static constexpr float LARGEST = 16383;  // as in mdflow/kernels/ladder.py
    const long channels, line;
    std::vector<int16_t> numbers;

    void set(long row, long i, Eight values)
    {
        const __m256i whole = _mm256_cvtps_epi32(values);
        const __m128i halves = _mm_packs_epi32(_mm256_castsi256_si128(whole), _mm256_extracti128_si256(whole, 1));
        _mm_storeu_si128((__m128i *)&numbers[row * stride + channels + i], halves);
    }

  public:
    const long stride = line + 2 * channels;
    float unit;

    Rounded(const Map &map, bool filtered) : channels(map.channels), line(map.width * channels)
    {
        __m256i bits = {};
        for (long i = 0; i < map.size(); i += 8)
            bits = _mm256_max_epi32(bits, (__m256i)eight(map[0] + i) & _mm256_set1_epi32(0x7fffffff));
        float largest = 1e-20f;
        for (int i = 0; i < 8; i++) largest = std::max(((Eight)bits)[i], largest);
        unit = largest * (filtered ? 10 : 1) / LARGEST;
        numbers.resize((filtered ? (map.height + 3) / 4 * 6 : map.height + 2) * stride);
        const auto read = [from = map[0], scale = 1 / unit, height = map.height, line = line](long y, long i) {
            return y >= 0 && y < height ? scale * eight(from + y * line + i) : Eight{};
        };
        for (long y = 0; y < map.height; y += filtered ? 4 : 1)
            for (long i = 0; i < line; i += 8) {
                if (!filtered) {
                    set(y + 1, i, read(y, i));
                    continue;
                }
                const Eight a = read(y - 1, i), b = read(y, i), c = read(y + 1, i), d = read(y + 2, i), e = read(y + 3, i);
                const Eight lines[] = {4 * a - 5 * c + e,   d + e - 4 * (b + c), e - d + 4 * (b - c),
                                       e - c + 2 * (d - b), e - c - 2 * (d - b), 4 * b - 5 * d + read(y + 4, i)};
                for (int place = 0; place < 6; place++) set(y / 4 * 6 + place, i, lines[place]);
            }
    }
    const int16_t *at(long row, long column) const { return &numbers[row * stride + column * channels]; }
};

// A row of the table that mdflow/kernels/ladder.py makes.
struct Layer {
    static constexpr int PANEL = 16, CELLS = 4;  // outputs and cells whose sums stay in registers
    const int16_t *weights;                      // (panels, lines, side, inputs / 2, PANEL, 2)
    const float *units, *biases;                 // (panels, lines, PANEL), (outputs)
    long inputs, outputs, groups, side, stride;  // inputs: of a group

    // With LeakyReLU of a slope behind it.
    Map operator()(const Map &map, int threads, float slope = 0.1f) const
    {
        Map result((map.height + stride - 1) / stride, (map.width + stride - 1) / stride, outputs);
        side == 3 && stride == 1 ? convolve<4>(map, result, threads, slope) : convolve<1>(map, result, threads, slope);
        return result;
    }

  private:
    // So many rows of the result at a time.
    template <int rows> void convolve(const Map &map, const Map &result, int threads, float slope) const
    {
        const Rounded rounded(map, rows > 1);
        const long lines = rows > 1 ? 6 : side;
#pragma omp parallel for collapse(2) num_threads(threads) if (result.cells() > 256)
        for (long y = 0; y < result.height; y += rows)
            for (long output = 0; output < outputs; output += PANEL)
                for (long x = 0, group = output * groups / outputs * inputs; x < result.width; x += CELLS) {
                    const int16_t *corners[CELLS];
                    for (long i = 0; i < CELLS; i++)
                        corners[i] = group + rounded.at(rows > 1 ? y / 4 * 6 : y * stride + (side == 1),
                                                        std::min(x + i, result.width - 1l) * stride + (side == 1));
                    Eight sums[6][2 * CELLS];
                    for (long line = 0; line < lines; line++)
                        sum(corners, line * rounded.stride, output * lines + line * PANEL, sums[line]);
                    for (long i = 0; i < 2 * std::min<long>(CELLS, result.width - x); i++) {
                        const long channel = output + i % 2 * 8;
                        const auto found = joined<rows>(sums, i);
                        for (long row = 0; row < rows && y + row < result.height; row++) {
                            const Eight value = rounded.unit * found[row] + eight(biases + channel);
                            put(result.at(y + row, x + i / 2) + channel, _mm256_max_ps(value, slope * value));
                        }
                    }
                }
    }

    template <int rows> std::array<Eight, rows> joined(const Eight (*sums)[2 * CELLS], int i) const
    {
        if constexpr (rows == 1) {
            return {side == 1 ? sums[0][i] : sums[0][i] + sums[1][i] + sums[2][i]};
        } else {
            const Eight a = sums[1][i] + sums[2][i], b = sums[1][i] - sums[2][i];
            const Eight c = sums[3][i] + sums[4][i], d = sums[3][i] - sums[4][i];
            return {sums[0][i] + a + c, b + 2 * d, a + 4 * c, b + 8 * d + sums[5][i]};
        }
    }

    // Over one line of the kernel, which begins at `start` behind each corner; `first`: of its units.
    __attribute__((noinline)) void sum(const int16_t *const *corners, long start, long first, Eight *to) const
    {
        __v8si sums[2 * CELLS] = {};
        const __m256i *weight = (const __m256i *)(weights + first * side * inputs);
        const long together = groups == 1 ? side : 1;  // columns whose inputs follow one another
        for (long x = 0; x < side; x += together) {
            long i = start + x * groups * inputs;
            const long end = i + together * inputs;
            do {
                const __m256i low = _mm256_loadu_si256(weight++), high = _mm256_loadu_si256(weight++);
#pragma GCC unroll 8
                for (int cell = 0; cell < CELLS; cell++) {
                    int two;
                    std::memcpy(&two, corners[cell] + i, sizeof two);
                    sums[2 * cell] += (__v8si)_mm256_madd_epi16(_mm256_set1_epi32(two), low);
                    sums[2 * cell + 1] += (__v8si)_mm256_madd_epi16(_mm256_set1_epi32(two), high);
                }
            } while ((i += 2) < end);
        }
#pragma GCC unroll 16
        for (int i = 0; i < 2 * CELLS; i++)
            to[i] = __builtin_convertvector(sums[i], Eight) * eight(units + first + i % 2 * 8);
    }
};
