# `make demo` and `make test` are all a fresh machine needs: the Python of .python-version, and a package index.
PYTHON_VERSION := $(shell cat .python-version)
PYTHON ?= python$(PYTHON_VERSION)
VENV ?= .venv
BIN = $(VENV)/bin
READY = $(VENV)/.ready
CPP = $(shell find mdflow/kernels scripts/make_weights core/include core/src core/tests tests examples/c examples/camera -name '*.[ch]' -o -name '*.cpp')
# With worksteal each process takes a long row of tests, so that few fixtures are made twice, and none ends early.
# Many tests start Python anew; where it may write no bytecode, each would compile the project again.
# A test's second thread must not spin on the other process's core (mdflow/system/threads.py).
RUN_TESTS = $(BIN)/python -m compileall -q mdflow teachers benchmarks && OMP_NUM_THREADS=1 GOMP_SPINCOUNT=1000 \
  $(BIN)/python -m pytest --dist worksteal $(TEST_FLAGS)

.PHONY: help demo headline three-stages rain test test-all test-fast other-blas coverage lint types format settings sanitize package machines oldest browser hooks clean

help:  ## Show this list
	@grep -E '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 12

demo: $(READY)  ## Train from random weights on the sample camera for six minutes, and measure the true error
	$(BIN)/python scripts/pretrain_unsup.py --data data/room.mp4 --minutes 2.25 -o runs/demo/first --overwrite
	$(BIN)/python scripts/distill.py --teacher fastflownet --student raft --init runs/demo/first/network.safetensors \
	  --data data/room.mp4 --minutes 3.75 --judge data/room_test -o runs/demo/second --overwrite
	$(BIN)/python scripts/eval_sintel_kitti.py --data data/room_test --network zero \
	  --network fastflownet=runs/demo/first/network.safetensors \
	  --network fastflownet=runs/demo/second/teacher.safetensors --network dis \
	  --brief "zero flow" "after pretrain" "after distill" DIS --picture runs/demo/errors.png --overwrite

HEADLINE = OMP_NUM_THREADS=1 $(BIN)/mdflow distill --minutes 5 --overwrite
headline: $(READY)  ## Train `fast` for five minutes each on the sample camera and the sample dashcam, and measure the README's table
	$(HEADLINE) --speed fast --data data/room.mp4 -o runs/headline/room
	$(HEADLINE) --speed fast --data data/drive.mp4 -o runs/headline/drive
	OMP_NUM_THREADS=1 $(BIN)/python -m benchmarks.head runs/headline/room=data/room_test \
	  runs/headline/drive=data/drive_test $(FLAGS)

# A stopped run goes on. Sets of one name are pooled, as in PAIRS="Sintel=clean Sintel=final KITTI=kitti2015".
three-stages: $(READY)  ## Run MDFlow's three stages and their baselines on VIDEO=FOLDER for hours, and measure them on PAIRS="NAME=SET ..."
	$(if $(and $(VIDEO),$(PAIRS)),,$(error Give VIDEO=FOLDER, with video to learn from, and PAIRS="NAME=SET ...", with ground truth))
	OMP_NUM_THREADS=1 $(BIN)/python -m benchmarks.three_stages "$(VIDEO)" --on $(PAIRS) -o runs/three_stages $(FLAGS)

WEATHER ?= light_rain
rain: $(READY)  ## Train for five minutes on the sample camera in WEATHER=light_rain, heavy_rain or night, and measure the result
	$(BIN)/python scripts/sample_camera/rain.py runs/rain/$(WEATHER) --weather $(WEATHER)
	$(HEADLINE) --data runs/rain/$(WEATHER)/clips -o runs/rain/run
	OMP_NUM_THREADS=1 $(BIN)/python -m benchmarks.head runs/rain/run=runs/rain/$(WEATHER)/test $(FLAGS)

test: $(READY)  ## Run the tests that QUICK names in tests/conftest.py: some of every package, and the three scripts
	$(RUN_TESTS) -n 2 -m quick --durations=10

test-all: $(READY)  ## Run all tests
	$(RUN_TESTS) -n 2 --durations=40

test-fast: $(READY)  ## Run the tests that are not marked as slow
	$(RUN_TESTS) -n 2 -m "not slow"

# Nehalem's kernels run on every x86-64, and round otherwise than those for AVX2 and AVX-512.
other-blas: $(READY)  ## Test with another BLAS kernel, and without AVX, that weights pack to the same bytes
	OPENBLAS_CORETYPE=Nehalem NPY_DISABLE_CPU_FEATURES="X86_V3 X86_V4 AVX512_ICL AVX512_SPR" OMP_NUM_THREADS=1 \
	  $(BIN)/python -m pytest tests/inference/test_portable_packing.py \
	  tests/inference/test_core.py::test_the_built_in_weights_are_those_of_the_plans \
	  tests/inference/test_core_network.py::test_the_recorded_file_is_written_byte_for_byte

coverage: $(READY)  ## Run all tests and print which lines they miss
	$(RUN_TESTS) -n 2 --cov --cov-report=term-missing:skip-covered

lint: $(READY)  ## Check style and format
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/clang-format --dry-run --Werror $(CPP)

types: $(READY)  ## Check types
	$(BIN)/mypy

format: $(READY)  ## Rewrite files in the project's format
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .
	$(BIN)/clang-format -i $(CPP)

settings: $(READY)  ## Write docs/settings.md and the pinned plans anew, after a change of a setting or recipe
	$(BIN)/python scripts/settings_page.py > docs/settings.md
	OMP_NUM_THREADS=1 PYTHONPATH=.:tests $(BIN)/python tests/distillation/test_pinned_plans.py

sanitize: $(READY)  ## Run the tests of the C++ kernels under the address and undefined behaviour sanitizers
	PATH="$(CURDIR)/$(BIN):$$PATH" bash scripts/sanitize.sh

package: $(READY)  ## Install from a wheel, an sdist and a git URL, run each command with the newest dependencies, and test mdflow_core on python3.15 too
	$(BIN)/python scripts/check_package.py

machines:  ## Build the core for x86-64, ARM64, Windows, WebAssembly and without SIMD, and test each, the examples, threads and the fuzzer
	bash scripts/install_cross_compilers.sh
	bash scripts/machines.sh

oldest:  ## Run the fast tests with the oldest versions that setup.cfg allows
	$(MAKE) test-fast VENV=.venv-oldest CONSTRAINTS=constraints-oldest.txt

browser: $(VENV)/.browser  ## Install what the tests of the page need; Chromium comes from the system's packages
	bash scripts/install_chromium.sh

hooks: $(READY)  ## Check each commit as `make lint types` does
	$(BIN)/pip install --quiet pre-commit
	$(BIN)/pre-commit install

clean:  ## Remove the environments and the results of demo, headline and rain
	rm -rf $(VENV) .venv-oldest .venv-parity build runs/demo runs/headline runs/rain

# Which build of torch the pinned version is, with CUDA or for the CPU alone, the package index decides. With CUDA it is
# gigabytes, so pip shows its progress. An environment whose Python does not suit, or has no pip, is made anew.
SUITS = -c 'import sys; sys.exit("%d.%d" % sys.version_info[:2] != "$(PYTHON_VERSION)")'
CONSTRAINTS ?= constraints.txt
# OpenVINO needs an older NumPy, so both lie in a folder of their own, where tests/openvino_apart.py finds them.
OPENVINO = 'openvino==2026.5.1; platform_machine == "x86_64"'
$(READY): .python-version setup.cfg pyproject.toml $(CONSTRAINTS)
	@if ! { $(BIN)/python $(SUITS) && $(BIN)/pip --version; } >/dev/null 2>&1; then \
	  $(PYTHON) $(SUITS) || { echo "mdflow needs Python $(PYTHON_VERSION), and $(PYTHON) is $$($(PYTHON) -V 2>/dev/null || echo missing)." \
	    "Install it, or give its path: make $(MAKECMDGOALS) PYTHON=PATH" >&2; exit 1; }; \
	  $(PYTHON) -m venv $(if $(wildcard $(VENV)/pyvenv.cfg),--clear) $(VENV); \
	fi
	$(BIN)/pip install --constraint $(CONSTRAINTS) --editable '.[test]'
	$(BIN)/pip install --upgrade --no-warn-conflicts --target $(VENV)/openvino $(OPENVINO)
	touch $@

$(VENV)/.browser: $(READY)
	$(BIN)/pip install --quiet --constraint $(CONSTRAINTS) --editable '.[demo,browser]'
	touch $@
