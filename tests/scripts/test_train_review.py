"""The review's training: its scenes are as their labels say, and it learns."""

import cv2
import numpy as np
import pytest
import torch

from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import PLANS, Vote, weights_of
from mdflow.kernels.core_library import has_core
from mdflow.kernels.variational import CLUES
from mdflow.ops.arrays import sampled, stays_inside
from mdflow.ops.directions import warp
from scripts.make_weights.refiner import missed_objects as intruders
from scripts.make_weights.refiner import plain_scenes
from scripts.make_weights.refiner.kernels import FEATURES
from scripts.make_weights.refiner.lessons import with_bends
from scripts.make_weights.refiner.pipeline import Review
from scripts.make_weights.refiner.train import Lesson, Scorer
from scripts.make_weights.refiner.variational import Settler

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")


@pytest.mark.parametrize("seed", range(3))
def test_an_intruder_moves_as_its_label_says(monkeypatch, seed):
    monkeypatch.setattr(intruders, "SHINE", 0)
    rng, black = np.random.default_rng(seed), np.zeros((320, 448, 3), np.uint8)
    texture = cv2.resize(rng.integers(0, 256, (80, 112, 3), np.uint8), (448, 320))
    review = Review(black, black, Grid(np.zeros((2, 40, 56), np.float32), 8))
    lesson = intruders.with_intruder(Lesson(review, np.zeros((2, 320, 448)), black[..., 0] > 0), texture, rng)
    one, two = lesson.review.images
    x, y = np.indices((320, 448))[::-1] + lesson.truth
    stays = lesson.known & (x >= 0) & (x < 447) & (y >= 0) & (y < 319)
    assert np.median(np.abs(warp(two, lesson.truth.transpose(1, 2, 0)) - one)[stays]) < 4
    assert not lesson.truth[:, ~lesson.known].any()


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


@pytest.mark.parametrize("place", ["2", "3"])
def test_a_training_begins_with_the_weights_it_is_given(place):
    step, weights = PLANS["balanced"][int(place)], weights_of("balanced")[place]
    if isinstance(step, Vote):
        network = Scorer(3 + 2 * torch.randn(9, len(step.candidates), FEATURES), step.hidden)
    else:
        network = Settler(step, 3 + 2 * torch.randn(CLUES, 9))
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
