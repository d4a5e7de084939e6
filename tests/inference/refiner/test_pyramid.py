"""From 1080p on a preset starts from its own flow of smaller frames."""

import cv2
import numpy as np
import pytest
from own_refiner import with_plan

from mdflow import Predictor
from mdflow.inference.core.choice import exported_plan
from mdflow.inference.core.contexts import Contexts
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import given_plan
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.presets import input_scale
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import PLANS, Pyramid
from mdflow.inference.refiner.stored import plan_of
from mdflow.kernels.core_library import has_core
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")


def texture(height, width, seed):
    rng = np.random.default_rng(seed)
    layers = (cv2.resize(rng.random((height // side, width // side, 3), "f4"), (width, height)) for side in (8, 24, 60))
    return (85 * sum(layers)).astype("u1")


def flight(height, width, side, way):
    """A faint square that flies before a slow pan; the frames, and the square's inside."""
    ground, thing, top, left = texture(height, width + 8, 0), 96 + texture(side, side, 1) // 4, height // 2, width // 3
    one, two = ground[:, 8:].copy(), ground[:, :-8].copy()
    one[top:, left:][:side, :side] = two[top + way[1] :, left + way[0] :][:side, :side] = thing
    return (one, two), np.s_[top + 24 : top + side - 24, left + 24 : left + side - 24]


def error(flow, truth):
    return np.linalg.norm(flow - truth, axis=2).mean()


@pytest.mark.parametrize(
    ("size", "halvings"), [((720, 1280), 0), ((1080, 1920), 1), ((1920, 1080), 1), ((2160, 3840), 2), ((4320, 7680), 3)]
)
def test_frames_are_halved_until_they_are_below_1080p(size, halvings):
    seen, frame = [], np.zeros((*size, 3), np.uint8)

    def network(image, _):
        seen.append(size[0] // len(image))
        return Grid(np.zeros((2, *(-(-side // 8) for side in image.shape[:2])), np.float32), 8)

    Contexts("still")(given_plan(True, [Pyramid()], {}), [frame, frame], ["flow"], network=network)
    assert seen == [2**halvings] == [input_scale("balanced", size) // 2]
    assert [Pyramid in map(type, plan_of(speed)[0]) for speed in ("fastest", *PLANS)] == [False, True, True, True]


@pytest.mark.parametrize("speed", ["fast", "balanced"])
def test_a_fast_thing_is_kept_at_4k_and_a_stored_plan_goes_without_the_pyramid(speed):
    pair, inside = flight(2160, 3840, 240, way := (-190, 60))
    predictor, (plan, weights) = behind_ladderflow(speed), plan_of(speed)
    assert all(error(one(*pair)[inside], way) < 1 for one in (predictor, Predictor(speed=speed)))
    predictor.network._refiners = {speed: with_plan([one for one in plan if not isinstance(one, Pyramid)], weights)}
    assert packed({speed: exported_plan(predictor.network, speed, "half")})[8] == 5
    assert error(predictor(*pair)[inside], way) > 5


@pytest.mark.parametrize("speed", PLANS)
def test_a_fast_thing_is_found_in_frames_of_odd_sides(speed):
    pair, inside = flight(1083, 1927, 120, (90, -20))
    flow = Predictor(speed=speed)(*pair)
    assert error(flow[inside], (90, -20)) < 1 and error(flow[:500, :-16], (8, 0)) < 0.05


def test_another_network_keeps_its_scale(monkeypatch):
    (pair, _), network, seen = flight(1080, 1920, 120, (9, 2)), load("fastflownet", "older", fine_iterations=0), []
    predict = Predictor(network, fit="eighth", review=True)
    first_flow = predict._engine.first_flow
    monkeypatch.setattr(predict._engine, "first_flow", lambda *two: seen.append(two[0].shape) or first_flow(*two))
    predict(*pair)
    assert set(seen) == {(1080, 1920, 3)}
