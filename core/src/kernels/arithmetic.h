// Functions of whole registers.

#pragma once

#include "simd.h"

namespace mdflow {
namespace {

typedef float LooseLanes __attribute__((vector_size(sizeof(Lanes)), aligned(4)));

INLINED Lanes load(const float *from) { return *reinterpret_cast<const LooseLanes *>(from); }
INLINED void store(float *to, Lanes values) { *reinterpret_cast<LooseLanes *>(to) = values; }
INLINED Few few(const float *from) { return read<Few>(from); }

constexpr auto EVERY_LANE = std::make_integer_sequence<int, LANES>();

inline Lanes floats(Wholes values) { return __builtin_convertvector(values, Lanes); }
inline Wholes wholes(Lanes values) { return __builtin_convertvector(values, Wholes); }
inline Lanes absolute(Lanes values) { return (Lanes)((Wholes)values & 0x7fffffff); }
inline Lanes apart(Lanes u, Lanes v) { return absolute(u) + absolute(v); }

// What is no number becomes `low`.
inline Lanes within(Lanes values, float low, float high) { return smaller(larger(values, low - Lanes{}), high - Lanes{}); }
inline float within(float value, float low, float high) { return std::min(std::max(low, value), high); }

inline int nearest(float value) { return nearest(Few{value})[0]; }
constexpr int parts_of(int length, int part) { return (length + part - 1) / part; }

// log2, exact at powers of two and straight between them: the bits of a float, read as a number.
inline Lanes octaves(Lanes values) { return floats((Wholes)values) * 0x1p-23f - 127; }

inline Lanes counted_from(int first)
{
    Lanes numbers;
    for (int i = 0; i < LANES; i++) numbers[i] = i;
    return numbers + float(first);
}

inline Lanes squared(Lanes values) { return values * values; }

// 1 / sqrt(values) to five digits: a guess from their exponents and two of Newton's steps.
inline Lanes inverse_root(Lanes values)
{
    Lanes root = (Lanes)(0x5f3759df - ((Wholes)values >> 1));
    for (int i = 0; i < 2; i++) root *= 1.5f - 0.5f * values * root * root;
    return root;
}

// exp(-values) of values from 0 on, to four digits: a whole power of two, times the series of what is left.
inline Lanes falling(Lanes values)
{
    values = within(values, 0, 30);
    const Wholes halvings = wholes(1.44269504f * values + 0.5f);
    const Lanes left = 0.69314718f * floats(halvings) - values;
    return (Lanes)((127 - halvings) << 23) * (1 + left * (1 + left * (0.5f + left * (1.f / 6 + left * (1.f / 24)))));
}

// The lanes of a and of b by turns, from lane `first` on.
template <int first, int... lane> inline Lanes by_turns(Lanes a, Lanes b, std::integer_sequence<int, lane...>)
{
    return shuffled<(first + lane / 2 + (lane & 1) * LANES)...>(a, b);
}

// sums += inputs · weights (count, stride), for several registers of inputs that lie `apart`: each weight is read once.
template <int several, int outputs>
INLINED void accumulate(Lanes (&sums)[several][outputs], const Lanes *inputs, int apart, const float *weights, int count,
                        int stride)
{
#pragma GCC unroll 2
    for (int i = 0; i < count; i++)
#pragma GCC unroll 8
        for (int j = 0; j < outputs; j++)
#pragma GCC unroll 4
            for (int k = 0; k < several; k++) sums[k][j] += inputs[k * apart + i] * weights[i * stride + j];
}

inline Lanes positive(Lanes values) { return (Lanes)((Wholes)values > 0 ? (Wholes)values : 0); }

}  // namespace
}  // namespace mdflow
