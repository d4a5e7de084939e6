"""The one measure of whether two frames have anything to do with each other."""

from pathlib import Path

import cv2
import numpy as np
import pytest
from films import particles

from mdflow import read_image
from mdflow.data.cuts import compare_frames

ROOT = Path(__file__).parents[2]
ROOM, ROAD = (read_image(next((ROOT / "data" / name).rglob("*_10.jpg"))) for name in ("room_test", "drive_test"))
SIZE = 216, 384


def view(scene, shift=0, degrees=0, zoom=1):
    matrix = cv2.getRotationMatrix2D((196, 144), degrees, zoom)
    return cv2.warpAffine(scene, matrix, scene.shape[1::-1])[36:252, 4 + shift : 388 + shift].copy()


def noisy(frame, deviation, seed):
    return np.clip(frame + np.random.default_rng(seed).normal(0, deviation, frame.shape), 0, 255).astype(np.uint8)


def with_banner(frame, number):
    """A logo, and over the lowest quarter a headline with a line of text that runs."""
    frame[-54:] = 120, 30, 20
    for text, place, size in ("TV 9", (310, 26), 0.8), ("HEADLINE OF TODAY", (4, 186), 0.9):
        cv2.putText(frame, text, place, 0, size, (255, 255, 255), 2, cv2.LINE_AA)
    cv2.putText(frame, "rain in the north, sun in the south, wind at sea", (-9 * number, 209), 0, 0.5, (255, 255, 0))
    return frame


def with_bars(frame, number):
    frame[:, :130] = frame[:, -130:] = 16
    return frame


def with_hot_spot(frame, number):
    deep = 20000 + 2 * frame[..., 1].astype(np.uint16)
    deep[48:54, 48:54] = 65535
    return deep


def with_holes(frame, number):
    floats = frame[..., 1] / 1000
    floats[9, 9], floats[99, 99] = np.nan, np.inf
    return floats


CHANGES = {
    "plain": lambda frame, number: frame,
    "banner": with_banner,
    "bars": with_bars,
    "hot spot": with_hot_spot,
    "floats": with_holes,
    "gray, then colour": lambda frame, number: frame if number else frame[..., 1],
    "8 bits, then 16": lambda frame, number: 257 * frame.astype(np.uint16) if number else frame,
    "alpha": lambda frame, number: cv2.cvtColor(frame, cv2.COLOR_RGB2RGBA),
    "noise": lambda frame, number: noisy(frame, 15, number),
    "defocus": lambda frame, number: cv2.GaussianBlur(frame, (0, 0), 4),
    "flash": lambda frame, number: cv2.add(frame, np.full_like(frame, 60 * number)),
}


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize(("second", "is_cut"), [(view(ROOM, 12), False), (view(ROAD), True)], ids=["pan", "cut"])
def test_nothing_that_lies_over_the_frames_changes_the_answer(change, second, is_cut):
    frames = (CHANGES[change](frame.copy(), number) for number, frame in enumerate([view(ROOM), second]))
    assert compare_frames(*frames).is_cut is is_cut


@pytest.mark.parametrize("scene", [ROOM, ROAD], ids=["room", "road"])
@pytest.mark.parametrize("motion", [{"shift": 120}, {"degrees": 25}, {"zoom": 1.3}], ids=str)
def test_fast_motion_with_its_blur_is_no_cut(scene, motion):
    frames = view(scene), cv2.blur(view(scene, **motion), (9, 1))
    assert not compare_frames(*frames).is_cut and not compare_frames(*frames[::-1]).is_cut


def test_a_fast_pan_is_measured():
    assert compare_frames(view(ROOM), view(ROOM, 100)).motion == pytest.approx(100, abs=3)


def test_a_pan_over_tiles_is_no_cut():
    rows, columns = np.indices((300, 500))
    tiles = 50 + 150 * ((rows // 23 + columns // 23) % 2)
    assert not compare_frames(noisy(tiles[:216, :384], 2, 0), noisy(tiles[11:227, 30:414], 2, 1)).is_cut


@pytest.mark.parametrize("level", [4, 120])
@pytest.mark.parametrize("deviation", [2, 12])
@pytest.mark.parametrize("kind", ["white", "smeared", "16 bits"])
def test_the_noise_on_a_blank_wall_is_no_cut(level, deviation, kind):
    frames = [noisy(np.full(SIZE, level), deviation, seed) for seed in (0, 1)]
    if kind == "smeared":
        frames = [cv2.GaussianBlur(frame, (0, 0), 0.8) for frame in frames]
    assert not compare_frames(*(4 * one.astype(np.uint16) if kind == "16 bits" else one for one in frames)).is_cut


@pytest.mark.parametrize("size", [(160, 160), (768, 1024)])
@pytest.mark.parametrize("glare", [0, 220])
def test_particles_go_with_their_second_exposure_alone(size, glare):
    first, second, other = (particles(seed, shift, size, glare) for seed, shift in ((0, 0), (0, 7), (1, 0)))
    assert not compare_frames(first, second).is_cut and compare_frames(first, other).is_cut


@pytest.mark.parametrize("size", [(1, 1), (2, 900), (40, 3000), (3000, 33), (32, 32)])
def test_frames_of_any_shape_are_compared(size):
    frame = cv2.resize(ROOM, size[::-1]) // 2 + 100
    assert not compare_frames(frame, frame).is_cut and compare_frames(frame, 0 * frame).is_cut
