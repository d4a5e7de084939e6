// For the instructions that the compiler may use everywhere (target.h).

#include "pipeline/compute.h"

const mdflow::Target mdflow::BASELINE = {INSTRUCTIONS, compute};
