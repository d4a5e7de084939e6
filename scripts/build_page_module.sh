#!/usr/bin/env bash
# Compile the core for the page of `mdflow demo --static`, without weights. Users have no Emscripten, so the result is
# committed: run this after a change in core/src. tests/demo_page/test_static_presets.py holds it to the native flow,
# and to the checksum of the sources at the end of mdflow.js.
set -euo pipefail
cd "$(dirname "$0")/.."
build=${BUILD:-build/machines}/page
export NODE_PATH=${NODE_PATH:-/usr/share/nodejs}
emcmake cmake -S core -B "$build" -G Ninja -DMDFLOW_TESTS=OFF
cmake --build "$build" --target mdflow_page -j "${JOBS:-2}"
install -m 644 "$build"/page/mdflow.{js,wasm} mdflow/demo_page/presets/
sources=$(find core/include core/src -name '*.h' -o -name '*.cpp' | LC_ALL=C sort | xargs cat | sha256sum)
echo "// Sources: ${sources%% *}" >>mdflow/demo_page/presets/mdflow.js
