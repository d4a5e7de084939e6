// One source for both devices: nvcc makes a CUDA kernel of `for_each`, and any other compiler a loop.
#pragma once
#include <cmath>
#include <cstdint>
#include <cstring>

#ifdef __CUDACC__
#include <cuda_fp16.h>
#define DEVICE __device__
constexpr int BLOCK = 128;

template <class Body> __global__ void run_body(long count, Body body)
{
    long index = long{blockIdx.x} * BLOCK + threadIdx.x;
    if (index < count) body(index);
}
template <class Body> void for_each(long count, void *stream, Body body)
{
    run_body<<<(count + BLOCK - 1) / BLOCK, BLOCK, 0, static_cast<cudaStream_t>(stream)>>>(count, body);
}
DEVICE inline void accumulate(float *sum, float value) { atomicAdd(sum, value); }
DEVICE inline float from_half(uint16_t bits) { return __half2float(__ushort_as_half(bits)); }
DEVICE inline int lowest_bit(uint64_t bits) { return __ffsll(bits) - 1; }
#else
#define DEVICE
struct float4 {
    float x, y, z, w;
};

template <class Body> void for_each(long count, void *, Body body)
{
    for (long index = 0; index < count; index++) body(index);
}
inline void accumulate(float *sum, float value) { *sum += value; }
inline int lowest_bit(uint64_t bits) { return __builtin_ctzll(bits); }
inline float from_half(uint16_t bits)
{
    _Float16 value;
    std::memcpy(&value, &bits, sizeof value);
    return value;
}
#endif

DEVICE inline float clamp(float value, float least, float most) { return fminf(fmaxf(value, least), most); }
