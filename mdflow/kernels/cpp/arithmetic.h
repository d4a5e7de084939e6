// Functions of whole registers.

#pragma once

#include <immintrin.h>

#include "lanes.h"

typedef int Wholes __attribute__((vector_size(LANES * sizeof(int))));

static inline Lanes floats(Wholes values) { return __builtin_convertvector(values, Lanes); }
static inline Wholes wholes(Lanes values) { return __builtin_convertvector(values, Wholes); }
static inline Lanes absolute(Lanes values) { return (Lanes)((Wholes)values & 0x7fffffff); }
static inline Lanes apart(Lanes u, Lanes v) { return absolute(u) + absolute(v); }

// What is no number becomes `low`.
static inline Lanes within(Lanes values, float low, float high)
{
#ifdef WIDE_LANES
    values = values > low ? values : low;
    return values < high ? values : high;
#else  // where compilers make four instructions of the same
    return _mm256_min_ps(_mm256_max_ps(values, _mm256_set1_ps(low)), _mm256_set1_ps(high));
#endif
}

// log2, exact at powers of two and straight between them: the bits of a float, read as a number.
static inline Lanes octaves(Lanes values) { return floats((Wholes)values) * 0x1p-23f - 127; }

static inline Lanes counted_from(int first)
{
    Lanes numbers;
    for (int i = 0; i < LANES; i++) numbers[i] = i;
    return numbers + float(first);
}

// Whether a comparison holds in some lane.
static inline bool any(Wholes holds)
{
    const __m256 *eights = (const __m256 *)&holds;
    return _mm256_movemask_ps(_mm256_or_ps(eights[0], eights[LANES / 8 - 1]));
}

static inline Lanes squared(Lanes values) { return values * values; }

// 1 / sqrt(values) to five digits: a guess from their exponents and two of Newton's steps.
static inline Lanes inverse_root(Lanes values)
{
    Lanes root = (Lanes)(0x5f3759df - ((Wholes)values >> 1));
    for (int i = 0; i < 2; i++) root *= 1.5f - 0.5f * values * root * root;
    return root;
}

// Every other lane of two registers in a row, from lane `odd` on.
template <int odd, int... lane> static inline Lanes every_other(Lanes a, Lanes b, std::integer_sequence<int, lane...>)
{
    return SHUFFLED(a, b, (2 * lane + odd)...);
}
// The lanes of a and of b by turns, from lane `first` on.
template <int first, int... lane> static inline Lanes by_turns(Lanes a, Lanes b, std::integer_sequence<int, lane...>)
{
    return SHUFFLED(a, b, (first + lane / 2 + (lane & 1) * LANES)...);
}

// sums += inputs · weights (count, stride), for eight outputs.
static inline void accumulate(Lanes (&sums)[8], const Lanes *inputs, const float *weights, int count, int stride)
{
#pragma GCC unroll 2
    for (int i = 0; i < count; i++)
#pragma GCC unroll 8
        for (int j = 0; j < 8; j++) sums[j] += inputs[i] * weights[i * stride + j];
}

static inline Lanes positive(Lanes values) { return (Lanes)((Wholes)values > 0 ? (Wholes)values : 0); }
