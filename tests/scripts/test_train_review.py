"""The review's training: its scenes are as their labels say, and it learns."""

import cv2
import numpy as np
import pytest
from safetensors.numpy import load_file

from mdflow.inference.refiner.pipeline import Grid, Review
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.kernels.review import has_review
from mdflow.ops.directions import warp
from mdflow.training.refiner import missed_objects as intruders
from mdflow.training.refiner.train import Lesson
from scripts import train_review

pytestmark = pytest.mark.skipif(not has_review(), reason="needs a compiler and AVX2")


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


def test_fast_has_the_weights_of_balanced_where_it_has_its_steps(tmp_path):
    weights = train_review.train_review(PLANS["fast"][:6], [], 0, borrowed=train_review.borrowed("fast", tmp_path))
    assert len(weights) == 4
    assert all(np.array_equal(values, weights_of("fast")[place]) for place, values in weights.items())


@pytest.mark.slow
def test_trained_votes_bring_their_scenes_nearer_to_the_truth(tmp_path, monkeypatch):
    monkeypatch.setattr(train_review, "borrowed", lambda *_: {})
    train_review.main([str(tmp_path), "--speed", "fast", "--pairs", "4", "--steps", "300"])
    weights = load_file(tmp_path / "fast.safetensors")
    assert {key: one.shape for key, one in weights.items()} == {
        key: one.shape for key, one in weights_of("fast").items()
    }
    pairs = list(train_review.pairs_of(4, None, 0))

    def error(weights):
        total = 0
        for review, truth, known in train_review.lessons_of(pairs, "fast", 0):
            review.follow(PLANS["fast"], weights)
            total += np.linalg.norm(review.on(1, review.flow) - truth, axis=0)[known].mean()
        return total

    assert error(weights) < 0.8 * error({key: 0 * one for key, one in weights.items()})
