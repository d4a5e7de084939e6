"""What needs Triton, without a GPU: its interpreter runs the kernels' tests, its compiler compiles the kernels."""

import os
import subprocess
import sys
from collections import defaultdict
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
import torch

from mdflow.kernels import triton_check
from mdflow.ops.correlation import usual_backend

KERNELS = {
    "triton_correlation": {"cost_tile", "gradient_tile"},
    "triton_census": {"distance_tile", "gradient_tile"},
}
# Each kernel of a file, for a Hopper GPU: strides of channels-last maps, FastFlowNet's displacements.
COMPILE = """
from triton.backends.compiler import GPUTarget
from triton.compiler import ASTSource, compile
import mdflow.kernels.{file} as kernels

STRIDES = ("i32", "constexpr", "i32", "i32")
known = dict(CHANNELS=32, BLOCK=32, TILE_HEIGHT=8, TILE_WIDTH=8, COUNT=53, SHIFTED=True)
known |= dict(RADIUS=1, SOFTNESS=0.81, TOLERANCE=0.1)
for name in ("cost_tile", "distance_tile", "gradient_tile"):
    kernel = getattr(kernels, name, None)
    if kernel is None:
        continue
    signature, constants = dict(), dict()
    for place, argument in enumerate(kernel.arg_names):
        if argument in known:
            signature[argument], constants[place,] = "constexpr", known[argument]
        elif "strides" in argument:
            signature[argument], constants[place, 1] = STRIDES, 1
        elif argument == "displacements":
            signature[argument] = "*i32"
        else:
            signature[argument] = "i32" if argument in ("height", "width") else "*fp32"
    code = compile(ASTSource(kernel, signature, constants), target=GPUTarget("cuda", 90, 32)).asm
    assert code["cubin"]
    assert 0 < code["ttir"].count("tt.load") < known["COUNT"], "unrolled, which takes many seconds to compile"
    print(name)
"""
# Both operators and their gradients take Triton's own way from a launch to the driver, which says that it has an A100.
LAUNCH = """
import torch, triton
from triton.backends.compiler import GPUTarget
from mdflow.kernels.triton_census import census_distance
from mdflow.kernels.triton_correlation import correlate
from unittest.mock import Mock

driver = Mock(get_current_device=lambda: 0, get_current_target=lambda: GPUTarget("cuda", 80, 32))
triton.runtime.driver.set_active(driver)
triton.JITFunction.__getitem__ = lambda kernel, grid: lambda *a, **k: print(kernel.warmup(*a, grid=grid, **k).name)
gray = torch.zeros(1, 1, 4, 4, requires_grad=True)
(census_distance(gray, gray.detach(), 1) + correlate(gray, gray, [0], [0])).sum().backward()
"""
INTERPRETED = ("test_triton_correlation.py", "test_triton_census.py")


@pytest.mark.skipif(torch.cuda.is_available(), reason="a GPU runs these tests themselves")
def test_the_interpreter_runs_the_kernels():
    """In a process of its own: the variable counts when Triton and the kernels are imported."""
    pytest.importorskip("triton", reason="Triton is not installed")
    files = [str(Path(__file__).with_name(name)) for name in INTERPRETED]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *files],
        env=os.environ | {"TRITON_INTERPRET": "1"},
        cwd=Path(__file__).parents[2],
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stdout[-3000:]
    assert "skipped" not in done.stdout


@pytest.mark.parametrize("file", ["triton_correlation", "triton_census"])
def test_the_kernels_compile_for_a_gpu(file, tmp_path):
    """The interpreter takes what the compiler may refuse; its last step, ptxas, comes with Triton and needs no GPU."""
    pytest.importorskip("triton", reason="Triton is not installed")
    command = [sys.executable, "-c", COMPILE.format(file=file)]
    environment = os.environ | {"TRITON_CACHE_DIR": str(tmp_path), "TRITON_INTERPRET": "0"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-3000:]
    assert set(done.stdout.split()) == KERNELS[file]


def test_without_triton_it_is_not_the_usual_backend(monkeypatch):
    monkeypatch.setattr("mdflow.ops.correlation.HAS_TRITON", False)
    assert usual_backend(SimpleNamespace(device=torch.device("cuda"))) == "plain"


def test_no_launch_prints_a_notice(tmp_path):
    pytest.importorskip("triton", reason="Triton is not installed")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("TRITON_")}
    environment["TRITON_CACHE_DIR"] = str(tmp_path)
    done = subprocess.run([sys.executable, "-c", LAUNCH], env=environment, capture_output=True, text=True)
    assert (done.stderr, set(done.stdout.split())) == ("", set.union(*KERNELS.values()))


def test_a_gpu_that_is_too_old_for_triton_is_not_told_to_get_a_compiler(monkeypatch, recwarn):
    monkeypatch.setattr(triton_check, "known", {})
    monkeypatch.setattr(torch.cuda, "is_available", lambda: True)
    monkeypatch.setattr(torch.cuda, "get_device_capability", lambda device: (6, 1))
    monkeypatch.setattr(triton_check, "launch", None)
    assert not triton_check.triton_runs(torch.device("cuda")) and not recwarn


def test_a_gpu_takes_triton_where_it_is(monkeypatch):
    monkeypatch.setattr("mdflow.ops.correlation.HAS_TRITON", True)
    monkeypatch.setattr(triton_check, "known", {})
    monkeypatch.setattr(triton_check, "launch", lambda device: None)
    assert usual_backend(SimpleNamespace(device=torch.device("cuda"))) == "triton"
    assert usual_backend(torch.empty(1, 3, 8, 8)) == "banded"


def test_a_triton_that_cannot_launch_is_a_warning_once(monkeypatch, recwarn):
    def launch(device):
        raise RuntimeError("Failed to find C compiler.")

    monkeypatch.setattr("mdflow.ops.correlation.HAS_TRITON", True)
    monkeypatch.setattr(triton_check, "known", {})
    monkeypatch.setattr(triton_check, "launch", launch)
    features = SimpleNamespace(device=torch.device("cuda", 1))
    assert usual_backend(features) == usual_backend(features) == "plain"
    assert ["cuda:1" in str(one.message) and "Failed to find" in str(one.message) for one in recwarn] == [True]


def test_kernels_are_launched_on_the_device_of_their_tensors(monkeypatch):
    pytest.importorskip("triton", reason="Triton is not installed")
    from mdflow.kernels import triton_census, triton_correlation

    guards, launches = [], []

    @contextmanager
    def device_of(tensor):
        guards.append(tensor)
        yield
        guards.pop()

    kernel = defaultdict(lambda: lambda *_, **__: launches.append(len(guards)))
    monkeypatch.setattr(torch.cuda, "device_of", device_of)
    for module in (triton_census, triton_correlation):
        for name in KERNELS[module.__name__.rpartition(".")[2]]:
            monkeypatch.setattr(module, name, kernel)
    one = torch.zeros(1, 1, 4, 4, requires_grad=True)
    triton_check.launch(one.device)
    triton_census.census_distance(one, one, 1).sum().backward()
    triton_correlation.correlate(one, one, [0], [0]).sum().backward()
    assert launches == [1] * 7
