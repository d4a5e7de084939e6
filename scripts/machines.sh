#!/usr/bin/env bash
# Build the core for each machine and run its tests there, the recorded flows among them.
#   scripts/machines.sh [native] [scalar] [arm64] [windows] [wasm] [threads] [fuzz]
# By default all, $JOBS at a time, in $BUILD
set -euo pipefail
cd "$(dirname "$0")/.."
build=$(realpath -m "${BUILD:-build/machines}")
export NODE_PATH=${NODE_PATH:-/usr/share/nodejs} WINEPREFIX=$build/wine WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml="

# NAME, then CMake's options. $project: one that takes the core in.
tested() {
    cmake -S "${project:-core}" -B "$build/$1" -G Ninja "${@:2}"
    cmake --build "$build/$1" -j 1
    ctest --test-dir "$build/$1" --verbose --no-tests=error
}

# NAME, a folder of examples/, then CMake's options: it finds the library where that is installed.
example() {
    cmake --install "$build/$1" --prefix "$build/$1/installed"
    cmake -S "examples/$2" -B "$build/$1/$2" -G Ninja -DCMAKE_PREFIX_PATH="$build/$1/installed" "${@:3}"
    cmake --build "$build/$1/$2"
}

# NAME, CMake's name of the system, the processor, the compilers' names with % for gcc and g++, the emulator.
crossed() {
    local system=(-DCMAKE_SYSTEM_NAME="$2" -DCMAKE_SYSTEM_PROCESSOR="$3" -DCMAKE_C_COMPILER="${4/\%/gcc}")
    tested "$1" "${system[@]}" -DCMAKE_CXX_COMPILER="${4/\%/g++}" -DCMAKE_CROSSCOMPILING_EMULATOR="$5"
    example "$1" c "${system[@]}" -DCMAKE_EXE_LINKER_FLAGS=-static
    python3 core/tests/check_examples.py flow ${5//;/ } "$build/$1"/c/flow*
}

# The examples find the installed library by CMake and by pkg-config.
installed() {
    example native c
    python3 core/tests/check_examples.py flow "$build/native/c/flow"
    example native camera
    python3 core/tests/check_examples.py camera "$build/native/camera/camera"
    PKG_CONFIG_PATH=$(dirname "$(find "$build/native/installed" -name mdflow.pc)") pkg-config --cflags --libs mdflow |
        xargs cc -std=c99 -Wall -Werror -o "$build/native/by_pkg_config" examples/c/flow.c
    python3 core/tests/check_examples.py flow "$build/native/by_pkg_config"
}

machine() {
    case $1 in
        native)
            tested native
            installed
            if [ "$(uname -m)" = x86_64 ]; then  # a processor of 2003 ends a program at any later instruction
                (cd core/tests && MDFLOW_EXPECT=sse2 qemu-x86_64 -cpu Opteron_G1 "$build/native/tests/test_flows")
            fi ;;
        scalar) MDFLOW_EXPECT=scalar project=core/tests/enclosing tested scalar -DMDFLOW_SCALAR=ON ;;
        arm64) MDFLOW_EXPECT=neon crossed arm64 Linux aarch64 aarch64-linux-gnu-% "qemu-aarch64;-L;/usr/aarch64-linux-gnu" ;;
        windows) crossed windows Windows AMD64 x86_64-w64-mingw32-%-posix wine ;;
        wasm)
            MDFLOW_EXPECT=simd128 tested wasm -DCMAKE_CROSSCOMPILING_EMULATOR=node \
                -DCMAKE_TOOLCHAIN_FILE="$(em-config EMSCRIPTEN_ROOT)/cmake/Modules/Platform/Emscripten.cmake" ;;
        threads | fuzz) bash core/tests/sanitized.sh "$1" "$build/$1" ;;
        *) echo "Unknown machine '$1'; choose from native, scalar, arm64, windows, wasm, threads, fuzz." >&2; exit 2 ;;
    esac
}

if [ $# = 1 ]; then
    mkdir -p "$build"
    log=$(mktemp)
    exec 3>&1 >"$log" 2>&1
    trap 'if [ $? = 0 ]; then grep -oE "[a-z].* px from.*|^two contexts.*|^Done .* runs.*" "$log" | sed "s/^/$1: /"; else cat "$log"; fi >&3; rm "$log"' EXIT
    machine "$1"
else
    [ $# -gt 0 ] || set -- windows native wasm arm64 scalar threads fuzz
    printf '%s\n' "$@" | xargs -P "${JOBS:-2}" -n 1 bash scripts/machines.sh
    echo "$# passed, 0 failed"
fi
