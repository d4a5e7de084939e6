"""Pictures of more than 8 bits as 8: one stretch for all frames that belong together.

Thermal and microscope cameras write 16 bits and use a small part of them; divided by 257, a frame of theirs keeps a
handful of gray levels and its flow is lost. What uses its range, as photographs do, is divided as ever.

The order of choice: the whole 16 bits; the bits of a camera (8, 10, 12, 14), so that its pairs agree;
what the frames use.
"""

import logging
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from multiprocessing import parent_process

import cv2
import numpy as np

from mdflow.errors import InputError

WHITES = (1, 255, 1023, 4095, 16383, 65535)
"""What white is to cameras and programs, whatever type their files have; 1 for floats alone."""

ENOUGH, ENOUGH_OF_16_BITS = 1 / 2, 1 / 4
"""The share of black to white that frames must use to be divided by it. 128 gray levels of 256 cost FastFlowNet 3 % of
its accuracy, 64 of them 30 %; photographs of 16 bits that use no more are left as they are, dark."""

BULK = (1, 99)
"""Percentiles between which the greater part of a picture lies."""

FENCE = 1.5
"""How far beyond the bulk, in its widths, values of a gray picture still get a gray level of their own: burnt-in text
and the sun in a thermal picture do not. Colour is of photographs, whose lamps at night count. Spots on an empty
background, as stars and fluorescent beads are, count too."""

_COARSE, _TEXTURE = 6, 1.2
"""Texture varies over so many pixels by more than so many times what neighbours do; white noise by half."""

FRAMES_LOOKED_AT = 8

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Levels:
    """The values that become black and white."""

    black: float
    white: float

    def sentence(self, source: object) -> str:
        """What to say, once, of frames that are read so."""
        return (
            f"{source} has more than 8 bits and uses the values {self.black:.6g} to {self.white:.6g}: "
            "they are read as black to white, the same for all frames."
        )


def full_range(kind: np.dtype) -> Levels:
    """What black and white are where nothing else is known: a type's ends, for floats 0 and 1."""
    return Levels(0, 1) if kind.kind == "f" else Levels(np.iinfo(kind).min, np.iinfo(kind).max)


def choose_levels(frames: Iterable[np.ndarray]) -> Levels | None:
    """The stretch for all frames of a sequence, by some of them; None where the plain division serves.

    frames: (H,W) or (H,W,C) of one type. Single hot or dead pixels, NaN, and the ends of an integer type, which mark
    missing pixels, do not count.
    """
    found = [used_range(frame) for frame in frames if frame.dtype != np.uint8]
    found = [one for one in found if one is not None]
    if not found:
        return None
    black, white, kind = min(low for low, _, _ in found), max(high for _, high, _ in found), found[0][2]
    levels = camera_levels(black, white, kind) or Levels(black, white)
    return None if white <= black or levels == full_range(kind) else levels


def camera_levels(low: float, high: float, kind: np.dtype) -> Levels | None:
    """Black and white of the camera whose bits the values fill; None if they fill none."""
    whites = WHITES if kind.kind == "f" else WHITES[1:]
    white = next((white for white in whites if high <= white), None)
    if white is None or low < 0:
        return None
    if kind == np.uint16 and high - low >= ENOUGH_OF_16_BITS * WHITES[-1]:
        return full_range(kind)
    return Levels(0, white) if high - low >= ENOUGH * white else None


def used_range(frame: np.ndarray) -> tuple[float, float, np.dtype] | None:
    """The lowest and highest value that a frame uses, and its type; None if it holds nothing, or one colour alone."""
    kind = frame.dtype
    if frame.ndim == 3 and (frame == frame[..., :1]).all():
        frame = frame[..., 0]
    if (frame == frame[:1, :1]).all():
        return None
    filled = frame if kind == np.uint16 else without_gaps(frame)
    values = cv2.medianBlur(filled, 3)
    known = np.isfinite(values) if kind.kind == "f" else (values > np.iinfo(kind).min) & (values < np.iinfo(kind).max)
    values = values[known]
    if not values.size:
        return None
    low, high = (float(value) for value in np.percentile(values, BULK))
    reach = FENCE * (high - low) if frame.ndim == 2 and high > low else np.inf
    beyond = (values < low - reach) | (values > high + reach)
    # Burnt-in text has a single value.
    if beyond.any() and np.ptp(values[beyond]) and _is_empty(filled.astype(np.float32)):
        darkest, brightest = np.percentile(filled[known][beyond], (0.2, 99.8))  # the median has flattened the peaks
        return float(min(values.min(), darkest)), float(max(values.max(), brightest)), kind
    return max(float(values.min()), low - reach), min(float(values.max()), high + reach), kind


def _is_empty(gray: np.ndarray) -> bool:
    """Whether nine tenths of a picture show only noise and smooth shading, so that the rest is its subject."""
    if min(gray.shape) <= 2 * _COARSE:
        return False

    def curvature(values: np.ndarray, lag: int) -> np.ndarray:
        return np.abs(values[::4, 2 * lag :] - 2 * values[::4, lag:-lag] + values[::4, : -2 * lag])

    noise = np.percentile(curvature(gray, 1), 70)
    return bool(np.percentile(curvature(cv2.blur(gray, (3, 3)), _COARSE), 90) <= _TEXTURE * noise)


def without_gaps(frame: np.ndarray) -> np.ndarray:
    """The frame as float32, with its median where it is not finite."""
    floats = frame.astype(np.float32)
    known = np.isfinite(floats)
    if not known.all():
        floats[~known] = np.median(floats[known]) if known.any() else np.nan
    return floats


def to_8_bits(pixels: np.ndarray, levels: Levels | None) -> np.ndarray:
    """The pixels as uint8 by the levels that were chosen, or by their type's; NaN becomes black."""
    if pixels.dtype == np.uint8:
        return pixels
    levels = levels or full_range(pixels.dtype)
    if pixels.dtype == np.uint16:
        return table(levels)[pixels]  # several times as fast
    return scaled(pixels, levels)


@lru_cache(maxsize=16)
def table(levels: Levels) -> np.ndarray:
    """What becomes of every value of 16 bits."""
    return scaled(np.arange(2**16), levels)


def scaled(values: np.ndarray, levels: Levels) -> np.ndarray:
    """Values between two levels as the nearest of 0 to 255, those beyond as the ends."""
    shares = (values.astype(np.float64) - levels.black) / (levels.white - levels.black)
    return np.rint(255 * np.nan_to_num(shares, nan=0.0).clip(0, 1)).astype(np.uint8)


def levels_of_sequence(source: object, length: int, read: Callable[[int], np.ndarray]) -> Levels | None:
    """The levels of a sequence by a few of its frames, said once; read gives a frame's own pixels by its number."""
    levels = choose_levels(readable(read, np.unique(np.linspace(0, length - 1, FRAMES_LOOKED_AT).astype(int)).tolist()))
    if levels:
        say_once(levels.sentence(source))
    return levels


@lru_cache(maxsize=256)
def say_once(sentence: str) -> None:
    """Warn of what is said already no second time: a command may open its footage more than once."""
    if parent_process() is None:  # the workers of a training would say it again, each for itself
        log.warning("%s", sentence)


def readable(read: Callable[[int], np.ndarray], numbers: Iterable[int]) -> Iterator[np.ndarray]:
    """The frames of these numbers but for those that cannot be read, whose user is told when their turn comes."""
    for number in numbers:
        with suppress(InputError):
            yield read(number)
