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
  "$venv/bin/python" scripts/install_sampler.py --cpu --quiet
fi
# ptlflow needs an older TensorBoard, which must still start.
"$venv/bin/tensorboard" --version
# Imported first, since the tests skip where that fails.
"$venv/bin/python" -c 'import sys, ptlflow, pytest, spatial_correlation_sampler, torchvision; sys.exit(pytest.main())' \
  tests/teachers/test_published.py tests/ops/test_sampler.py "$@"
