#!/usr/bin/env bash
# Compares our flow with torchvision's and ptlflow's, and runs the cost volume by spatial-correlation-sampler.
# They get an environment of their own, about 6 GB: ptlflow needs older packages than constraints.txt has, and
# torchvision the very build of PyTorch that it was made for.
set -euo pipefail
cd "$(dirname "$0")/.."
unset PYTHONDONTWRITEBYTECODE  # pip compiles nothing here, and PyTorch is imported several times
export OMP_NUM_THREADS=1
venv="${PARITY_VENV:-.venv-parity}"
[ -x "$venv/bin/pip" ] || "${PYTHON:-python$(<.python-version)}" -m venv "$venv"
# ptlflow 0.4.2 declares Python 3.13 as its last, but is pure Python.
"$venv/bin/pip" install --quiet --no-compile --ignore-requires-python torch==2.16.0 torchvision==0.29.2 ptlflow==0.4.2 \
  pytest wheel --editable '.[torchvision,ptlflow]'
if ! "$venv/bin/python" -c 'import spatial_correlation_sampler' 2>/dev/null; then
  source="$(mktemp -d)"
  trap 'rm -rf "$source"' EXIT
  # Its setup.py asks where CUDA is, even to tell its version.
  CUDA_HOME="$source" "$venv/bin/pip" download --quiet --no-deps --no-build-isolation --no-binary :all: \
    --dest "$source" spatial-correlation-sampler==0.5.0
  tar -xf "$source"/*.tar.gz -C "$source" --strip-components 1
  # For the processor alone, in the C++ standard that PyTorch chooses, and unoptimised, which builds sooner.
  sed -i "s/^CPU_ONLY = False/CPU_ONLY = True/; s/'-std=c++17'/'-O0', '-g0'/" "$source/setup.py"
  sed -i '/CUDAGuard\.h/d' "$source/Correlation_Module/correlation_sampler.cpp"
  "$venv/bin/pip" install --quiet --no-deps --no-build-isolation "$source"
fi
# Imported first, since the tests skip where that fails.
"$venv/bin/python" -c 'import sys, ptlflow, pytest, spatial_correlation_sampler, torchvision; sys.exit(pytest.main())' \
  tests/teachers/test_published.py tests/ops/test_sampler.py "$@"
