#!/usr/bin/env bash
# What scripts/machines.sh needs, from Debian 12's packages.
set -euo pipefail
tools=(cmake ninja pkg-config aarch64-linux-gnu-g++ qemu-aarch64 x86_64-w64-mingw32-g++-posix wine emcc node clang++)
packages=(cmake ninja-build pkg-config g++-aarch64-linux-gnu qemu-user g++-mingw-w64-x86-64-posix wine wine64 emscripten nodejs)
packages+=(clang libclang-rt-dev libopencv-dev)  # the sanitizers, and the example with a camera
missing=0
for tool in "${tools[@]}"; do command -v "$tool" >/dev/null || missing=1; done
pkg-config --exists opencv4 2>/dev/null || missing=1
compgen -G '/usr/lib/llvm-*/lib/clang/*/lib/linux/libclang_rt.fuzzer*' >/dev/null || missing=1
[ "$missing" = 0 ] || bash "$(dirname "$0")/install_packages.sh" "${packages[@]}"
