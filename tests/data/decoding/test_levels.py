"""Pictures of more than 8 bits: what becomes black and white, the same for all frames."""

import logging

import numpy as np
import pytest

from mdflow.data.decoding.levels import Levels, choose_levels, levels_of_sequence, to_8_bits
from mdflow.errors import InputError

SCENE = np.kron(np.random.default_rng(0).random((20, 30)), np.ones((8, 8)))  # in [0,1], patches of one value


@pytest.mark.parametrize(
    ("pixels", "expected"),
    [
        (30000 + 1000 * SCENE, Levels(30000, 31000)),  # a thermal camera
        (4095 * SCENE, Levels(0, 4095)),  # 12 bits of a microscope
        (255 * SCENE, Levels(0, 255)),  # 8 bits in a file of 16
        (65535 * SCENE, None),
        (20000 + 20000 * SCENE, None),  # a flat photograph, as it was ever read
        (np.full((20, 30), 300), None),
    ],
)
def test_levels_of_16_bits(pixels, expected):
    found = choose_levels([pixels.astype(np.uint16)])
    if expected is None:
        assert found is None
    else:
        assert (found.black, found.white) == pytest.approx((expected.black, expected.white), abs=10)


@pytest.mark.parametrize(
    ("pixels", "black", "white"),
    [
        ((-500 + 900 * SCENE).astype(np.int16), -500, 400),
        ((255 * SCENE).astype(np.float32), 0, 255),
        (3 * SCENE - 1, -1, 2),
        ((1e6 + 1e5 * SCENE).astype(np.uint32), 1e6, 1.1e6),
    ],
)
def test_levels_of_other_types(pixels, black, white):
    found = choose_levels([pixels])
    assert (found.black, found.white) == pytest.approx((black, white), abs=0.01 * (white - black))
    assert len(np.unique(to_8_bits(pixels, found))) > 180


def test_floats_from_0_to_1_are_taken_as_they_are():
    assert choose_levels([SCENE]) is None
    assert np.abs(to_8_bits(SCENE, None) - 255 * SCENE).max() <= 0.5


def test_a_photograph_with_lamps_at_night_stays_dark():
    night = (3000 * np.stack([SCENE, SCENE[::-1], SCENE], axis=2)).astype(np.uint16)
    night[20:25, 20:25] = 60000, 50000, 30000
    assert choose_levels([night]) is None
    assert choose_levels([np.repeat(night[..., :1], 3, axis=2)]).white < 10000  # gray: a thermal camera


def test_the_whole_range_is_divided_as_ever():
    values = np.arange(2**16, dtype=np.uint16)
    assert np.array_equal(to_8_bits(values, None), (values.astype(int) + 128) // 257)


def test_defects_text_and_missing_pixels_do_not_take_the_gray_levels():
    frame = (30000 + 1000 * SCENE).astype(np.uint16)
    frame[::9, ::7], frame[5, :] = 65000, 12  # hot pixels, a dead row
    frame[40:60] = 0  # no data
    frame[10:14, 10:40] = 50000  # burnt-in text
    found = choose_levels([frame])
    assert 1000 < found.white - found.black < 3000


def test_missing_floats_are_black_and_do_not_count():
    picture = 3 * SCENE + 5
    picture[:40] = np.nan
    found = choose_levels([picture])
    assert (found.black, found.white) == pytest.approx((5, 8), abs=0.1)
    assert (to_8_bits(picture, found)[:40] == 0).all()
    assert choose_levels([np.full((4, 4), np.nan)]) is None


def test_a_sequence_has_one_stretch_and_says_it_once(caplog):
    def read(number):
        if number == 0:
            raise InputError("the first is damaged")
        return (20000 + 10 * number + 500 * SCENE).astype(np.uint16)

    with caplog.at_level(logging.WARNING):
        found = levels_of_sequence("thermal", 100, read)
    assert found.black == pytest.approx(20140, abs=10) and found.white == pytest.approx(21490, abs=10)
    assert [record.message for record in caplog.records] == [found.sentence("thermal")]


@pytest.mark.parametrize(
    ("kind", "height", "shading"), [(np.uint16, 6000, 0), (np.uint16, -6000, 0), (np.float32, 6000, 1)]
)
def test_a_few_spots_on_an_empty_background_are_not_clipped(kind, height, shading):
    y, x = np.mgrid[:200, :300]
    spots = sum(np.exp(-((x - place) ** 2 + (y - place) ** 2) / 6) for place in (50, 120))
    frame = 20000 + shading * x + height * spots + np.random.default_rng(0).normal(0, 10, x.shape)
    found = choose_levels([frame.astype(kind)])
    assert found.white - found.black == pytest.approx(6000, rel=0.05)
