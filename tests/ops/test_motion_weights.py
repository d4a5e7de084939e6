import numpy as np
import pytest

from mdflow.ops.arrays import pixel_grid
from mdflow.ops.motion_weights import motion_weights

PLACES = pixel_grid((240, 320)) - np.float32([160, 120])
CAMERAS = {
    "fixed": 0 * PLACES,
    "pan": 0 * PLACES + 20,
    "forward": 0.05 * PLACES,
    "roll": PLACES[..., ::-1] * np.float32([0.05, -0.05]),
    "wall": np.where(PLACES[..., :1] > 13, 9, 0 * PLACES),
}


@pytest.mark.parametrize("camera", CAMERAS)
def test_a_small_thing_weighs_more_and_no_motion_of_the_camera_does(camera):
    flow, wanted = CAMERAS[camera].copy(), np.ones((240, 320))
    assert np.array_equal(motion_weights(flow), wanted)
    flow[100:120, 60:70] += 4
    wanted[100:120, 60:70] = 11
    assert np.array_equal(motion_weights(flow), wanted)


def test_many_things_share_half_of_the_frames_weight():
    flow = CAMERAS["fixed"].copy()
    flow[::4, ::4] = 3
    assert motion_weights(flow).mean() == pytest.approx(1.5)


@pytest.mark.parametrize("size", [(1, 1), (3, 50), (64, 64)])
def test_tiny_or_unknown_flow_has_plain_weights(size):
    assert np.array_equal(motion_weights(np.full((*size, 2), np.nan, np.float32)), np.ones(size))
