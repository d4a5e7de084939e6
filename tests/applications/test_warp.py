"""mdflow.warp against whole shifts and against PyTorch's sampling."""

import numpy as np
import pytest

from mdflow import InputError, warp
from mdflow.ops import geometry
from mdflow.ops.confidence import planes


@pytest.mark.parametrize("kind", ["bool", "uint8", "uint16", ">u2", "int32", "float16", "float32", "float64"])
@pytest.mark.parametrize("channels", [(), (1,), (3,), (6,)])
def test_a_shift_is_undone_in_the_images_own_type(kind, channels):
    image1 = (np.random.default_rng(0).integers(0, 3, (9, 12, *channels)) * 101).astype(kind)
    warped, outside = warp(np.roll(image1, (-1, 2), (0, 1)), np.tile([2, -1], (9, 12, 1)), return_outside=True)
    assert (warped.dtype, warped.shape) == (image1.dtype, image1.shape)
    assert np.array_equal(warped[1:, :-2], image1[1:, :-2])
    assert np.array_equal(~outside, np.pad(np.ones((8, 10)), ((1, 0), (0, 2))))
    assert not warped[outside].any()


@pytest.mark.parametrize("hole", [np.nan, np.inf])
@pytest.mark.parametrize(("kind", "channels"), [("float32", ()), ("float64", (5,))])
@pytest.mark.parametrize("shift", [2, 1.5, 2.3])
def test_holes_move_and_neither_grow_nor_darken_their_neighbours(hole, kind, channels, shift):
    depth = np.where(np.random.default_rng(0).random((12, 16, *channels)) < 0.2, hole, 7).astype(kind)
    np.testing.assert_allclose(warp(depth, np.full((12, 16, 2), shift))[:-3, :-3], depth[2:-1, 2:-1], rtol=1e-5)


@pytest.mark.parametrize("kind", ["uint8", "uint16", "int16", "int32", "int64"])
@pytest.mark.parametrize("look", ["regions", "speckled", "coloured"])
def test_a_map_of_classes_takes_the_nearest_one(kind, look):
    random = np.random.default_rng(0)
    regions = random.integers(0, 120, (8, 10, *[3] * (look == "coloured"))).repeat(6, 0).repeat(6, 1)
    classes = (10 * random.integers(0, 5, (48, 60)) if look == "speckled" else regions).astype(kind)
    warped = warp(classes, np.tile([1.4, 2.5], (48, 60, 1)))
    assert warped.dtype == kind and np.array_equal(warped[:-3, :-1], classes[3:, 1:])
    assert not warped[-3:].any() and not warped[:, -1].any()


def test_large_numbers_of_instances_stay_exact():
    numbers = 2**60 + np.arange(24).reshape(4, 6)
    assert np.array_equal(warp(numbers, np.full((4, 6, 2), 0.3)), numbers)


@pytest.mark.parametrize("kind", ["uint8", "uint16", "int16"])
@pytest.mark.parametrize("look", ["ramp", "spot on black"])
def test_a_picture_of_integers_is_interpolated(kind, look):
    y, x = np.indices((48, 60))
    picture = (4 * x if look == "ramp" else 250 * np.exp(-((x - 30) ** 2 + (y - 20) ** 2) / 30)).astype(kind)
    expected = picture[:, :-1] / 2 + picture[:, 1:] / 2
    assert np.abs(warp(picture, np.tile([0.5, 0], (48, 60, 1)))[:, :-1] - expected).max() <= 0.5


def test_the_caller_may_say_what_is_a_map_of_classes():
    step, flow = np.tile([0, 0, 10, 10], (2, 1)), np.tile([0.4, 0], (2, 4, 1))
    assert warp(step, flow, labels=False)[0, 1] == 4 == round(warp(step.astype(float), flow)[0, 1])
    assert warp(step.astype(float), flow, labels=True)[0, 1] == 0


def test_it_samples_as_the_training_does():
    rng = np.random.default_rng(0)
    image, flow = rng.random((20, 70, 3), np.float32), rng.normal(0, 3, (20, 70, 2)).astype(np.float32)
    assert (planes(warp(image, flow)) - geometry.warp(planes(image), planes(flow))).abs().max() < 1 / 32


@pytest.mark.parametrize(
    ("flow", "sentence"),
    [(np.zeros((2, 4, 6)), "for tensors"), (np.zeros((2, 3, 2)), "flow's size"), (np.full((4, 6, 2), np.nan), "NaN")],
)
def test_unusable_flows_are_refused(flow, sentence):
    with pytest.raises(InputError, match=sentence):
        warp(np.zeros((4, 6)), flow)
