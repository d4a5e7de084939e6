"""What is put into a labelled pair moves as its label says."""

import cv2
import numpy as np
import pytest

from mdflow.ops.directions import warp
from scripts.make_weights.scenes.occluders import smeared, with_bands, with_fence, with_subtitles


def pan():
    image = cv2.resize(np.random.default_rng(0).integers(60, 200, (40, 56, 3), np.uint8), (224, 160))
    flow = np.float32([7, 0])[:, None, None] + np.zeros((160, 224), np.float32)
    return image, np.roll(image, 7, axis=1), flow, np.ones((160, 224), bool)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("add", [with_fence, with_subtitles])
def test_a_thing_in_front_moves_as_its_label_says(add, seed):
    one, two, flow, _ = add(pan(), np.random.default_rng(seed))
    thing = (flow != pan()[2]).any(0)
    assert thing.sum() > 100
    assert np.median(np.abs(warp(two, flow.transpose(1, 2, 0)).astype(float) - one)[thing]) < 4


def test_bands_of_light_lie_at_other_rows_in_each_frame():
    pairs = [with_bands(pan(), np.random.default_rng(seed)) for seed in range(4)]
    light = np.array([pair[:2] for pair in pairs]).mean((3, 4)) / pan()[0].mean((1, 2))
    assert np.abs(light[:, 0] - light[:, 1]).mean() > 0.02
    assert np.array_equal(pairs[0][2], pan()[2])


def test_a_dot_is_smeared_along_its_way_to_both_sides():
    image = np.zeros((160, 224, 3), np.uint8)
    image[80, 100] = 255
    rows, columns = np.nonzero(smeared(image, 4 * pan()[2].transpose(1, 2, 0), 0.5)[..., 0])
    assert set(rows) == {80}
    assert (columns.min(), columns.max()) == (93, 107)
