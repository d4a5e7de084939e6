"""The default is right on a drive, on a screen and in noise; and a checkpoint runs as it was trained, everywhere."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

import mdflow
from mdflow import DenseFlow, Predictor, open_dataset
from mdflow.inference.core.preset import shipped, shipped_stage_weights
from mdflow.inference.stages import LAST
from mdflow.kernels.core_library import has_core
from mdflow.networks.last_step import FINER, LEAST_SHARE
from mdflow.ops.geometry import enlarge
from mdflow.stored.shipped import PRESET_NETWORK
from scripts.make_weights.stages.inputs import StageInputs

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
DATA = Path(__file__).parents[2] / "data"
LANE = np.s_[250:310, 240:400]  # of the sample dashcam


@pytest.fixture(scope="module")
def drive():
    pairs = open_dataset(DATA / "drive_test")
    return [pairs[index] for index in range(0, len(pairs), 2)]


def length(flow):
    return np.linalg.norm(flow, axis=-1).mean()


@pytest.mark.parametrize(
    ("given", "share"),
    [
        ({}, 0.3),
        ({"speed": "best"}, 0.3),
        ({"speed": "fast"}, 0.5),
        ({"fit": "half"}, 0.4),
        ({"speed": "balanced", "checkpoint": PRESET_NETWORK}, 0.3),
    ],
    ids=["default", "best", "fast", "with a fit", "with a checkpoint"],
)
def test_the_road_of_the_sample_dashcam_moves(drive, given, share):
    predict = Predictor(**given)
    missed = sum(length((predict(pair.image1, pair.image2) - pair.flow12)[LANE]) for pair in drive)
    assert missed < share * sum(length(pair.flow12[LANE]) for pair in drive)


@pytest.mark.parametrize("speed", ["fastest", "fast", "balanced", "best"])
def test_a_screen_that_is_shown_twice_stands_still(speed):
    image = np.full((400, 700, 3), 255, np.uint8)
    image[:30], image[-24:] = (40, 60, 120), 200
    for row in range(60, 360, 22):
        cv2.putText(image, "for row in range(rows): total += row"[: row % 37], (12, row), 0, 0.5, (0, 0, 0))
    assert length(Predictor(speed=speed)(image, image)) < 0.05


@pytest.mark.parametrize("seed", range(3))
def test_noise_beside_a_moving_thing_stands_still(drive, seed):
    frames = np.full((2, 300, 500, 3), 50.0)
    frames[0, 40:120, 60:140] = frames[1, 42:122, 64:144] = drive[0].image1[100:180, :80]
    frames = (frames + np.random.default_rng(seed).normal(0, 14, frames.shape[:3])[..., None]).clip(0, 255)
    flow = Predictor()(*frames.astype(np.uint8))
    assert length(flow[:, 200:]) < 0.5 and length(flow[50:110, 70:130] - (4, 2)) < 1


def test_points_on_the_road_are_tracked_as_well_as_its_flow_is_found(drive):
    points, predict, missed = np.indices((16, 6)).reshape(2, -1).T * 10 + (240, 250), Predictor(speed="fast"), []
    for pair in drive:
        images, at = (pair.image1, pair.image2), (points[:, 1], points[:, 0])
        steps = mdflow.track(images, points)[0][1] - points, predict(*images)[at]
        missed.append([length(one - pair.flow12[at]) for one in steps])
    by_track, by_flow = np.mean(missed, 0)
    assert by_track < 1.1 * by_flow


def test_a_checkpoint_runs_as_it_was_trained_in_dense_flow_track_and_interpolate(drive):
    pair = drive[0].image1, drive[0].image2
    flow = Predictor(checkpoint=PRESET_NETWORK)(*pair)
    assert np.array_equal(DenseFlow(checkpoint=PRESET_NETWORK).calc(*(image[..., ::-1] for image in pair), None), flow)
    points = np.array([[280, 270], [320, 290], [360, 270]])
    own = flow[points[:, 1], points[:, 0]]
    assert length(mdflow.track(pair, points, checkpoint=PRESET_NETWORK)[0][1] - points - own) < 0.05 * length(own)
    frames = (mdflow.interpolate(*pair, checkpoint=PRESET_NETWORK, speed=speed) for speed in (None, "fastest"))
    assert not np.array_equal(*frames)


def test_the_core_weighs_the_candidates_as_the_training_does(drive):
    network, pair = shipped(PRESET_NETWORK), [one[:-5, :-19] for one in (drive[0].image1, drive[0].image2)]
    evidence, refined, first, camera = StageInputs(network, shipped_stage_weights(), LAST)("balanced", pair)
    with torch.no_grad():
        shares = network.refinement.last_step(torch.from_numpy(evidence.flows)[None]).softmax(1)[0, 1:]
    own, its, zero = (shares - LEAST_SHARE).relu().numpy() / (1 - LEAST_SHARE)
    taken = np.concatenate([[1 - own - its - zero], FINER * (own * first.flows + its * camera.flows)])
    rows, columns = refined.flows.shape[1:]
    taken = enlarge(torch.from_numpy(taken)[None], FINER)[0, :, :rows, :columns].numpy()
    blended, cell = taken[0] * refined.flows + taken[1:], refined.cell
    expected, before = (
        cell * cv2.resize(one.transpose(1, 2, 0), None, fx=cell, fy=cell)[:355, :621]
        for one in (blended, refined.flows)
    )
    found = Predictor()(*pair)
    assert np.abs(found - expected).max() < 0.04 < 1 < length(found - before)
