"""Blocks that a codec copies in place: in samples, and in the mask of pseudo-labels."""

import numpy as np
import torch

from mdflow.data.augment._copied_blocks import with_copied_blocks, without_copied_labels
from mdflow.data.sample import Sample


def pan(step, sky_step):
    """A pair with a faint sky above rough ground, each with its own motion, and the flow that the frames show."""
    rng = np.random.default_rng(0)
    picture = np.vstack([rng.integers(200, 202, (64, 200)), rng.integers(0, 255, (66, 200))]).astype("u1")
    two = np.vstack([np.roll(picture[:64], sky_step, 1), np.roll(picture[64:], step, 1)])
    flow = np.zeros((130, 200, 2), "f4")
    flow[:64, :, 0], flow[64:, :, 0] = sky_step, step
    return Sample("", np.dstack([picture] * 3), np.dstack([two] * 3), flow, flow21=-flow)


def test_a_sample_keeps_blank_blocks_in_place_and_lets_texture_move():
    pair = pan(5, 5)
    one, two = (torch.from_numpy(image).permute(2, 0, 1) for image in (pair.image1, pair.image2))
    for seed in range(6):
        copied = with_copied_blocks(one, two, np.random.default_rng(seed))
        assert torch.equal(copied[:, :64], one[:, :64]) and not torch.equal(copied[:, :64], two[:, :64])
        assert torch.equal(copied[:, 64:], two[:, 64:])


def test_a_sky_that_stands_in_a_pan_loses_its_labels_both_ways():
    pair = without_copied_labels(pan(5, 0))
    for valid in (pair.valid1, pair.valid2):
        assert not valid[:50].any() and valid[64:].all()


def test_a_sky_keeps_its_labels_if_they_move_or_the_camera_is_fixed():
    assert without_copied_labels(pan(5, 5)).valid1.all()
    assert without_copied_labels(pan(0, 0)).valid1.all()
