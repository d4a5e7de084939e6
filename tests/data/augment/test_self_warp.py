"""Pairs with exact labels that are made of the footage."""

import cv2
import numpy as np
import pytest

from mdflow.data.augment.self_warp import bent, restaged
from mdflow.data.sample import Sample
from mdflow.ops.directions import warp

IMAGE = cv2.resize(np.random.default_rng(0).integers(0, 256, (24, 32, 3), np.uint8), (256, 192))
FLOW = np.tile(np.float32([8, 0]), (192, 256, 1))


def misfit(pair):
    return np.abs(warp(pair.image2.astype(np.float32), pair.flow12) - pair.image1).mean(2)


def test_a_wrong_label_becomes_a_right_one():
    wrong = Sample("still", IMAGE, IMAGE, flow12=FLOW, valid1=np.zeros((192, 256), bool))
    made = bent(wrong, 1.5)
    assert np.allclose(made.flow12, 1.5 * FLOW) and made.known1.all()
    assert misfit(made)[:, :-13].max() < 1 < misfit(wrong).mean()


@pytest.mark.parametrize("seed", range(4))
def test_things_move_as_labelled_and_the_footage_stays_as_it_was(seed):
    pair = Sample("pan", IMAGE.copy(), np.roll(IMAGE, 8, 1), flow12=FLOW.copy())
    made = restaged(pair, np.random.default_rng(seed))
    things = made.flow12[..., 1] != 0
    assert things.mean() > 0.005
    assert np.median(misfit(made)[things]) < 8 and np.median(misfit(made)[~things]) < 2
    assert np.array_equal(pair.image1, IMAGE) and np.array_equal(pair.flow12, FLOW)
