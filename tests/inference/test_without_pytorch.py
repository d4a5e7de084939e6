"""With arrays, a preset, a result of `distill` and a .mdflow file run in the core alone."""

import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
import torch

from mdflow import InputError, Predictor, read_image
from mdflow.inference.core.file import CoreFile
from mdflow.inference.core.plan import Plan, packed, unpacked
from mdflow.inference.predictor import image_tensor
from mdflow.inference.presets import PRESETS
from mdflow.kernels import building
from mdflow.kernels.core_library import has_core
from mdflow.networks.checkpoint import save_network
from mdflow.stored.trained_for import TrainedFor
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
ROOT = Path(__file__).parents[2]
RECORDED = ROOT / "core" / "tests" / "recorded"
PAIR = [read_image(RECORDED / name) for name in ("1.ppm", "2.ppm")]
SCRIPT = """
import inspect, sys
import mdflow
frames = [mdflow.read_image(f"core/tests/recorded/{number}.ppm") for number in (1, 2, 1)]
for checkpoint in None, *sys.argv[1:]:
    predict = mdflow.Predictor(checkpoint=checkpoint)
    assert predict(*frames[:2]).any() and predict.both(*frames[:2]).confidence2.any()
    assert all(pair.confidence.any() and not pair.is_cut for pair in predict.video(frames))
    assert predict.describe().endswith("in the C library")
mdflow.DenseFlow().calc(*frames[:2]), mdflow.interpolate(*frames[:2]), mdflow.track(frames, [(9, 9)])
inspect.signature(mdflow.Predictor)
print(*sys.modules)
"""


def result(file, trained_for=None, half=False, **options):
    """A FastFlowNet in a file, each step of whose head differs from the shipped ones."""
    network = load("fastflownet", "older", **{"shrink": 2, "fine_iterations": 0, "head": True} | options)
    for step in network.refinement.steps:
        step.last.weight *= 0.9
        step.beyond -= 0.2
    network._trained_for = trained_for
    save_network(file, network, half)
    return file


def test_no_pytorch_is_imported(tmp_path):
    files = result(tmp_path / "a.safetensors"), result(tmp_path / "b.safetensors", TrainedFor("fast", False))
    command = [sys.executable, "-c", SCRIPT, *files, RECORDED / "fastflownet.mdflow"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True)
    assert not {"torch", "pydantic", "teachers"} & set(done.stdout.split())


@pytest.mark.parametrize(
    ("stored", "given"),
    [
        *(({}, {"speed": speed}) for speed in PRESETS),
        ({"trained_for": TrainedFor("best", fusion=False)}, {}),
        ({"trained_for": TrainedFor("fast"), "preprocessing": "bgr"}, {"camera_step": False}),
        ({"half": True, "shrink": 1}, {}),
        ({"shrink": 1, "fine_iterations": 1, "coarse_passes": 1}, {"camera_step": False}),
        ({"shrink": 4, "border": "replicate", "preprocessing": "each"}, {}),
    ],
    ids=str,
)
def test_a_result_has_the_flow_that_it_has_as_a_module(stored, given, tmp_path):
    predict = Predictor(checkpoint=(file := result(tmp_path / "teacher.safetensors", **stored)), **given)
    flow, said = predict(*PAIR), predict.describe()
    assert isinstance(predict._engine, CoreFile)
    assert np.array_equal(flow, Predictor(load("fastflownet", file), **given)(*PAIR))
    file.unlink()  # the module is opened later, and is still the one that ran
    assert predict.network.head and not isinstance(predict._engine, CoreFile)
    assert np.array_equal(flow, predict(*PAIR)) and predict.describe() == said


def test_tensors_and_changed_weights_are_followed(tmp_path):
    predict = Predictor(checkpoint=result(tmp_path / "teacher.safetensors"))
    flow = predict(*PAIR)
    with torch.inference_mode():
        assert np.abs(predict(*map(image_tensor, PAIR))[0].permute(1, 2, 0).numpy() - flow).mean() < 0.01
    predict.network.refinement.steps[3].mean += 3
    assert not np.array_equal(predict(*PAIR), flow)


def test_a_damaged_result_is_refused(tmp_path):
    content = bytearray((file := result(tmp_path / "teacher.safetensors")).read_bytes())
    content[-8] ^= 1
    file.write_bytes(content)
    with pytest.raises(InputError, match="damaged"):
        Predictor(checkpoint=file)


@pytest.mark.parametrize("file", [building.PRESETS, RECORDED / "fastflownet.mdflow"], ids=lambda file: file.stem)
def test_a_file_is_read_as_it_was_written(file):
    plans = unpacked(content := file.read_bytes())
    assert bool(packed({name: Plan(steps.copy, [], None) for name, steps in plans.items()}) == content)
