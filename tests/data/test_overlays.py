"""A window shows what moves, not what changes in place."""

import cv2
import numpy as np
import pytest
from noisy import panning

from mdflow.data.large_frames import CELL, chances_of, windowed
from mdflow.data.sample import Sample

GROUND = panning(1, size=(720, 1280))[0] // 4 + 90
THING = cv2.resize(np.random.default_rng(0).integers(0, 255, (4, 3, 3), np.uint8), (20, 30))


def pair_with(number, place, step, text=None, scale=1.5):
    """A pair with a thing at a place (x, y), where its flow is 1; `text` is that of a timecode."""
    frames, flow = GROUND[None].repeat(2, 0), np.zeros((720, 1280, 2), np.float32)
    for time, frame in enumerate(frames, number):
        x, y = place[0] + time * step, place[1]
        frame[y : y + 30, x : x + 20], flow[y : y + 30, x : x + 20] = THING, 1
        if text:
            cv2.putText(frame, f"12:00:{time:02d}.{time * 40:03d}", text, 0, scale, (255, 255, 255), round(2.5 * scale))
    return Sample("", *frames, flow)


@pytest.mark.parametrize(("text", "scale"), [((20, 50), 1.5), ((30, 700), 3), ((40, 380), 1)], ids=str)
@pytest.mark.parametrize(("place", "step"), [((900, 350), 2), ((1000, 650), 1), ((900, 300), 25)], ids=str)
def test_a_timecode_does_not_draw_the_window(place, step, text, scale):
    for number in range(6):
        chances, _ = chances_of(pair := pair_with(number, place, step, text, scale))
        row, column = np.argwhere(pair.flow12[..., 0])[0] // CELL
        assert chances[row - 4 : row + 5, column - 4 : column + 5].sum() >= 5 / 6, number


def test_a_thing_in_the_margin_that_is_too_fast_to_be_followed_is_still_shown():
    assert sum(windowed(pair_with(number, (100, 40), 200), (240, 320)).flow12.any() for number in range(4)) >= 3
