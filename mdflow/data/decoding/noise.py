"""Whether a channel of a stack shows anything but the camera's noise."""

import cv2
import numpy as np

from mdflow.data.decoding.levels import without_gaps

SHADING = 4  # pixels: the sigma of the blur that takes out uneven light
HOT = 10  # times the usual difference from its neighbours, from which a pixel is a hot one
ALIKE = 0.05  # the correlation of neighbours from which a picture shows something; noise has 0
CHANCE = 5  # standard deviations of that correlation in noise, which matter in small pictures
STILL = 0.75  # pixels: OpenCV finds half a pixel each way between equal pictures of an odd size
MATCHED = 0.2  # the peak of the phase correlation from which one picture is another that has moved


def structure(picture1: np.ndarray, picture2: np.ndarray) -> float:
    """How clearly two successive pictures show something, up to 1; 0 for noise, hot pixels and uneven light.

    A subject spans several pixels, or is speckle that moves. Neighbours are taken along the diagonal, since a camera's
    noise may be alike along its rows or columns.
    """
    gray1, gray2 = (without_gaps(one if one.ndim == 2 else one.mean(axis=2)) for one in (picture1, picture2))
    one, two = detail(gray1), detail(gray2)
    if one.shape != two.shape or min(one.shape) < 2 or not one.var() > 0:
        return 0.0
    calm = detail(without_hot_pixels(gray1))
    alike = float((calm[1:, 1:] * calm[:-1, :-1]).mean() / max(calm.var(), 1e-30))
    chance = CHANCE / one.size**0.5
    if alike > max(ALIKE, chance):
        return alike
    (dx, dy), peak = cv2.phaseCorrelate(one, two)
    return ALIKE if peak > max(MATCHED, 4 * chance) and np.hypot(dx, dy) > STILL else 0.0


def without_hot_pixels(gray: np.ndarray) -> np.ndarray:
    """The gray levels (H,W), with the median of their neighbours in place of single outliers."""
    median = cv2.medianBlur(gray, 3)
    apart = np.abs(gray - median)
    return np.where(apart > HOT * np.median(apart), median, gray)


def detail(gray: np.ndarray) -> np.ndarray:
    """The gray levels (H,W) less their smooth shading, without the rim at which that is not known."""
    rim = min(2 * SHADING, min(gray.shape) // 4)
    return np.ascontiguousarray(
        (gray - cv2.GaussianBlur(gray, (0, 0), SHADING))[rim : -rim or None, rim : -rim or None]
    )
