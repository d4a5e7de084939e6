"""What is put into a labelled pair moves as its label says."""

import cv2
import numpy as np
import pytest

from mdflow.ops.arrays import pixel_grid
from mdflow.ops.directions import warp
from scripts.make_weights.scenes.additions import with_bends
from scripts.make_weights.scenes.distractors import add_wall
from scripts.make_weights.scenes.occluders import cluttered, encoded, smeared, with_bands, with_fence, with_subtitles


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


TEXTURE = cv2.resize(np.random.default_rng(0).integers(0, 256, (28, 38, 3), np.uint8), (304, 224))
IMAGES, FLOW = np.array([TEXTURE, np.roll(TEXTURE, 5, 1)]), np.full((224, 304, 2), (5, 0), np.float32)


def fits_best(one, two, flow, where):
    """Whether the images are more alike along the flow than half a pixel beside it."""
    beside = np.float32([(0, 0), (0.5, 0), (-0.5, 0), (0, 0.5), (0, -0.5)])
    misfits = [np.abs(warp(two.astype("f4"), flow + step) - one).mean(2)[where].clip(0, 8).mean() for step in beside]
    return misfits[0] < min(misfits[1:])


@pytest.mark.parametrize("seed", range(4))
def test_a_wall_moves_as_its_label_says(seed):
    images, flow = list(IMAGES.copy()), FLOW.copy()
    add_wall(images, flow, 12, np.random.default_rng(seed))
    assert fits_best(*images, flow, (images[0] != TEXTURE).any(2))


@pytest.mark.parametrize("seed", range(4))
def test_clutter_moves_as_its_label_says(seed):
    pair = *IMAGES, FLOW.transpose(2, 0, 1), np.zeros((224, 304), bool)
    one, two, flow, known = cluttered(pair, [TEXTURE], np.random.default_rng(seed))
    assert fits_best(one, two, flow.transpose(1, 2, 0), known)


def test_encoded_frames_keep_their_order_and_lose_more_where_coarser():
    fine, coarse = (np.abs(np.array(encoded(tuple(IMAGES), level), int) - IMAGES).mean() for level in (18, 32))
    assert 0 < fine < coarse < 12


def painted(places):
    """An image whose red and green are twice these coordinates, and whose blue marks what is clear of the border."""
    inside = [((one > 3) & (one < np.array([120, 96]) - 4)).all(-1) for one in (places, pixel_grid((96, 120)))]
    return np.dstack([2 * places, 255 * (inside[0] & inside[1])]).round().clip(0, 255).astype(np.uint8)


def ragged_pair(rng, unknown):
    places, onwards = pixel_grid((96, 120)), np.array([[0.9, 0.08, 6], [-0.07, 1.1, -3]])
    valid = cv2.resize(rng.normal(size=(9, 11)), (120, 96), interpolation=cv2.INTER_CUBIC) > -0.2
    flow = np.where(valid[..., None], cv2.transform(places, onwards) - places, np.float32(unknown))
    second = painted(cv2.transform(places, cv2.invertAffineTransform(onwards)))
    return painted(places), second, flow.transpose(2, 0, 1), valid


@pytest.mark.parametrize("unknown", [0, 500, 1e10, np.nan])
def test_every_valid_label_of_a_bent_pair_leads_to_the_same_point(unknown):
    for rng in map(np.random.default_rng, range(6)):
        one, two, flow, valid = with_bends(ragged_pair(rng, unknown), rng)
        assert (np.abs(flow[:, valid]) < 100).all()
        ends = pixel_grid(valid.shape) + np.where(valid, flow, 0).transpose(1, 2, 0).astype(np.float32)
        back = cv2.remap(two.astype(np.float32), ends, None, cv2.INTER_LINEAR)
        seen = valid & (one[..., 2] > 254.9) & (back[..., 2] > 254.9)
        errors = np.abs(back - one)[seen][:, :2] / 2
        assert seen.mean() > 0.15
        assert errors.mean() < 0.25 and errors.max() < 1  # what rounding the colours costs


def test_the_mask_bends_with_frame_1():
    for rng in map(np.random.default_rng, range(6)):
        pair = ragged_pair(rng, 0)
        one, _, _, valid = with_bends(pair, rng)
        inside = one[..., 2] > 254.9
        x, y = (one[inside][:, :2] / 2).round().astype(int).T
        mask = pair[3].astype(np.uint8)
        assert valid[inside][cv2.erode(mask, np.ones((5, 5)))[y, x] == 1].all()
        assert not valid[inside][cv2.dilate(mask, np.ones((3, 3)))[y, x] == 0].any()


@pytest.mark.parametrize("unknown", [0, 1e10, np.nan])
def test_sparse_labels_are_bent_as_dense_ones_are(unknown):
    rng = np.random.default_rng(0)
    valid, flow = rng.random((96, 120)) < 0.8, np.full((2, 96, 120), 20, np.float32)
    images = ragged_pair(rng, 0)[:2]
    dense, sparse = (*images, flow, np.ones_like(valid)), (*images, np.where(valid, flow, unknown), valid)
    (*_, whole, _), (*_, made, known) = (with_bends(pair, np.random.default_rng(1)) for pair in (dense, sparse))
    assert known.mean() > 0.1
    assert np.abs(made - whole)[:, known].max() < 0.05
