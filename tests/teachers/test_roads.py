"""The shipped weights for roads, on the sample dashcam, which another renderer has made."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

import mdflow
from mdflow.commands import main
from mdflow.errors import InputError
from mdflow.kernels.core_library import has_core
from mdflow.ops.arrays import length
from teachers import WEIGHTS, load

DATA = Path(__file__).parents[2] / "data"
LANE = np.s_[240:300, 260:380]


@pytest.fixture(scope="module")
def pair():
    return mdflow.open_dataset(DATA / "drive_test")[3]


def share_missed(flow_of, pair, times):
    """The error in the lane, on frames of so many times the size, as a share of the lane's motion."""
    flow = flow_of(*(cv2.resize(image, None, fx=times, fy=times) for image in (pair.image1, pair.image2)))
    return length(cv2.resize(flow, (640, 360)) / times - pair.flow12)[LANE].mean() / length(pair.flow12)[LANE].mean()


@pytest.mark.parametrize("times", [0.5, 1, 2, 3])
@pytest.mark.parametrize("name", ["fastflownet", "raft"])
def test_they_see_the_road_at_any_frame_size(name, times, pair):
    assert share_missed(mdflow.Predictor(load(name, "roads")), pair, times) < 0.4


def test_the_default_preset_does_too_and_the_usual_weights_do_not(pair):
    assert share_missed(mdflow.Predictor(), pair, 1) < 0.4
    assert share_missed(mdflow.Predictor(load("fastflownet", "older")), pair, 1) > 0.5


def test_a_car_that_stands_has_no_flow(pair):
    noisy = (pair.image1 + np.random.default_rng(0).integers(-2, 3, (2, 360, 640, 3))).clip(0, 255).astype(np.uint8)
    assert length(mdflow.Predictor(checkpoint="roads")(*noisy)).mean() < 0.1


def test_a_given_size_holds_for_all_frames_and_a_given_fit_shrinks_them_once(pair):
    assert load("fastflownet", "roads", shrink=1).seen_side == 0
    assert share_missed(mdflow.Predictor(load("fastflownet", "roads"), "half"), pair, 1) < 0.4


@pytest.mark.skipif(not has_core(), reason="needs the C library")
@pytest.mark.parametrize("size", [(176, 300), (360, 640), (375, 1242), (720, 1280), (1080, 1920), (1600, 1700)])
def test_one_exported_file_gives_pytorchs_flow_at_every_size(size, pair, exported):
    images = [cv2.resize(image, size[::-1]) for image in (pair.image1, pair.image2)]
    tensors = (torch.from_numpy(image).permute(2, 0, 1)[None] for image in images)
    network, context = exported
    wanted = mdflow.Predictor(network)(*tensors)[0].permute(1, 2, 0).numpy()
    assert length(context.compute(images, False)[0] - wanted).mean() < 0.01


@pytest.fixture(scope="module", params=[("roads", {}), ("older", {"seen_side": 384, "fine_iterations": 0})], ids=str)
def exported(request, tmp_path_factory):
    """A network and its file in the core. Stored results of drives have a `seen_side`, which no shipped one has."""
    from mdflow.kernels.core_library import open_context

    file = tmp_path_factory.mktemp("roads") / "roads.mdflow"
    weights, options = request.param
    flags = [f"--option={name}={value}" for name, value in options.items()]
    assert main(["export", "--network", f"fastflownet={weights}", *flags, "-o", str(file)]) == 0
    return load("fastflownet", weights, **options), open_context(file)


def test_another_network_has_none_and_a_file_of_that_name_goes_first(tmp_path, monkeypatch):
    with pytest.raises(InputError, match="choose the network fastflownet or raft"):
        load("pwcnet", "roads")
    monkeypatch.chdir(tmp_path)
    torch.save(load("fastflownet", "older").state_dict(), "roads")
    assert load("fastflownet", "roads").seen_side == 0
    assert (
        load("fastflownet", "roads").options
        == load("fastflownet", "older").options
        != load("fastflownet", "default").options
    )


def test_they_add_at_most_14_megabytes():
    assert sum(file.stat().st_size for file in WEIGHTS.glob("*roads*.safetensors")) < 14e6
