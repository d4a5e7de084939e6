"""The ground truth in data/room_test is the motion of its frames."""

from pathlib import Path

import cv2
import numpy as np
import pytest
from warped import residual

import mdflow

DATA = Path(__file__).parents[2] / "data"


@pytest.fixture(scope="module")
def pairs():
    return list(mdflow.open_dataset(DATA / "room_test"))


def well_visible(pair):
    return cv2.erode((pair.visible1 & pair.known1).astype(np.uint8), np.ones((7, 7)), borderValue=0) > 0


@pytest.mark.parametrize("index", range(8))
def test_the_flow_warps_frame_2_onto_frame_1_and_a_tenth_of_a_pixel_beside_it_does_worse(pairs, index):
    pair = pairs[index]
    where = well_visible(pair)
    left = residual(pair, pair.flow12)[where]
    assert where.mean() > 0.8
    assert left.mean() < min(2, residual(pair, 0 * pair.flow12)[where].mean() / 5)
    assert (left > 15).mean() < 0.02  # the ball's shadow, and aliased edges
    for offset in np.float32([(0.1, 0), (-0.1, 0), (0, 0.1), (0, -0.1)]):
        assert left.mean() < residual(pair, pair.flow12 + offset)[where].mean()


def test_the_ball_and_the_lantern_have_their_own_flow(pairs):
    left = []
    for pair in pairs:
        own = np.linalg.norm(pair.flow12 - np.median(pair.flow12, (0, 1)), axis=2) > 12
        left.extend(residual(pair, pair.flow12)[own & well_visible(pair)])
    assert len(left) > 10_000
    assert np.median(left) < 2


def test_what_is_marked_as_hidden_is_not_found_in_frame_2(pairs):
    inner = np.s_[40:-40, 40:-40]
    hidden = [residual(pair, pair.flow12)[inner][(pair.known1 & ~pair.visible1)[inner]] for pair in pairs]
    assert np.concatenate(hidden).mean() > 10


def test_the_clip_has_none_of_the_test_frames(pairs):
    clip = mdflow.open_dataset(DATA / "room.mp4")
    assert len(clip) == 119
    assert max(cv2.PSNR(seen.image1, pair.image1) for seen in clip for pair in pairs) < 25
