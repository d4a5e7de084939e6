"""The default is a FastFlowNet with its head, as a result of `distill` is, and each preset takes either."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

from mdflow import InputError, Predictor, open_dataset, read_flow, read_image, write_image
from mdflow.commands import main
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import model_plan, shipped
from mdflow.inference.predictor import image_tensor
from mdflow.inference.presets import PRESETS
from mdflow.inference.resolve import resolve
from mdflow.inference.setup import Device
from mdflow.kernels.core_library import has_core, open_context
from mdflow.networks.checkpoint import save_network
from mdflow.stored.shipped import PRESET_NETWORK
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
ROOT = Path(__file__).parents[2]
FLIGHT = ROOT.parent / "shared/data/cameras/tartanair/test"
PAIR = [read_image(ROOT / "core" / "tests" / "recorded" / name) for name in ("1.ppm", "2.ppm")]
speeds = pytest.mark.parametrize("speed", PRESETS)


def apart(one, other):
    return np.linalg.norm(one - other, axis=2).mean()


@speeds
def test_the_default_given_as_a_checkpoint_is_the_preset(speed):
    predict = Predictor(speed=speed, checkpoint=PRESET_NETWORK)
    assert predict.describe().endswith("in the C library")
    assert np.array_equal(predict(*PAIR), Predictor(speed=speed)(*PAIR))


@speeds
@pytest.mark.parametrize("options", [{"head": True, "shrink": 4, "fine_iterations": 0}, {}], ids=["head", "no head"])
def test_any_preset_runs_and_exports_any_result_in_the_core(speed, options, tmp_path, monkeypatch):
    save_network(file := tmp_path / "teacher.safetensors", load("fastflownet", "older", **options))
    monkeypatch.setattr("mdflow.inference.in_pytorch.NetworkPredictor.first_flow", None)
    flow, default = Predictor(speed=speed, checkpoint=file)(*PAIR), Predictor(speed=speed)(*PAIR)
    assert 0 < apart(flow, default) < 0.2 * apart(0, default)
    assert main(["export", "--speed", speed, "--checkpoint", str(file), "-o", str(tmp_path / "own.mdflow")]) == 0
    assert np.array_equal(Predictor(checkpoint=tmp_path / "own.mdflow")(*PAIR), flow)


def test_a_preset_follows_a_results_head():
    predict = Predictor(network := load("fastflownet", PRESET_NETWORK), speed="balanced")
    before = predict(*PAIR)
    network.refinement.steps[3].mean += 3
    assert not np.array_equal(predict(*PAIR), before)


@speeds
def test_a_frame_that_comes_again_changes_no_flow(speed):
    for network in None, load("fastflownet", "older"):  # the features of the second depend on both frames
        predict, third = Predictor(network, speed=speed), np.roll(PAIR[1], 3, 1) // 2
        predict(*PAIR)
        assert np.array_equal(predict(PAIR[1], third), Predictor(network, speed=speed)(PAIR[1], third))


def test_a_frames_features_do_not_depend_on_the_other_frame():
    network, (one, two) = load("fastflownet", PRESET_NETWORK), (image_tensor(image[:128, :192]) for image in PAIR)
    assert torch.allclose(network.encode_pair(one, two)[0][0], network.encode_pair(one, two / 2)[0][0], atol=1e-5)


def test_on_a_gpu_a_preset_is_the_network_and_its_head():
    setup = resolve("fast", device=Device("cuda"))
    assert (setup.preset.refiner, setup.preset.refine, setup.built_in, setup.preset.sets_scale) == (
        None,
        0,
        False,
        True,
    )


@pytest.mark.slow
def test_export_without_weights_writes_the_default(tmp_path):
    assert main(["export", "-o", str(tmp_path / "flow.mdflow")]) == 0
    assert np.array_equal(open_context(tmp_path / "flow.mdflow").compute(PAIR, False)[0], Predictor()(*PAIR))
    assert main(["export", "--size", "150x203", "-o", str(tmp_path / "flow.onnx")]) == 0
    assert apart(OnnxPredictor(tmp_path / "flow.onnx")(*PAIR), Predictor(review=False)(*PAIR)) < 0.01


def test_refine_adds_the_plain_step_to_a_preset():
    refined = Predictor(speed="fast", refine=True)
    assert "fusion" in refined.describe() and "variational refinement" in refined.describe()
    assert 0 < apart(refined(*PAIR), Predictor(speed="fast")(*PAIR)) < 0.5


def test_a_preset_refuses_bfloat16_as_a_network_does(tmp_path, monkeypatch, capsys):
    def refuse(device):
        raise InputError("This processor has no bfloat16.")

    monkeypatch.setattr("mdflow.inference.in_pytorch.require_bfloat16", refuse)
    frames = [str(ROOT / "core" / "tests" / "recorded" / name) for name in ("1.ppm", "2.ppm")]
    assert main(["predict", *frames, "--precision", "bfloat16", "-o", str(tmp_path / "out")]) == 2
    assert "no bfloat16" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["room_test", "drive_test"])
def test_more_pixels_are_right_where_the_confidence_is_higher(name):
    predict, right, sure = Predictor(), [], []
    for pair in open_dataset(ROOT / "data" / name):
        (found,) = predict.video([pair.image1, pair.image2])
        flow, confidence = found.flow, found.confidence
        right.append((np.linalg.norm(flow - pair.flow12, axis=2) < 1)[pair.known1])
        sure.append(confidence[pair.known1])
    right, sure = np.concatenate(right), np.concatenate(sure)
    low, middle, high = (right[np.digitize(sure, (0.3, 0.9)) == part].mean() for part in range(3))
    assert low < middle < high and low < 0.5 and high > 0.9


@pytest.mark.parametrize("speed", ["fastest", "fast", "balanced", "best"])
@pytest.mark.parametrize(("level", "noise"), [(6, 0), (6, 2), (180, 0), (180, 1)])
def test_frames_that_show_nothing_get_no_high_confidence(speed, level, noise):
    predict, pair = Predictor(speed=speed), open_dataset(ROOT / "data" / "room_test")[0]
    blank = np.random.default_rng(0).normal(level, noise, (2, *pair.image1.shape)).round().clip(0, 255).astype(np.uint8)
    (blind,), (seeing,) = predict.video(blank), predict.video([pair.image1, pair.image2])
    assert (blind.confidence > 0.9).mean() < 0.02 and (seeing.confidence > 0.9).mean() > 0.3


def test_the_confidence_is_the_same_by_every_way(tmp_path):
    sample, frames = open_dataset(ROOT / "data" / "drive_test")[0], [tmp_path / name for name in ("1.png", "2.png")]
    pair = sample.image1, sample.image2
    for file, image in zip(frames, pair, strict=True):
        write_image(file, image)
    assert main(["predict", *map(str, frames), "--confidence", "-o", str(tmp_path / "out")]) == 0
    both, tensors = Predictor().both(*pair), Predictor().both(*map(image_tensor, pair))
    assert np.array_equal(read_flow(tmp_path / "out/flow/1.flo")[0], both.flow12) and both.confidence1.std() > 0.05
    assert np.abs(read_image(tmp_path / "out/confidence/1.png")[..., 0] / 255 - both.confidence1).max() < 0.005
    assert np.array_equal(tensors.confidence2[0, 0], both.confidence2)


def test_motion_beyond_the_networks_reach_is_found_on_smaller_frames():
    photo, network = cv2.resize(open_dataset(ROOT / "data/room.mp4")[0].image1, (1400, 640)), shipped(PRESET_NETWORK)
    pair = photo[:, 380:1340].copy(), photo[:, :960].copy()
    (retried,) = open_context(packed({"own": model_plan(network, "balanced", [])})).compute(pair, False)
    once = Predictor(load("fastflownet", PRESET_NETWORK, head=False, shrink=2, coarse_passes=0))(*pair)
    assert np.abs(retried[:, :480, 0] - 380).mean() < 0.2 * np.abs(once[:, :480, 0] - 380).mean()


@pytest.mark.skipif(not FLIGHT.is_dir(), reason="the shared material is not here")
def test_the_core_finds_a_fast_flight():
    pair = open_dataset(FLIGHT)[0]
    flow = Predictor()(pair.image1, pair.image2)
    assert np.linalg.norm(flow - pair.flow12, axis=2)[pair.known1].mean() < 2.5


@pytest.mark.parametrize("speed", ["balanced", "best"])
def test_the_flow_of_what_leaves_the_frame_keeps_its_slope(speed):
    photo = cv2.resize(open_dataset(ROOT / "data/room.mp4")[0].image1, (640, 360))
    zoom = cv2.getRotationMatrix2D((319.5, 179.5), 0, 1.15)
    truth = 0.15 * (np.dstack(np.indices((360, 640))[::-1]) - (319.5, 179.5))
    flow = Predictor(speed=speed)(photo, cv2.warpAffine(photo, zoom, (640, 360), flags=cv2.INTER_CUBIC))
    assert apart(flow[:, :32], truth[:, :32]) < 0.7
