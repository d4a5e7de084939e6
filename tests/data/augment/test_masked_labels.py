"""Each geometric augmentation keeps a varying flow right and a ragged mask in its place.

Red and green tell where in frame 1 a point lies, so the augmented frames say what their label and mask have to be.
"""

from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch

from mdflow.config import AugmentConfig
from mdflow.data.augment import copy_paste, hard_views
from mdflow.data.augment.hard_views import HardViews
from mdflow.data.augment.plain_crops import enlarged_crop, plain_crop
from mdflow.data.batches import cut, label_planes, planes
from mdflow.data.sample import Sample
from mdflow.labels.samples import LabelSamples
from mdflow.ops.arrays import pixel_grid
from mdflow.training.augment import draw_geometry
from scripts.make_weights.scenes.additions import with_bends
from scripts.make_weights.students.camera_motion import filmed

FRAME, SIZE = (96, 120), (64, 80)
LEVELS = 2  # of red and green for each pixel
ONWARDS = np.array([[0.9, 0.08, 6], [-0.07, 1.1, -3]])


@pytest.fixture(autouse=True)
def only_geometry(monkeypatch):
    for name in ("WALLED", "SHADOWED", "VIGNETTED", "THINGS"):
        monkeypatch.setattr(copy_paste, name, 0)
    monkeypatch.setattr(hard_views, "EXACT", 0)
    monkeypatch.setattr(copy_paste, "recoloured", lambda images, _: map(copy_paste.halved, images))


def painted(places):
    """Blue marks what lies well inside of both frames."""
    inside = [((one > 3) & (one < np.array(FRAME[::-1]) - 4)).all(-1) for one in (places, pixel_grid(FRAME))]
    return np.dstack([LEVELS * places, 255 * (inside[0] & inside[1])]).round().clip(0, 255).astype(np.uint8)


def ragged_pair(rng, unknown):
    places = pixel_grid(FRAME)
    valid = cv2.resize(rng.normal(size=(9, 11)), FRAME[::-1], interpolation=cv2.INTER_CUBIC) > -0.2
    flow = np.where(valid[..., None], cv2.transform(places, ONWARDS) - places, np.float32(unknown))
    return Sample("", painted(places), painted(cv2.transform(places, cv2.invertAffineTransform(ONWARDS))), flow, valid)


def as_sample(batch):
    one, two, flow, valid = (batch[name].permute(1, 2, 0).numpy() for name in ("image1", "image2", "flow12", "valid1"))
    return Sample("", one, two, flow, valid[..., 0] > 0)


def by_geometry(pair, rng):
    torch.manual_seed(int(rng.integers(99)))
    config = AugmentConfig(crop=SIZE, rotation=10, relative=3, flip_vertical=0.5)
    drawn = draw_geometry(1, FRAME, config, torch.device("cpu"))
    parts = label_planes(pair) | {"image1": planes(pair.image1), "image2": planes(pair.image2)}
    moves = {"image1": drawn.image1, "image2": drawn.image2, "flow12": drawn.flow12, "valid1": drawn.mask1}
    return as_sample({name: move(parts[name][None].float())[0] for name, move in moves.items()})


def by_bends(pair, rng):
    one, two, flow, known = with_bends((pair.image1, pair.image2, pair.flow12.transpose(2, 0, 1), pair.known1), rng)
    return Sample("", one, two, flow.transpose(1, 2, 0), known)


AUGMENTATIONS = {
    "hard views": lambda pair, rng: HardViews([pair], SIZE, 0, colour=0).sample(int(rng.integers(99))),
    "collages": lambda pair, rng: as_sample(copy_paste.Collages([pair], SIZE, 0)[int(rng.integers(99))]),
    "plain crop": lambda pair, rng: as_sample(plain_crop(pair, SIZE, rng)),
    "enlarged crop": lambda pair, rng: as_sample(enlarged_crop(pair, (128, 160), rng)),
    "shrunk": lambda pair, rng: cut(pair, (70, 80), True, rng),
    "grown": lambda pair, rng: cut(pair, (130, 150), False, rng),
    "camera": filmed,
    "geometry": by_geometry,
    "bends": by_bends,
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


@pytest.mark.parametrize(("plain", "enlarged"), [(False, 0), (True, 0), (True, 1)])
@pytest.mark.parametrize(("horizontal", "vertical"), [(0, 0), (1, 0), (0, 1)])
def test_samples_are_flipped_as_the_settings_say(plain, enlarged, horizontal, vertical):
    config = AugmentConfig(crop=SIZE, colour=0, flip_horizontal=horizontal, flip_vertical=vertical)
    samples = LabelSamples([ragged_pair(np.random.default_rng(0), 0)], config, 0, enlarged)
    for number in range(25):
        red, green, _ = samples[number, 0, plain]["image1"].float()
        assert (red.diff(dim=1).mean() < 0, green.diff(dim=0).mean() < 0) == (horizontal, vertical)
