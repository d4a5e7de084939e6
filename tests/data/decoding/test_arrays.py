"""Pictures as programs hold them become what a network takes."""

import numpy as np
import pytest
from PIL import Image

from mdflow.data.decoding.arrays import rgb_arrays

RGB = np.random.default_rng(0).integers(0, 256, (40, 50, 3), np.uint8)
GRAY = RGB[..., 0]


@pytest.mark.parametrize(
    ("image", "expected"),
    [
        (RGB, RGB),
        (np.dstack([RGB, GRAY]), RGB),
        (GRAY, GRAY),
        (GRAY[..., None], GRAY),
        (RGB / 255, RGB),
        (RGB.astype(np.float32), RGB),
        (RGB.astype(int), RGB),
        (RGB * np.uint16(257), RGB),
        (GRAY > 127, 255 * (GRAY > 127)),
        (Image.fromarray(RGB), RGB),
        (Image.fromarray(GRAY), GRAY),
        (Image.fromarray(GRAY * np.uint16(257)), GRAY),
        (Image.fromarray(RGB).convert("RGBA"), RGB),
    ],
    ids=["RGB", "RGBA", "gray", "one channel", "[0,1]", "floats", "integers", "16 bits", "bool", "P", "PL", "PI", "PA"],
)
def test_every_kind_of_picture_becomes_rgb(image, expected):
    (found,) = rgb_arrays(image)
    expected = expected if expected.ndim == 3 else np.repeat(expected[..., None], 3, axis=2)
    assert found.dtype == np.uint8 and np.array_equal(found, expected)


def test_a_pair_of_few_levels_is_stretched_alike():
    first = (GRAY.astype(np.uint16) << 1) + 30000
    second = first + 200
    image1, image2 = rgb_arrays(first, second)
    assert np.ptp(image1) > 150
    assert image2.mean() - image1.mean() > 40


def test_missing_pixels_are_black():
    image = RGB / 255
    image[3:9] = np.nan
    (found,) = rgb_arrays(image)
    assert (found[3:9] == 0).all() and np.array_equal(found[9:], RGB[9:])
