// For x86-64 processors with AVX512 (target.h).

#include "target.h"

#ifdef MDFLOW_DISPATCH
#define MDFLOW_FOR_AVX512
#include "pipeline/compute.h"

const mdflow::Target mdflow::AVX512 = {INSTRUCTIONS, compute};
MDFLOW_END_OF_TARGET
#endif
