"""Frames between two frames, without a network of their own.

Each of the two flows is splatted to the time in between, and fetches pixels from both frames.
These two pictures and a plain blend are mixed by how well each explains the frames. All but the fetching and
the mixing is done on a coarser grid.
"""

from collections.abc import Callable
from functools import cached_property
from numbers import Real
from pathlib import Path

import cv2
import numpy as np

from mdflow.applications.inputs import Predict, checked_frame, open_predictor
from mdflow.applications.warp import sample, targets
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError

ToRGB = Callable[[np.ndarray, np.ndarray], list[np.ndarray]]

SPEED = "fastest"
CELL = 4  # pixels a side
NOISE = 2.0  # gray levels
BLEND = 0.6  # the weight of the plain blend, where it fits as well as a flow
MISS, RELATIVE_MISS = 0.4, 0.12  # the forward-backward error that quarters a weight: in cells, and of the flow's length
HIDDEN = 0.2  # the weight left to a frame of which nothing arrives at a place
EDGE = 1.0  # gray levels by which a cell must differ from those around it to tell of a cut
CUT = 0.1  # the share of such cells that flow matches, below which two frames are of different shots


def interpolate(
    image1: np.ndarray,
    image2: np.ndarray,
    t: float = 0.5,
    *,
    speed: str | None = None,
    checkpoint: Path | str | None = None,
    camera_step: bool = True,
) -> np.ndarray:
    """The frame at time `t` between image 1 (t = 0) and image 2 (t = 1); a blend where no flow fits.

    The images are RGB or gray arrays, whose type and shape the result has. `speed`, `checkpoint` and `camera_step` are
    those of `Predictor`; without the first two the preset is "fastest". Raises InputError for another `t`, for NaN, and
    for images that differ in size or type.
    """
    if not isinstance(t, Real) or not 0 <= float(t) <= 1:
        raise InputError(f"The time t = {t!r} is out of range; expected a number from 0 (image 1) to 1 (image 2).")
    image1 = checked_frame(image1, "Image 1")
    image2 = checked_frame(image2, "Image 2", image1)
    return Interpolator(image1, image2, open_predictor(speed, checkpoint, camera_step, SPEED))(float(t))


class Interpolator:
    """The flows of two frames, computed once for any number of frames between them."""

    def __init__(self, image1: np.ndarray, image2: np.ndarray, predict: Predict, to_rgb: ToRGB = rgb_arrays) -> None:
        self.images = image1, image2
        rgb1, rgb2 = to_rgb(image1, image2)
        self.small1, self.small2 = _shrink(rgb1), _shrink(rgb2)
        self.cell = np.divide(rgb1.shape[1::-1], self.small1.shape[1::-1], dtype=np.float32)
        self.flow12, self.flow21 = _shrink(predict(rgb1, rgb2)) / self.cell, _shrink(predict(rgb2, rgb1)) / self.cell
        self.fit1 = _fit(self.small1, sample(self.small2, targets(self.flow12)))
        self.fit2 = _fit(self.small2, sample(self.small1, targets(self.flow21)))

    @cached_property
    def is_cut(self) -> bool:
        """Whether the flows match next to nothing, as between two shots; a motion beyond their reach looks the same."""
        return (
            float(cv2.absdiff(self.small1, self.small2).mean()) > 2 * NOISE  # noise on a blank wall matches nothing
            and _matched(self.small1, self.small2, self.flow12, self.flow21) < CUT
            and _matched(self.small2, self.small1, self.flow21, self.flow12) < CUT
        )

    def __call__(self, t: float) -> np.ndarray:
        """The frame at a time from 0 to 1."""
        if t in (0, 1):
            return self.images[int(t)].copy()
        kind, shape = self.images[0].dtype, self.images[0].shape
        image1, image2 = (image if kind == np.uint8 else image.astype(np.float32) for image in self.images)
        frame, total = cv2.addWeighted(image1, 1 - t, image2, t, 0), BLEND * _fit(self.small1, self.small2)
        flow1, arrived1 = _splat(self.flow12, t, self.fit1, -self.flow21)
        flow2, arrived2 = _splat(-self.flow21, t - 1, self.fit2, self.flow12)
        for flow in (flow1, flow2):
            weight, share1 = self._weigh(flow, t, arrived1, arrived2)
            total += weight
            moved = _mix(self._fetch(image1, -t * flow), self._fetch(image2, (1 - t) * flow), share1)
            frame = _mix(moved, frame, weight / total)
        return (frame if frame.dtype.kind == kind.kind else np.rint(frame)).astype(kind, copy=False).reshape(shape)

    def _weigh(
        self, flow: np.ndarray, t: float, arrived1: np.ndarray, arrived2: np.ndarray
    ) -> tuple[np.ndarray, np.ndarray]:
        """How far a flow at time t is trusted, and the share of image 1 in what it fetches."""
        at1, at2 = targets(-t * flow), targets((1 - t) * flow)
        inside1, inside2 = (sample(np.ones_like(arrived1), at, cv2.BORDER_CONSTANT) for at in (at1, at2))
        fit = _fit(sample(self.small1, at1), sample(self.small2, at2), inside1 * inside2)
        miss = _blur(_miss(sample(self.flow12, at1), sample(self.flow21, at2)))
        seen1 = (1 - t) * (arrived1 + HIDDEN) * (inside1 + 0.01)
        seen2 = t * (arrived2 + HIDDEN) * (inside2 + 0.01)
        return fit / (1 + miss) ** 2, seen1 / (seen1 + seen2)

    def _fetch(self, image: np.ndarray, flow: np.ndarray) -> np.ndarray:
        return sample(image, targets(cv2.resize(flow * self.cell, image.shape[1::-1])))


def _splat(flow: np.ndarray, t: float, fit: np.ndarray, otherwise: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A flow moved along t times itself, with `otherwise` in the holes; and how much arrives at each cell, up to 1.

    Where vectors meet, the one that fits better wins: what is about to be hidden has no match.
    """
    height, width = fit.shape
    x, y = np.rint(targets(t * flow) + 1).astype(np.intp).transpose(2, 0, 1)
    cells = (y.clip(0, height + 1) * (width + 2) + x.clip(0, width + 1)).ravel()  # a rim takes what leaves the frame

    def summed(values: np.ndarray) -> np.ndarray:
        sums = np.bincount(cells, values.ravel(), (height + 2) * (width + 2)).reshape(height + 2, width + 2)
        return _blur(sums[1:-1, 1:-1].astype(np.float32), 0.7)

    total = summed(fit) + 1e-6
    planes = [(summed(fit * flow[..., axis]) + 1e-6 * otherwise[..., axis]) / total for axis in (0, 1)]
    return cv2.merge(planes), np.minimum(summed(np.ones_like(fit)), 1)


def _matched(image1: np.ndarray, image2: np.ndarray, flow12: np.ndarray, flow21: np.ndarray) -> float:
    """The share of image 1's detail that the flow finds again in image 2, and the backward flow confirms."""
    gray1, gray2 = (cv2.cvtColor(image, cv2.COLOR_RGB2GRAY).astype(np.float32) for image in (image1, image2))
    places = targets(flow12)
    detail1, detail2 = _detail(gray1), sample(_detail(gray2), places)
    alike = _blur(detail1 * detail2, 2) > 0.7 * np.sqrt(_blur(detail1**2, 2) * _blur(detail2**2, 2))
    edge = min(EDGE, np.abs(detail1).max() / 4)  # less in a dim or blurred frame
    matched = (alike & (_miss(flow12, sample(flow21, places)) < 1))[np.abs(detail1) >= edge]
    return float(matched.mean())


def _detail(gray: np.ndarray) -> np.ndarray:
    """What changes both across and down: the edges of black bars, which outlast a cut, do not."""
    across = gray - cv2.blur(gray, (9, 1))
    return across - cv2.blur(across, (1, 9))


def _fit(image1: np.ndarray, image2: np.ndarray, counts: np.ndarray | float = 1.0) -> np.ndarray:
    """A weight (h,w) that falls with the squared difference of two images around each cell."""
    difference = cv2.cvtColor(cv2.absdiff(image1, image2), cv2.COLOR_RGB2GRAY).astype(np.float32)
    return 1 / (_blur(counts * difference) + NOISE) ** 2


def _miss(forward: np.ndarray, backward: np.ndarray) -> np.ndarray:
    """The forward-backward error in multiples of what is tolerated."""
    error, length = (cv2.magnitude(*cv2.split(flow)) for flow in (forward + backward, (forward - backward) / 2))
    return error / (MISS + RELATIVE_MISS * length)


def _mix(image1: np.ndarray, image2: np.ndarray, share1: np.ndarray) -> np.ndarray:
    weight = cv2.resize(1024 * share1, image1.shape[1::-1])  # OpenCV adds 1e-5 to the sum, which 16 bits would show
    return cv2.blendLinear(image1, image2, weight, 1024 - weight)


def _shrink(image: np.ndarray) -> np.ndarray:
    return cv2.resize(image, [-(-side // CELL) for side in image.shape[1::-1]], interpolation=cv2.INTER_AREA)


def _blur(plane: np.ndarray, sigma: float = 1.0) -> np.ndarray:
    return cv2.GaussianBlur(plane, (0, 0), sigma)
