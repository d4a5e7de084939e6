#!/usr/bin/env bash
# The core under Clang's sanitizers, built in FOLDER.
#   core/tests/sanitized.sh threads FOLDER             two contexts on two threads under ThreadSanitizer
#   core/tests/sanitized.sh fuzz FOLDER [SECONDS]      libFuzzer on the reader of weights; FOLDER keeps corpus and findings
set -euo pipefail
mkdir -p "$2"
build=$(realpath "$2")
cd "$(dirname "$0")"

# SOURCE, its sanitizers, further options.
compile() {
    clang++ -std=c++17 -O1 -gline-tables-only -Wall -Wno-psabi -I../include -DMDFLOW_ONE_TARGET -DMDFLOW_NO_PRESETS \
        -fno-sanitize-recover=all -fsanitize="$2" "${@:3}" -c "$1" -o "$build/$(basename "$1").o"
}

# The sanitizers of Clang 14 crash where Linux scatters addresses as widely as it does since 6.5.
run() {
    if setarch -R true 2>/dev/null; then setarch -R "$@"; else "$@"; fi
}

rm -f "$build"/*.o
case $1 in
    threads)
        for source in ../src/*.cpp threads.cpp; do compile "$source" thread; done
        clang++ -fsanitize=thread "$build"/*.o -o "$build/threads"
        TSAN_OPTIONS=halt_on_error=1 run "$build/threads" ;;
    fuzz)
        for source in ../src/*.cpp fuzz.cpp; do
            case $source in
                # Its branches guide the search; to trace each comparison of the checksum would take most of the time.
                */model.cpp) compile "$source" address,undefined,fuzzer-no-link -fno-sanitize-coverage=trace-cmp ;;
                */baseline.cpp) compile "$source" address ;;  # the pipeline, which is slow to compile
                *) compile "$source" address,undefined ;;
            esac
        done
        clang++ -fsanitize=address,undefined,fuzzer "$build"/*.o -o "$build/fuzz"
        export MDFLOW_CORPUS=$build/corpus
        mkdir -p "$MDFLOW_CORPUS"
        run "$build/fuzz" -seed=1 -max_total_time="${3:-20}" -timeout=120 -entropic_scale_per_exec_time=1 \
            -artifact_prefix="$build/" "$MDFLOW_CORPUS" ;;
    *) echo "Unknown test '$1'; choose from threads, fuzz." >&2; exit 2 ;;
esac
