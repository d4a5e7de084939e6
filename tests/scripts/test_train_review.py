"""The review's training: its scenes are as their labels say, and it learns."""

import cv2
import numpy as np
import pytest
import torch
from safetensors.numpy import load_file, save_file

from mdflow import Predictor
from mdflow.inference.matching import shipped_network
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import PLANS, Settle, Vote, weights_of
from mdflow.kernels.core_library import has_core
from mdflow.kernels.variational import CLUES
from mdflow.ops.arrays import sampled, stays_inside
from mdflow.ops.directions import warp
from scripts.make_weights import train_on_noise, train_refiner
from scripts.make_weights.refiner import missed_objects as intruders
from scripts.make_weights.refiner import plain_scenes
from scripts.make_weights.refiner.files import read_start, with_plan
from scripts.make_weights.refiner.kernels import FEATURES
from scripts.make_weights.refiner.lessons import mended, with_bends
from scripts.make_weights.refiner.pipeline import Review
from scripts.make_weights.refiner.train import Lesson, Scorer, _most_similar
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


def test_trained_weights_are_averaged_with_their_start_as_far_as_that_goes():
    weights = train_refiner.averaged({"2": np.float32([4, 2, 7]), "3": np.float32([5])}, {"2": np.float32([2, 0])})
    assert {place: values.tolist() for place, values in weights.items()} == {"2": [3, 1, 7], "3": [5]}


def test_a_better_start_keeps_some_faults_of_the_network_and_all_where_the_truth_is_unknown():
    truth, known = np.full((2, 320, 448), 16, np.float32), np.indices((320, 448))[0] >= 80
    sketch = Grid(np.zeros((2, 40, 56), np.float32), 8)
    exact, faulty = (mended(sketch, truth, known, rng).flows for rng in (None, np.random.default_rng(0)))
    assert not exact[:, :10].any() and not faulty[:, :10].any()
    assert (exact[:, 10:] == 2).all()
    assert 0.02 < (faulty[:, 10:] < 1).mean() < 0.5


@pytest.mark.slow
def test_a_stopped_training_goes_on_and_brings_its_scenes_nearer_to_the_truth(tmp_path):
    first = {place: weights_of("fast")[place] for place in "23"}
    save_file({"3": first["3"]}, tmp_path / "fast.begun")
    (tmp_path / "start").mkdir()
    save_file({"2": first["2"]}, tmp_path / "start" / "fast.safetensors")
    flags = ["--pairs", "3", "--steps", "160", "--scenes", str(tmp_path), "--start", str(tmp_path / "start")]
    train_refiner.main([str(tmp_path), "--speed", "fast", "--keep", "3", *flags])
    weights = load_file(tmp_path / "fast.safetensors")
    assert all(np.array_equal(weights[place], values) for place, values in first.items())
    assert {key: one.shape for key, one in weights.items()} == {
        key: one.shape for key, one in weights_of("fast").items()
    }
    pairs = list(train_refiner.pairs_of(3, tmp_path / "no textures are needed", 0, tmp_path))

    def error(weights):
        total = 0
        for review, truth, known in train_refiner.lessons_of(pairs, "fast", 0):
            review.follow(PLANS["fast"], weights)
            total += np.linalg.norm(review.on(1, review.flow) - truth, axis=0)[known].mean()
        return total

    assert error(weights) < 0.8 * error({key: 0 * one for key, one in weights.items()} | first)


@pytest.mark.parametrize("draw", [plain_scenes.cells_in_noise, plain_scenes.drifting_spots, plain_scenes.panelled_wall])
@pytest.mark.parametrize("seed", range(2))
def test_a_plain_scene_moves_as_its_label_says(draw, seed, monkeypatch):
    monkeypatch.setattr(plain_scenes, "with_noise", lambda images, *_: [np.float32(one[..., 0]) for one in images])
    one, two, flow, _ = draw(np.random.default_rng(seed))
    flow = flow.transpose(1, 2, 0)
    misfit, unmoved = (np.abs(sampled(two, each) - one)[stays_inside(flow)].mean() for each in (flow, 0 * flow))
    assert misfit < 0.3 * unmoved


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "flags"), [(train_refiner, ["--speed", "balanced", "--keep", "11"]), (train_on_noise, [])]
)
def test_the_shipped_weights_are_trained_on(script, flags, tmp_path, monkeypatch):
    start = weights_of("balanced")
    save_file(start, tmp_path / "balanced.safetensors")
    words = [str(tmp_path / "out"), "--start", str(tmp_path), "--pairs", "1", "--steps", "4", *flags]
    monkeypatch.setattr("sys.argv", ["script", *words])
    script.main()
    _, weights = read_start("balanced", tmp_path / "out")
    assert 0 < np.abs(weights["11"] - start["11"]).mean() < 0.01

    network = shipped_network("balanced", "ladderflow")
    network._refiners = {"balanced": with_plan(PLANS["balanced"], weights)}
    image = cv2.resize(np.random.default_rng(0).integers(0, 256, (32, 32, 3), np.uint8), (128, 128))
    assert np.abs(Predictor(network, speed="balanced")(image, np.roll(image, 3, 1)) - (3, 0)).mean() < 0.1


def test_a_step_starts_from_an_equal_one_or_else_the_latest_of_its_shape():
    learned = [(Settle(8), "coarse"), (Settle(4), "fine"), (Settle(2, 32), "wide"), (Vote(2, ()), "vote")]
    steps = Settle(8), Settle(2), Settle(2, 8), Vote(4, ())
    assert [_most_similar(step, learned) for step in steps] == ["coarse", "fine", None, "vote"]
