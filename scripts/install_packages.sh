#!/usr/bin/env bash
# Install the named packages of Debian or Ubuntu, unless they are all there.
set -euo pipefail
if ! command -v apt-get >/dev/null; then
    echo "This system has no apt-get; install these with its own package manager: $*" >&2
    exit 1
fi
[ "$(dpkg-query -W -f '${db:Status-Status}\n' "$@" 2>&1 | sort -u)" != installed ] || exit 0
apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3)
[ "$(id -u)" = 0 ] || apt=(sudo "${apt[@]}")
"${apt[@]}" update
"${apt[@]}" install -y --no-install-recommends "$@" >/dev/null
