// The pipeline is compiled once for each set of instructions that the processor may have: baseline.cpp, and on x86-64
// avx2.cpp and avx512.cpp. With MDFLOW_ONE_TARGET there is the first alone, for what the compiler was told.

#pragma once

#include "mdflow.h"
#include "model.h"

#if defined(__FAST_MATH__) || __FINITE_MATH_ONLY__
#error "mdflow marks unknown flow by NaN: put -fno-fast-math behind -ffast-math, -ffinite-math-only or -Ofast for its files"
#endif

#if defined(__x86_64__) && !defined(MDFLOW_SCALAR) && !defined(MDFLOW_ONE_TARGET) && !defined(__AVX2__)
#define MDFLOW_DISPATCH
#endif

namespace mdflow {

struct Request {
    const Model &model;
    const mdflow_image &image1, &image2;
    const mdflow_outputs &outputs;
    bool still_background;
    std::shared_ptr<void> &kept;  // what the last call has left for this one
};

struct Target {
    const char *name;
    void (*compute)(const Request &);  // by the leader of a team; throws std::bad_alloc
};

extern const Target BASELINE, AVX2, AVX512;

}  // namespace mdflow
