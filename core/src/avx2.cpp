// For x86-64 processors with AVX2 (target.h).

#include "target.h"

#ifdef MDFLOW_DISPATCH
#define MDFLOW_FOR_AVX2
#include "pipeline/compute.h"

const mdflow::Target mdflow::AVX2 = {INSTRUCTIONS, compute};
MDFLOW_END_OF_TARGET
#endif
