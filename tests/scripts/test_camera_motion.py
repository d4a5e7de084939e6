"""A camera's motion that is added to a pair."""

import cv2
import numpy as np
import pytest

from mdflow.data.augment.hard_views import at_rest
from mdflow.data.sample import Sample
from mdflow.ops.directions import warp
from scripts.make_weights.students.camera_motion import filmed, followed

NOISE = np.random.default_rng(0).normal(size=(160, 224, 3)).astype(np.float32)
IMAGE = np.clip(128 + 400 * cv2.GaussianBlur(NOISE, (0, 0), 3), 0, 255).astype(np.uint8)
FLOW = np.full((160, 224, 2), (8, -4), np.float32)
PAIR = Sample("pair", IMAGE, np.roll(IMAGE, (-4, 8), (0, 1)), flow12=FLOW, valid1=np.indices((160, 224))[1] > 9)


def test_the_camera_moves_where_a_flow_ends_not_where_it_starts():
    assert followed(FLOW, np.array([[2.0, 0, 1], [0, 2, 0]]))[20, 10].tolist() == [27, 12]


@pytest.mark.parametrize("alone", [0, 1])
@pytest.mark.parametrize("seed", range(3))
def test_the_new_flow_leads_to_the_new_frame(alone, seed):
    made = filmed(at_rest(PAIR) if alone else PAIR, np.random.default_rng(seed))
    along, old = (
        np.abs(warp(made.image2.astype(np.float32), flow) - made.image1)[50:-50, 50:-50].mean()
        for flow in (made.flow12, FLOW * (1 - alone))
    )
    assert along < 0.6 and old > 2 * along
    assert made.known1[:, :10].all() == bool(alone)
