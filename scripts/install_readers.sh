#!/usr/bin/env bash
# The programs that open mdflow's files in the tests. Where they cannot be installed those tests are skipped.
set -euo pipefail
packages=(ffmpeg openexr libij-java default-jdk-headless nginx-light)
if command -v apt-get >/dev/null; then
    if dpkg -s "${packages[@]}" >/dev/null 2>&1; then exit 0; fi
    as_root=(env DEBIAN_FRONTEND=noninteractive)
    if [ "$(id -u)" != 0 ] && [ -n "${GITHUB_ACTIONS:-}" ]; then as_root=(sudo --non-interactive "${as_root[@]}"); fi
    "${as_root[@]}" apt-get update -qq &&
        "${as_root[@]}" apt-get install -qq -y --no-install-recommends "${packages[@]}" >/dev/null && exit 0
fi
echo "Could not install ${packages[*]}: the tests that need them will be skipped." >&2
