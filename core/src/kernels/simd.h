// All that differs between processors: how wide a register is, and the instructions that compilers do not find by
// themselves. The rest is written in the vector types of GCC and Clang.
//
// What follows this header is compiled for one target (../target.h), in an unnamed namespace. Every other header comes
// before it here, so that no function which the linker may share between targets has instructions of one.

#pragma once

#include <algorithm>
#include <array>
#include <climits>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <optional>
#include <utility>

#include "../target.h"
#include "../team.h"

#if defined(MDFLOW_SCALAR)
#define INSTRUCTIONS "scalar"
#elif defined(MDFLOW_FOR_AVX512) || defined(__AVX512F__)
#define INSTRUCTIONS "avx512"
#define WITH_AVX2
#define WIDE_LANES  // tests define it to imitate such a processor
#elif defined(MDFLOW_FOR_AVX2) || defined(__AVX2__)
#define INSTRUCTIONS "avx2"
#define WITH_AVX2
#elif defined(__SSE2__)
#define INSTRUCTIONS "sse2"
#define WITH_SSE2
#elif defined(__aarch64__)
#define INSTRUCTIONS "neon"
#define WITH_NEON
#include <arm_neon.h>
#elif defined(__wasm_simd128__)
#define INSTRUCTIONS "simd128"
#define WITH_WASM
#include <wasm_simd128.h>
#else
#define INSTRUCTIONS "scalar"
#endif

#if defined(WITH_AVX2) || defined(WITH_SSE2)
#include <immintrin.h>
#endif

#ifdef __clang__
#define MDFLOW_END_OF_TARGET _Pragma("clang attribute pop")
#if defined(MDFLOW_FOR_AVX512)
#pragma clang attribute push(__attribute__((target("avx2,fma,avx512f,avx512bw"))), apply_to = function)
#elif defined(MDFLOW_FOR_AVX2)
#pragma clang attribute push(__attribute__((target("avx2,fma"))), apply_to = function)
#endif
#else
#define MDFLOW_END_OF_TARGET
#if defined(MDFLOW_FOR_AVX512)
#pragma GCC target("avx2,fma,avx512f,avx512bw")
#elif defined(MDFLOW_FOR_AVX2)
#pragma GCC target("avx2,fma")
#endif
#endif

#define INLINED inline __attribute__((always_inline))

namespace mdflow {
namespace {

#ifdef WITH_AVX2
constexpr int REGISTER = 32;  // bytes, for whole numbers and the channels of the cost volume
#else
constexpr int REGISTER = 16;
#endif
#ifdef WIDE_LANES
constexpr int LANES = 16;  // floats, for the cells of a row
#else
constexpr int LANES = REGISTER / 4;
#endif
constexpr int FEW = REGISTER / 4;

typedef float Lanes __attribute__((vector_size(4 * LANES)));
typedef int Wholes __attribute__((vector_size(4 * LANES)));
typedef float Few __attribute__((vector_size(REGISTER)));
typedef int Ints __attribute__((vector_size(REGISTER)));
typedef uint8_t Bytes __attribute__((vector_size(REGISTER)));
typedef uint16_t Shorts __attribute__((vector_size(REGISTER)));
typedef uint32_t Words __attribute__((vector_size(REGISTER)));
typedef uint64_t Longs __attribute__((vector_size(REGISTER)));
typedef float Four __attribute__((vector_size(16)));
typedef int FourInts __attribute__((vector_size(16)));

template <class Register> INLINED Register read(const void *from)
{
    Register values;
    std::memcpy(&values, from, sizeof values);
    return values;
}
template <class Register> INLINED void write(void *to, Register values) { std::memcpy(to, &values, sizeof values); }

// Lanes of a and b in a row, by their numbers.
template <int... place, class Register> INLINED Register shuffled(Register a, Register b)
{
#ifdef __clang__
    return __builtin_shufflevector(a, b, place...);
#else
    return __builtin_shuffle(a, b, decltype(a < b){place...});
#endif
}

// larger, smaller: the second where the first is no number.     any: whether a comparison holds in some lane.
// average: rounded up.                                          distance: of each byte.
// pair_sums: of neighbouring lanes, twice as wide.              products: of signed 16-bit lanes, summed in pairs.
// nearest: of two such whole numbers the even one.              narrowed: both in a row; the values must fit.
// byte_sums: a register of which `total` is the sum of all distances.    totals: of four such, in 16 bits each.
#if defined(WITH_AVX2) || defined(WITH_SSE2)
#ifdef WITH_AVX2
#define X86(name) _mm256_##name
typedef __m256i Native;
#else
#define X86(name) _mm_##name
typedef __m128i Native;
#endif
INLINED Few larger(Few a, Few b) { return X86(max_ps)(a, b); }
INLINED Few smaller(Few a, Few b) { return X86(min_ps)(a, b); }
INLINED bool any(Ints holds) { return X86(movemask_ps)((Few)holds); }
INLINED Bytes average(Bytes a, Bytes b) { return (Bytes)X86(avg_epu8)((Native)a, (Native)b); }
INLINED Bytes distance(Bytes a, Bytes b)
{
    return (Bytes)(X86(subs_epu8)((Native)a, (Native)b) | X86(subs_epu8)((Native)b, (Native)a));
}
INLINED Words products(Shorts a, Shorts b) { return (Words)X86(madd_epi16)((Native)a, (Native)b); }
INLINED Words pair_sums(Shorts values) { return products(values, Shorts{} + 1); }
INLINED Ints nearest(Few values) { return (Ints)X86(cvtps_epi32)(values); }
INLINED Longs byte_sums(Bytes a, Bytes b) { return (Longs)X86(sad_epu8)((Native)a, (Native)b); }
#endif

#if defined(WITH_AVX2)
INLINED Shorts pair_sums(Bytes values) { return (Shorts)_mm256_maddubs_epi16((Native)values, _mm256_set1_epi8(1)); }
INLINED Shorts narrowed(Ints a, Ints b)
{
    return (Shorts)_mm256_permute4x64_epi64(_mm256_packs_epi32((Native)a, (Native)b), 0xd8);
}
INLINED Ints widened(const void *shorts) { return (Ints)_mm256_cvtepu16_epi32(read<__m128i>(shorts)); }
// The sum of its groups of four lanes.
INLINED Four folded(Few values) { return _mm256_castps256_ps128(values) + _mm256_extractf128_ps(values, 1); }
INLINED FourInts folded(Ints values)
{
    return (FourInts)_mm256_castsi256_si128((Native)values) + (FourInts)_mm256_extracti128_si256((Native)values, 1);
}
#else
INLINED Four folded(Few values) { return values; }
INLINED FourInts folded(Ints values) { return values; }
INLINED Ints widened(const void *shorts)
{
    return (Ints)shuffled<0, 8, 1, 9, 2, 10, 3, 11>((Shorts)Longs{read<uint64_t>(shorts), 0}, Shorts{});
}
#endif

#if defined(WITH_SSE2)
INLINED Shorts pair_sums(Bytes values) { return ((Shorts)values & 255) + ((Shorts)values >> 8); }
INLINED Shorts narrowed(Ints a, Ints b) { return (Shorts)_mm_packs_epi32((Native)a, (Native)b); }
#elif defined(WITH_NEON)
INLINED Few larger(Few a, Few b) { return a > b ? a : b; }
INLINED Few smaller(Few a, Few b) { return a < b ? a : b; }
INLINED bool any(Ints holds) { return vmaxvq_u32((uint32x4_t)holds); }
INLINED Bytes average(Bytes a, Bytes b) { return (Bytes)vrhaddq_u8((uint8x16_t)a, (uint8x16_t)b); }
INLINED Bytes distance(Bytes a, Bytes b) { return (Bytes)vabdq_u8((uint8x16_t)a, (uint8x16_t)b); }
INLINED Shorts pair_sums(Bytes values) { return (Shorts)vpaddlq_u8((uint8x16_t)values); }
INLINED Words pair_sums(Shorts values) { return (Words)vpaddlq_u16((uint16x8_t)values); }
INLINED Ints nearest(Few values) { return (Ints)vcvtnq_s32_f32((float32x4_t)values); }
INLINED Shorts narrowed(Ints a, Ints b) { return (Shorts)vuzp1q_s16((int16x8_t)a, (int16x8_t)b); }
#elif defined(WITH_WASM)
INLINED Few larger(Few a, Few b) { return (Few)wasm_f32x4_pmax((v128_t)b, (v128_t)a); }
INLINED Few smaller(Few a, Few b) { return (Few)wasm_f32x4_pmin((v128_t)b, (v128_t)a); }
INLINED bool any(Ints holds) { return wasm_v128_any_true((v128_t)holds); }
INLINED Bytes average(Bytes a, Bytes b) { return (Bytes)wasm_u8x16_avgr((v128_t)a, (v128_t)b); }
INLINED Bytes distance(Bytes a, Bytes b)
{
    return (Bytes)(wasm_u8x16_sub_sat((v128_t)a, (v128_t)b) | wasm_u8x16_sub_sat((v128_t)b, (v128_t)a));
}
INLINED Shorts pair_sums(Bytes values) { return (Shorts)wasm_u16x8_extadd_pairwise_u8x16((v128_t)values); }
INLINED Words pair_sums(Shorts values) { return (Words)wasm_u32x4_extadd_pairwise_u16x8((v128_t)values); }
INLINED Words products(Shorts a, Shorts b) { return (Words)wasm_i32x4_dot_i16x8((v128_t)a, (v128_t)b); }
INLINED Shorts narrowed(Ints a, Ints b) { return (Shorts)wasm_i16x8_narrow_i32x4((v128_t)a, (v128_t)b); }
#elif !defined(WITH_AVX2)
INLINED Few larger(Few a, Few b) { return a > b ? a : b; }
INLINED Few smaller(Few a, Few b) { return a < b ? a : b; }
INLINED bool any(Ints holds) { return holds[0] | holds[1] | holds[2] | holds[3]; }
INLINED Bytes average(Bytes a, Bytes b) { return (a | b) - ((a ^ b) >> 1); }
INLINED Bytes distance(Bytes a, Bytes b) { return a > b ? a - b : b - a; }
INLINED Shorts pair_sums(Bytes values) { return ((Shorts)values & 255) + ((Shorts)values >> 8); }
INLINED Words pair_sums(Shorts values) { return ((Words)values & 0xffff) + ((Words)values >> 16); }
INLINED Words products(Shorts a, Shorts b)
{
    const Ints low = ((Ints)((Words)a << 16) >> 16) * ((Ints)((Words)b << 16) >> 16);
    return (Words)low + (Words)(((Ints)a >> 16) * ((Ints)b >> 16));
}
INLINED Shorts narrowed(Ints a, Ints b) { return shuffled<0, 2, 4, 6, 8, 10, 12, 14>((Shorts)a, (Shorts)b); }
#endif

#if defined(WITH_AVX2) || defined(WITH_SSE2)
INLINED int total(Longs sums)
{
    const FourInts four = folded((Ints)sums);
    return (four + shuffled<2, 3, 0, 1>(four, four))[0];
}
INLINED uint64_t totals(Longs a, Longs b, Longs c, Longs d)
{
    const Longs all = (a | b << 16) | (c << 32 | d << 48);
    uint64_t sum = 0;
    for (int i = 0; i < REGISTER / 8; i++) sum += all[i];
    return sum;
}
#else
INLINED Shorts byte_sums(Bytes a, Bytes b) { return pair_sums(distance(a, b)); }
INLINED int total(Shorts sums)
{
    Words four = pair_sums(sums);
    four += shuffled<2, 3, 0, 1>(four, four);
    return four[0] + four[1];
}
INLINED uint64_t totals(Shorts a, Shorts b, Shorts c, Shorts d)
{
    return total(a) | uint64_t(total(b)) << 16 | uint64_t(total(c)) << 32 | uint64_t(total(d)) << 48;
}
#endif

#if !defined(WITH_AVX2) && !defined(WITH_SSE2) && !defined(WITH_NEON)
// Below 2 to the 22nd: a sum with 1.5 times 2 to the 23rd is whole, and ends in the number's bits.
INLINED Ints nearest(Few values) { return (Ints)((Words)(values + 0x1.8p23f) - 0x4b400000); }
#endif

// A sum of `products`.
#ifdef WITH_NEON
struct Products {
    int32x4_t low, high;
    INLINED void add(Shorts a, Shorts b)
    {
        low = vmlal_s16(low, vget_low_s16((int16x8_t)a), vget_low_s16((int16x8_t)b));
        high = vmlal_high_s16(high, (int16x8_t)a, (int16x8_t)b);
    }
    INLINED Ints sum() const { return (Ints)vpaddq_s32(low, high); }
};
INLINED Words products(Shorts a, Shorts b)
{
    Products one = {};
    one.add(a, b);
    return (Words)one.sum();
}
#else
struct Products {
    Words sums;
    INLINED void add(Shorts a, Shorts b) { sums += products(a, b); }
    INLINED Ints sum() const { return (Ints)sums; }
};
#endif

// The eight bytes at each place, as two registers of four.
template <class Pixel> INLINED void fetch(const Pixel *image, Wholes places, Wholes *halves)
{
    for (int first = 0; first < LANES; first += FEW) {
        const auto at = [&](int lane) { return read<double>(image + uint32_t(places[first + lane])); };
#ifdef WITH_AVX2  // no number crosses the middle of a register, which is slow
        const auto four = [&](int lane) {
            const __m256d low = _mm256_blend_pd(_mm256_set1_pd(at(lane)), _mm256_set1_pd(at(lane + 1)), 10);
            const __m256d high = _mm256_blend_pd(_mm256_set1_pd(at(lane + 4)), _mm256_set1_pd(at(lane + 5)), 10);
            return (Few)_mm256_blend_pd(low, high, 12);
        };
        const Few a = four(0), b = four(2), low = _mm256_shuffle_ps(a, b, 0x88), high = _mm256_shuffle_ps(a, b, 0xdd);
#else
        typedef double Two __attribute__((vector_size(16)));
        const Few a = (Few)Two{at(0), at(1)}, b = (Few)Two{at(2), at(3)};
        const Few low = shuffled<0, 2, 4, 6>(a, b), high = shuffled<1, 3, 5, 7>(a, b);
#endif
        write((int *)halves + first, low), write((int *)(halves + 1) + first, high);
    }
}

// In one register. By way of memory it would have to wait until all parts are written.
INLINED Wholes joined(const FourInts *parts)
{
#if defined(WITH_AVX2) && !defined(WIDE_LANES)
    return (Wholes)_mm256_set_m128i((__m128i)parts[1], (__m128i)parts[0]);
#else
    return read<Wholes>(parts);
#endif
}

// Every other lane of two registers in a row, from lane `odd` on.
template <int odd> INLINED Few every_other(Few a, Few b)
{
#ifdef WITH_AVX2
    return (Few)_mm256_permute4x64_pd((__m256d)_mm256_shuffle_ps(a, b, odd ? 0xdd : 0x88), 0xd8);
#else
    return shuffled<odd, 2 + odd, 4 + odd, 6 + odd>(a, b);
#endif
}

// Pixels of three bytes, each with one more that is not to be read. This reads 4 * FEW bytes.
INLINED Words spread(const uint8_t *bytes)
{
#ifdef WITH_AVX2
    const Bytes both = (Bytes)_mm256_set_m128i(read<__m128i>(bytes + 12), read<__m128i>(bytes));
    return (Words)_mm256_shuffle_epi8(
        (Native)both, _mm256_setr_epi32(0x020100, 0x050403, 0x080706, 0x0b0a09, 0x020100, 0x050403, 0x080706, 0x0b0a09));
#else
    return Words{read<uint32_t>(bytes), read<uint32_t>(bytes + 3), read<uint32_t>(bytes + 6), read<uint32_t>(bytes + 9)};
#endif
}

#ifdef WIDE_LANES
template <int odd> INLINED Lanes every_other(Lanes a, Lanes b)
{
    return shuffled<odd, 2 + odd, 4 + odd, 6 + odd, 8 + odd, 10 + odd, 12 + odd, 14 + odd, 16 + odd, 18 + odd, 20 + odd,
                    22 + odd, 24 + odd, 26 + odd, 28 + odd, 30 + odd>(a, b);
}
INLINED Lanes larger(Lanes a, Lanes b) { return a > b ? a : b; }
INLINED Lanes smaller(Lanes a, Lanes b) { return a < b ? a : b; }
INLINED bool any(Wholes holds) { return any(read<Ints>(&holds) | read<Ints>((const char *)&holds + REGISTER)); }
#endif

// The registers of the convolutions, which with AVX-512 are twice as wide as those of other work on whole numbers.
#if !defined(MDFLOW_SCALAR) && (defined(MDFLOW_FOR_AVX512) || defined(__AVX512BW__))
typedef Lanes Channels;
typedef Wholes ChannelInts;
typedef uint16_t ChannelShorts __attribute__((vector_size(64)));
// These take a full mask, since GCC 12 warns of the forms without one.
INLINED Wholes nearest(Lanes values) { return (Wholes)_mm512_maskz_cvtps_epi32(0xffff, values); }
INLINED ChannelShorts narrowed(Wholes a, Wholes b)
{
    return (ChannelShorts)_mm512_maskz_permutexvar_epi64(0xff, __m512i{0, 2, 4, 6, 1, 3, 5, 7},
                                                         _mm512_packs_epi32((__m512i)a, (__m512i)b));
}
struct ChannelProducts {
    uint32_t __attribute__((vector_size(64))) sums;
    INLINED void add(ChannelShorts a, ChannelShorts b) { sums += (decltype(sums))_mm512_madd_epi16((__m512i)a, (__m512i)b); }
    INLINED Wholes sum() const { return (Wholes)sums; }
};
#else
typedef Few Channels;
typedef Ints ChannelInts;
typedef Shorts ChannelShorts;
typedef Products ChannelProducts;
#endif
constexpr int ABREAST = sizeof(Channels) / sizeof(float);

}  // namespace
}  // namespace mdflow
