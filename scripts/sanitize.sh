#!/usr/bin/env bash
# The tests of the C++ kernels and the core, compiled so that each read or write beyond a map, and each undefined result, ends them.
set -euo pipefail
compiler=${CXX:-g++}
checks="-fsanitize=address,undefined -fno-sanitize-recover=undefined"
# The compiler's last word on optimisation counts: with -O1 it takes a third of the time.
# The compiler itself runs without the sanitizers, which would slow it down.
export CXX="env -u LD_PRELOAD sh -c '$compiler \"\$@\" -O1 -g1 $checks' $compiler"
# Python was not built for them, so they are loaded before it, and what it never frees is no leak of the kernels.
export LD_PRELOAD="$($compiler -print-file-name=libasan.so) $($compiler -print-file-name=libubsan.so)"
export ASAN_OPTIONS=detect_leaks=0 UBSAN_OPTIONS=print_stacktrace=1 OMP_NUM_THREADS=1 GOMP_SPINCOUNT=1000
exec python -m pytest tests/kernels tests/inference/test_core{,_network}.py -p no:cacheprovider -k "not triton" \
    -n "${JOBS:-2}" --dist worksteal --durations=5 "$@"
