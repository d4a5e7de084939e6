#!/usr/bin/env bash
# Build the core for each machine and run its tests there, the recorded flows among them.
#   scripts/machines.sh [native] [scalar] [arm64] [windows] [wasm]      by default all, $JOBS at a time, in $BUILD
set -euo pipefail
cd "$(dirname "$0")/.."
build=$(realpath -m "${BUILD:-build/machines}")
export NODE_PATH=${NODE_PATH:-/usr/share/nodejs} WINEPREFIX=$build/wine WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml="

# NAME, then CMake's options.
tested() {
    cmake -S core -B "$build/$1" -G Ninja "${@:2}"
    cmake --build "$build/$1" -j 1
    ctest --test-dir "$build/$1" --verbose --no-tests=error
}

# NAME, CMake's name of the system, the processor, the compilers' names with % for gcc and g++, the emulator.
crossed() {
    tested "$1" -DCMAKE_SYSTEM_NAME="$2" -DCMAKE_SYSTEM_PROCESSOR="$3" -DCMAKE_C_COMPILER="${4/\%/gcc}" \
        -DCMAKE_CXX_COMPILER="${4/\%/g++}" -DCMAKE_CROSSCOMPILING_EMULATOR="$5"
}

# A program in C finds the installed library by CMake and by pkg-config.
installed() {
    local prefix=$build/installed
    cmake --install "$build/native" --prefix "$prefix"
    cmake -S core/tests/installed -B "$build/user" -G Ninja -DCMAKE_PREFIX_PATH="$prefix"
    cmake --build "$build/user"
    "$build/user/user"
    PKG_CONFIG_PATH=$(dirname "$(find "$prefix" -name mdflow.pc)") pkg-config --cflags --libs mdflow |
        xargs cc -std=c99 -Wall -Werror -o "$build/user/by_pkg_config" core/tests/installed/user.c
    "$build/user/by_pkg_config"
}

machine() {
    case $1 in
        native)
            tested native
            installed
            if [ "$(uname -m)" = x86_64 ]; then  # a processor of 2003 ends a program at any later instruction
                (cd core/tests && MDFLOW_EXPECT=sse2 qemu-x86_64 -cpu Opteron_G1 "$build/native/tests/test_flows")
            fi ;;
        scalar) MDFLOW_EXPECT=scalar tested scalar -DMDFLOW_SCALAR=ON ;;
        arm64) MDFLOW_EXPECT=neon crossed arm64 Linux aarch64 aarch64-linux-gnu-% "qemu-aarch64;-L;/usr/aarch64-linux-gnu" ;;
        windows) crossed windows Windows AMD64 x86_64-w64-mingw32-%-posix wine ;;
        wasm)
            MDFLOW_EXPECT=simd128 tested wasm -DCMAKE_CROSSCOMPILING_EMULATOR="node;--no-experimental-fetch" \
                -DCMAKE_TOOLCHAIN_FILE="$(em-config EMSCRIPTEN_ROOT)/cmake/Modules/Platform/Emscripten.cmake" ;;
        *) echo "Unknown machine '$1'; choose from native, scalar, arm64, windows, wasm." >&2; exit 2 ;;
    esac
}

if [ $# = 1 ]; then
    mkdir -p "$build"
    log=$(mktemp)
    exec 3>&1 >"$log" 2>&1
    trap 'if [ $? = 0 ]; then grep -o "[a-z].* px from.*" "$log" | sed "s/^/$1: /"; else cat "$log"; fi >&3; rm "$log"' EXIT
    machine "$1"
else
    [ $# -gt 0 ] || set -- windows native wasm arm64 scalar
    printf '%s\n' "$@" | xargs -P "${JOBS:-2}" -n 1 bash scripts/machines.sh
    echo "$# passed, 0 failed"
fi
