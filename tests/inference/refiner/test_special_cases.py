"""Things on a blank ground, and pictures without any noise."""

import cv2
import numpy as np
import pytest
from single_kernels import apply_rule, keep_where_exact

from mdflow import Predictor
from mdflow.inference.refiner.plans import PLANS
from mdflow.kernels.core_library import has_core

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")
SIZE = (160, 224)


def texture(size, seed, contrast=150):
    return 128 + contrast * cv2.GaussianBlur(np.random.default_rng(seed).normal(0, 1, (*size, 3)), (0, 0), 1.5)


def on(ground, right=8, noise=0, pan=0):
    """A square that moves over a ground, which may move too."""
    frames = []
    for time in (0, 1):
        frame = np.roll(np.broadcast_to(ground, (*SIZE, 3)).astype(float), time * pan, axis=1)
        frame[50:110, 70 + time * right : 130 + time * right] = texture((60, 60), 1)
        frames.append((frame + np.random.default_rng(time).normal(0, noise, frame.shape)).round().clip(0, 255))
    return [frame.astype(np.uint8) for frame in frames]


def everywhere(right=8):
    return np.stack([np.full(SIZE, right, np.float32), np.zeros(SIZE, np.float32)])


@pytest.mark.parametrize("speed", PLANS)
@pytest.mark.parametrize(("ground", "noise"), [(0, 0), (255, 0), ((20, 190, 40), 3)])
def test_a_blank_ground_stands_still_and_the_thing_on_it_moves(speed, ground, noise):
    flow = Predictor(speed=speed)(*on(ground, noise=noise))
    assert np.abs(flow[56:104, 76:124] - (8, 0)).mean() < 0.1
    flow[46:114, 66:134] = 0
    assert np.abs(flow).mean() < 0.01


def test_at_best_a_sprite_has_no_ring_of_the_grounds_motion():
    flow = Predictor(speed="best")(*on(texture(SIZE, 0), right=3))
    assert (np.abs(flow[52:108, 72:128] - (3, 0)).max(2) > 1).mean() < 0.01


def sky():
    ground = np.full((*SIZE, 3), 200.0)
    ground[140:] = texture((20, SIZE[1]), 2)
    return ground


@pytest.mark.parametrize("ground", [sky(), texture(SIZE, 0, contrast=6)], ids=["sky", "faint"])
def test_what_is_no_blank_ground_moves_with_the_camera(ground):
    assert np.array_equal(apply_rule("background", on(ground, pan=8), everywhere()), everywhere())


def test_the_more_spots_the_more_the_ground_moves_with_them():
    image, speeds = np.zeros((240, 320, 3), np.uint8), []
    for y, x in 40 + 24 * np.indices((7, 10)).reshape(2, -1).T:
        image[y : y + 3, x : x + 3] = 255
        flow = apply_rule("background", [image, np.roll(image, (8, 8), (0, 1))], np.full((2, 240, 320), 8, np.float32))
        assert flow[0, y, x] == 8
        speeds.append(flow[0, 5, 5])
    assert speeds[15] == 0 and speeds[-1] == 8 and np.abs(np.diff(speeds)).max() < 0.2


def test_a_part_of_a_thing_that_has_the_grounds_colour_moves_with_it():
    frames = on(0)
    frames[0][60:100, 80:120] = frames[1][60:100, 88:128] = 0
    flow = apply_rule("background", frames, everywhere())
    assert (flow[0, 50:110, 70:130] == 8).all() and not flow[:, :45].any()


def test_a_vote_still_changes_what_is_blank_or_does_not_fit():
    flow = keep_where_exact(on(0), everywhere(), everywhere(0))
    assert (flow[0, 51:109, 71:129] == 8).all() and not flow[:, :45].any()
    assert not keep_where_exact(on(0), everywhere(7), everywhere(0))[:, 51:109, 71:120].any()
