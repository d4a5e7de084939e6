"""The scenes that the stages learn from move as their labels say, and a fusion goes on from given weights."""

import cv2
import numpy as np
import pytest
import torch

from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.kernels.core_library import has_core
from mdflow.ops.arrays import sampled, stays_inside
from mdflow.ops.directions import warp
from scripts.make_weights.scenes import missed_objects as intruders
from scripts.make_weights.scenes import plain_scenes
from scripts.make_weights.scenes.additions import with_bends
from scripts.make_weights.stages.fusion import Scorer
from scripts.make_weights.stages.inputs import FEATURES

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")


@pytest.mark.parametrize("seed", range(3))
def test_an_intruder_moves_as_its_label_says(monkeypatch, seed):
    monkeypatch.setattr(intruders, "SHINE", 0)
    rng, black = np.random.default_rng(seed), np.zeros((320, 448, 3), np.uint8)
    texture = cv2.resize(rng.integers(0, 256, (80, 112, 3), np.uint8), (448, 320))
    pair = black, black, np.zeros((2, 320, 448)), black[..., 0] > 0
    one, two, truth, known = intruders.with_intruder(pair, texture, rng)
    x, y = np.indices((320, 448))[::-1] + truth
    stays = known & (x >= 0) & (x < 447) & (y >= 0) & (y < 319)
    assert np.median(np.abs(warp(two, truth.transpose(1, 2, 0)) - one)[stays]) < 4
    assert not truth[:, ~known].any()


@pytest.mark.parametrize("seed", range(4))
def test_a_bent_pair_moves_as_its_label_says(seed):
    rng = np.random.default_rng(seed)
    two = cv2.resize(rng.integers(0, 256, (30, 40, 3), np.uint8), (320, 240), interpolation=cv2.INTER_CUBIC)
    flow = np.float32([5, -3])[:, None, None] * np.ones((240, 320), np.float32)
    known = np.pad(np.ones((220, 300), bool), 10)
    one, same, bent, kept = with_bends((np.roll(two, (3, -5), (0, 1)), two, flow, known), rng)
    misfit, unbent = (
        np.abs(warp(two, each.transpose(1, 2, 0)) - np.float32(one))[kept].mean() for each in (bent, flow)
    )
    assert same is two and kept.mean() == pytest.approx(known.mean(), abs=0.05)
    assert misfit < 1 and misfit < 0.5 * unbent


def test_a_fusions_training_begins_with_the_weights_it_is_given():
    step, weights = PLANS["balanced"][2], weights_of("balanced")["2"]
    network = Scorer(3 + 2 * torch.randn(9, len(step.candidates), FEATURES), step.hidden)
    network.unpack(weights)
    assert network.packed() == pytest.approx(weights, abs=1e-3)


@pytest.mark.parametrize("draw", [plain_scenes.cells_in_noise, plain_scenes.panelled_wall])
@pytest.mark.parametrize("seed", range(2))
def test_a_plain_scene_moves_as_its_label_says(draw, seed, monkeypatch):
    monkeypatch.setattr(plain_scenes, "with_noise", lambda images, *_: [np.float32(one[..., 0]) for one in images])
    one, two, flow, _ = draw(np.random.default_rng(seed))
    flow = flow.transpose(1, 2, 0)
    misfit, unmoved = (np.abs(sampled(two, each) - one)[stays_inside(flow)].mean() for each in (flow, 0 * flow))
    assert misfit < 0.3 * unmoved
