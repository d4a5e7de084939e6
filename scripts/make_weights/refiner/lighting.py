"""Two frames brought to the same light, and enough of it, before the network and the refiner see them.

Both take a change of brightness for motion, and judge contrast in gray levels. Images are (H,W,3) uint8.
core/src/pipeline/lighting.h computes the same.
"""

from typing import NamedTuple

import cv2
import numpy as np

from scripts.make_weights.refiner.grids import camera_model, halved
from scripts.make_weights.refiner.kernels import Pair

SAMPLES, RUN = 32, 16  # frames are compared at up to so many places a side, by the mean of so many pixels in a row
SMALLEST = 64  # pixels a side: smaller frames are left as they are
DARK = 4  # gray levels, added to both sides of a ratio
EXPOSURE, MOST = 0.01, 1.4  # logarithms of ratios: the least that is divided out, and the most
BANDS = 0.012  # the least by which the logarithms of rows differ under bands of light
SUSPECT, CERTAIN = 0.5, 2.0  # times their scatter within a row: without any motion, and along the camera's
MIDDLE, DIM, BRIGHTEST = 110, 1.25, 6.0  # the median is raised to that level, by a factor between these two
CONTRAST = 6.0  # gray levels from pixel to pixel, as in daylight: to raise frames beyond it only enlarges their noise
KNEE = 170  # gray levels: above it the factor falls off, so that nothing is clipped
ONE = 256  # gains are applied as whole multiples of its inverse


class Ratios(NamedTuple):
    """Of logarithms (rows,columns): each row's median, how far those are from theirs, and the scatter within rows."""

    rows: np.ndarray
    between: float
    within: float

    @classmethod
    def of(cls, logarithms: np.ndarray) -> Ratios:
        """All by medians, so that things that move do not count."""
        rows = _median(logarithms)
        between, within = np.abs(rows - _median(rows)), _median(np.abs(logarithms - rows[:, None]))
        return cls(rows, float(_median(between)), float(_median(within)))

    def banded(self, times: float) -> bool:
        """Whether rows differ by so many times their scatter."""
        return self.between > max(BANDS, times * self.within)


def evenly_lit(image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """The frames without a change of exposure or rolling bands, brighter if they are dim; else the very arrays."""
    if min(image1.shape[:2]) < SMALLEST:
        return image1, image2
    first, second = _samples(image1), _samples(image2)
    logarithms = _log_ratio(first, second)
    ratios = Ratios.of(logarithms)
    mended = _without_bands(image1, image2) if ratios.banded(SUSPECT) else None
    if mended is None and Ratios.of(logarithms.T).banded(SUSPECT):  # a camera on its side
        mended = _without_bands(cv2.transpose(image1), cv2.transpose(image2))
        mended = None if mended is None else cv2.transpose(mended)
    exposure = float(np.clip(_median(ratios.rows), -MOST, MOST))
    if mended is not None:
        image1, exposure = mended, 0
    elif abs(exposure) < max(EXPOSURE, ratios.within):  # motion alone shifts the median by half the scatter
        exposure = 0
    gains = np.exp([max(exposure, 0), max(-exposure, 0)])
    raised = min(MIDDLE / max(gains[1] * float(_median(second.ravel())), 1), BRIGHTEST)
    raised = min(raised, CONTRAST / max(gains[1] * _contrast(image2), 1))
    raised = raised if raised >= DIM else 1
    return _toned(image1, gains[0], raised), _toned(image2, gains[1], raised)


def _without_bands(image1: np.ndarray, image2: np.ndarray) -> np.ndarray | None:
    """Image 1 with each row in the light that it has in image 2; None if no such bands explain their difference."""
    small = [halved(halved(cv2.cvtColor(image, cv2.COLOR_RGB2RGBA))) for image in (image1, image2)]
    pair = Pair(*(halved(_levelled(image)) for image in small))
    still = np.zeros((2, 2, *pair.cells), np.float32)
    corner, across, downwards = camera_model(pair.search(still[0], still, 2, 2)[0])[..., None, None]
    first, second = (image[..., :3].sum(2, dtype=np.float32) / 3 for image in small)
    some = np.s_[..., :: -(-first.shape[1] // SAMPLES)]
    places = np.indices(first.shape, np.float32)[::-1][some]
    ends = places + 4 * corner + across * (places[0] - 1.5) + downwards * (places[1] - 1.5)
    seen = cv2.remap(second, ends[0], ends[1], cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    ratios = Ratios.of(_log_ratio(first[some], seen))
    if not ratios.banded(CERTAIN):
        return None
    rows = np.interp((np.arange(len(image1)) - 1.5) / 4, np.arange(len(first)), ratios.rows.clip(-MOST, MOST))
    return _scaled(image1, np.exp(rows))


def _levelled(image: np.ndarray) -> np.ndarray:
    """An image (H,W,4) with the same mean in all its rows, which no band changes."""
    return _scaled(image, np.minimum(MIDDLE / (image[..., :3].mean((1, 2)) + DARK), BRIGHTEST))


def _scaled(image: np.ndarray, gains: np.ndarray) -> np.ndarray:
    """Each row times its gain."""
    wholes = np.rint(ONE * gains).astype(np.int32)[:, None, None]
    return np.asarray(np.minimum((image * wholes + ONE // 2) // ONE, 255), np.uint8)


def _toned(image: np.ndarray, gain: float, raised: float) -> np.ndarray:
    """An image times a gain, and then up to the KNEE times `raised`."""
    if gain == raised == 1:
        return image
    above, levels = (255 - KNEE) / (255 - KNEE / raised), np.arange(256)
    low, high = ((levels * round(ONE * gain * slope) + ONE // 2) // ONE for slope in (raised, above))
    return cv2.LUT(image, np.minimum(np.minimum(low, high + round(255 * (1 - above))), 255).astype(np.uint8))


def _samples(image: np.ndarray) -> np.ndarray:
    """Gray levels on a coarse lattice."""
    height, width = image.shape[:2]
    down, across = -(-height // SAMPLES), max(-(-width // SAMPLES), RUN // 2)
    columns = np.arange(0, width - RUN + 1, across)[:, None] + np.arange(RUN)
    return np.asarray(image[down // 2 :: down, columns].sum((2, 3)) / np.float32(3 * RUN), np.float32)


def _contrast(image: np.ndarray) -> float:
    """The mean step between neighbours in the rows of that lattice, in gray levels."""
    down = -(-len(image) // SAMPLES)
    return float(np.abs(np.diff(image[down // 2 :: down].sum(2, dtype=np.int32))).mean() / 3)


def _log_ratio(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    return np.asarray(np.log((second + DARK) / (first + DARK)))


def _median(values: np.ndarray) -> np.ndarray:
    """Along the last axis; of two in the middle the larger."""
    middle = values.shape[-1] // 2
    return np.partition(values, middle)[..., middle]
