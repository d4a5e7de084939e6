"""Each geometric augmentation keeps a varying flow right and a ragged mask in its place.

Red and green tell where in frame 1 a point lies, so the augmented frames say what their label and mask have to be.
"""

from dataclasses import replace
from functools import partial

import cv2
import numpy as np
import pytest
import torch
from augmenting import as_sample, crop_of, only_geometry, view_of

from mdflow.config import AugmentConfig
from mdflow.data.augment import samples
from mdflow.data.augment.geometry import draw_geometry
from mdflow.data.batches import cut, label_planes, planes
from mdflow.data.sample import Sample
from mdflow.ops.arrays import pixel_grid

FRAME, SIZE = (96, 120), (64, 80)
LEVELS = 2  # of red and green for each pixel
ONWARDS = np.array([[0.9, 0.08, 6], [-0.07, 1.1, -3]])


@pytest.fixture(autouse=True)
def bare(monkeypatch):
    only_geometry(monkeypatch)
    monkeypatch.setattr(samples, "EXACT", 0)


def painted(places):
    """Blue marks what lies well inside of both frames."""
    inside = [((one > 3) & (one < np.array(FRAME[::-1]) - 4)).all(-1) for one in (places, pixel_grid(FRAME))]
    return np.dstack([LEVELS * places, 255 * (inside[0] & inside[1])]).round().clip(0, 255).astype(np.uint8)


def ragged_pair(rng, unknown):
    places = pixel_grid(FRAME)
    valid = cv2.resize(rng.normal(size=(9, 11)), FRAME[::-1], interpolation=cv2.INTER_CUBIC) > -0.2
    flow = np.where(valid[..., None], cv2.transform(places, ONWARDS) - places, np.float32(unknown))
    return Sample("", painted(places), painted(cv2.transform(places, cv2.invertAffineTransform(ONWARDS))), flow, valid)


def by_geometry(pair, rng):
    torch.manual_seed(int(rng.integers(99)))
    config = AugmentConfig(crop=SIZE, rotation=10, relative=3, flip_vertical=0.5)
    drawn = draw_geometry(1, FRAME, config, torch.device("cpu"))
    parts = label_planes(pair) | {"image1": planes(pair.image1) / 255, "image2": planes(pair.image2) / 255}
    moves = {"image1": drawn.image1, "image2": drawn.image2, "flow12": drawn.flow12, "valid1": drawn.mask1}
    return as_sample({name: move(parts[name][None].float()) for name, move in moves.items()})


AUGMENTATIONS = {
    "hard views": lambda pair, rng: view_of(pair, SIZE, rng),
    "plain crop": lambda pair, rng: crop_of(pair, SIZE, rng),
    "enlarged crop": lambda pair, rng: crop_of(pair, (128, 160), rng, shrink=0.5),
    "halved crop": lambda pair, rng: crop_of(pair, (44, 56), rng, shrink=2),
    "shrunk": lambda pair, rng: cut(pair, (70, 80), True, rng),
    "grown": lambda pair, rng: cut(pair, (130, 150), False, rng),
    "geometry": by_geometry,
}


@pytest.mark.parametrize("unknown", [0, 500, 1e10, np.nan])
@pytest.mark.parametrize("kind", AUGMENTATIONS)
def test_every_valid_label_leads_to_the_same_point(kind, unknown):
    for rng in map(np.random.default_rng, range(6)):
        pair = ragged_pair(rng, unknown)
        made = AUGMENTATIONS[kind](pair, rng)
        assert (np.abs(made.flow12[made.valid1]) < 100).all()
        ends = pixel_grid(made.valid1.shape) + np.where(made.valid1[..., None], made.flow12, 0).astype(np.float32)
        back = cv2.remap(made.image2.astype(np.float32), ends, None, cv2.INTER_LINEAR)
        seen = made.valid1 & (made.image1[..., 2] > 254.9) & (back[..., 2] > 254.9)
        errors = np.abs(back - made.image1)[seen][:, :2] / LEVELS
        assert seen.mean() > 0.15
        assert errors.mean() < 0.25 and errors.max() < 1  # what rounding the colours costs


@pytest.mark.parametrize("kind", AUGMENTATIONS)
def test_the_mask_moves_with_frame_1(kind):
    for rng in map(np.random.default_rng, range(6)):
        pair = ragged_pair(rng, 0)
        made = AUGMENTATIONS[kind](pair, rng)
        inside = made.image1[..., 2] > 254.9
        x, y = (made.image1[inside][:, :2] / LEVELS).round().astype(int).T
        mask, valid = pair.valid1.astype(np.uint8), made.valid1[inside]
        assert valid[cv2.erode(mask, np.ones((5, 5)))[y, x] == 1].all()
        assert not valid[cv2.dilate(mask, np.ones((3, 3)))[y, x] == 0].any()


@pytest.mark.parametrize("unknown", [0, 1e10, np.nan])
@pytest.mark.parametrize("kind", AUGMENTATIONS)
def test_sparse_labels_come_out_as_dense_ones_do(kind, unknown):
    rng = np.random.default_rng(0)
    valid, flow = rng.random(FRAME) < 0.8, np.full((*FRAME, 2), 20, np.float32)
    dense = replace(ragged_pair(rng, 0), flow12=flow, valid1=None)
    sparse = replace(dense, flow12=np.where(valid[..., None], flow, unknown), valid1=valid)
    whole, made = (AUGMENTATIONS[kind](pair, np.random.default_rng(1)) for pair in (dense, sparse))
    assert made.valid1.mean() > 0.1
    assert np.abs(made.flow12 - whole.flow12)[made.valid1].max() < 0.05


@pytest.mark.parametrize("make", [view_of, crop_of, partial(crop_of, shrink=0.5)])
@pytest.mark.parametrize(("horizontal", "vertical"), [(0, 0), (1, 0), (0, 1)])
def test_samples_are_flipped_as_the_settings_say(make, horizontal, vertical):
    pair = ragged_pair(rng := np.random.default_rng(0), 0)
    for _ in range(25):
        red, green, _ = make(pair, SIZE, rng, flip_horizontal=horizontal, flip_vertical=vertical).image1.transpose(
            2, 0, 1
        )
        assert (np.diff(red, axis=1).mean() < 0, np.diff(green, axis=0).mean() < 0) == (horizontal, vertical)
