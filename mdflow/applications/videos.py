"""From frames at their own times to evenly spaced ones, a frame at a time."""

from collections.abc import Callable, Iterable, Iterator
from fractions import Fraction
from itertools import pairwise, repeat

import cv2
import numpy as np

from mdflow.applications.inputs import Predict
from mdflow.applications.interpolate import Interpolator, ToRGB
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.decoding.times import differ, usual_gap

Timed = tuple[float, np.ndarray]  # seconds, and a frame
Say = Callable[[str], object]

ROUNDING = 1e-3  # seconds by which a container's times may be off
PAUSE, PAUSE_FRAMES = 0.5, 4  # seconds, and usual gaps: a gap longer than both is no dropped frame
LONGEST_REPEAT, MOST_REPEATS = 0.17, 10  # seconds, and frames: what is shown for longer stands still
CODING_NOISE = 8.0  # gray levels by which compression may change a block of a repeated frame
LEAST_STEP = 3.0  # gray levels by which motion changes some block
SMALL_SHARE = 0.25  # of the steps before and after it: a change below this is no motion


def frame_rate(seconds: np.ndarray) -> Fraction:
    """The usual rate of frames with these times: a whole or an NTSC one, if rounding explains the difference."""
    gaps = np.diff(seconds)
    gap = usual_gap(gaps)
    if gap > PAUSE / 2 and differ(gaps, gap).mean() >= 0.5:  # mostly pauses, as in a screen recording
        gap = max(float(gaps[gaps > 0].min()), 1 / 60)
    whole, count = max(round(1 / gap), 1), (~differ(gaps, gap)).sum()
    common = min(Fraction(whole), Fraction(1000 * whole, 1001), key=lambda rate: abs(1 / rate - gap))
    return common if abs(1 / common - gap) * count < ROUNDING * (1 + len(gaps) - count) else Fraction(1 / gap)


def change(image1: np.ndarray, image2: np.ndarray) -> float:
    """The most that the mean of a block of 8x8 differs between two images of 8 or 10 bits, in gray levels of 8."""
    means = cv2.blur(cv2.subtract(image1, image2, dtype=cv2.CV_16S), (8, 8))
    return cv2.norm(means, cv2.NORM_INF) / (1 if image1.dtype == np.uint8 else 4)


def without_repeats(frames: Iterable[Timed], say: Say) -> Iterator[Timed]:
    """The frames but for those that show the one before again in the midst of motion, as animation on twos does."""
    waiting: list[Timed] = []
    step_before, noise, count = np.inf, 0.0, 0
    for time, image in frames:
        if waiting:
            step = change(waiting[0][1], image)
            brief = len(waiting) <= 2 or (time - waiting[0][0] < LONGEST_REPEAT and len(waiting) <= MOST_REPEATS)
            motion = min(step, step_before)
            if brief and len(waiting) > 1 and motion >= LEAST_STEP and noise <= SMALL_SHARE * motion:
                count += len(waiting) - 1
                del waiting[1:]
            elif brief and step_before >= LEAST_STEP and step <= min(CODING_NOISE, SMALL_SHARE * step_before):
                waiting.append((time, image))
                noise = max(noise, step)
                continue
            step_before = step
        yield from waiting
        waiting, noise = [(time, image)], 0.0
    yield from waiting
    if count:
        say(f"{count} repeated frame(s) were replaced by frames in between; --keep-repeats keeps them.")


def with_pauses(frames: Iterable[Timed], gap: float, say: Say) -> Iterator[Timed]:
    """The frames, usually `gap` seconds apart; one before a pause comes again at its end, so that nothing creeps."""
    last = None
    for frame in frames:
        if last and frame[0] - last[0] > max(PAUSE, PAUSE_FRAMES * gap):
            say(f"The frame times are uneven: through pauses of more than {PAUSE} s the picture is held.")
            yield frame[0] - gap, last[1]
        yield (last := frame)


def at_rate(
    frames: Iterable[Timed], rate: Fraction, predict: Predict, length: float, to_rgb: ToRGB = rgb_arrays
) -> Iterator[np.ndarray]:
    """Evenly spaced frames for `length` seconds, from two or more; that before a cut is held, and so is the last."""
    count, rounding = 0, min(ROUNDING, 0.25 / rate)
    for (start, image1), (end, image2) in pairwise(frames):
        between, moves = None, not np.array_equal(image1, image2)
        while (time := count / rate) < end - rounding:
            if moves and time > start + rounding:
                between = between or Interpolator(image1, image2, predict, to_rgb)
            yield image1 if between is None or between.is_cut else between((time - start) / (end - start))
            count += 1
    yield from repeat(image2, max(round(length * rate), 1) - count)
