"""Frames between two frames, without a network of their own.

Both flows are splatted to the time in between, with weights that put a moving thing before its background, as in
softmax splatting (Niklaus & Liu, CVPR 2020). That flow fetches pixels from each frame that shows them. All but the
fetching and the mixing is done on a coarser grid.
"""

from collections.abc import Callable, Sequence
from functools import cached_property
from numbers import Real
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.applications.inputs import Predict, checked_frame, open_predictor
from mdflow.applications.warp import sample, targets
from mdflow.data.cuts import compare_frames
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError
from mdflow.inference.stream import stream_of

ToRGB = Callable[[np.ndarray, np.ndarray], list[np.ndarray]]

SPEED = "balanced"  # the faster presets lose small things that fly
CELL = 2  # pixels a side, for the motion
MISS, RELATIVE_MISS = 0.4, 0.12  # the difference of two vectors that is tolerated: in cells, and of their length
UNLIKE = 30.0  # gray levels between a cell and its match that halve the trust in its vector
SURROUNDINGS, APART = 24, 4.0  # in cells: how far a background reaches, and how a thing's motion differs from it
FRONT = 14.0  # the logarithm of such a thing's weight over its background's
REGION, DOUBTFUL = 8, 0.06  # cells over which trust is averaged, and the mean at which half of a plain blend is taken


def interpolate(
    image1: np.ndarray,
    image2: np.ndarray,
    t: float = 0.5,
    *,
    speed: str | None = None,
    checkpoint: Path | str | None = None,
    camera_step: bool = True,
) -> np.ndarray:
    """The frame at time `t` between image 1 (t = 0) and image 2 (t = 1); a blend at a cut and where no flow fits.

    The images are RGB or gray arrays, whose type and shape the result has. `speed`, `checkpoint` and `camera_step` are
    those of `Predictor`; without the first two the preset is "balanced". Raises InputError for another `t`, for NaN,
    and for images that differ in size or type.
    """
    if not isinstance(t, Real) or not 0 <= float(t) <= 1:
        raise InputError(f"The time t = {t!r} is out of range; expected a number from 0 (image 1) to 1 (image 2).")
    image1 = checked_frame(image1, "Image 1")
    image2 = checked_frame(image2, "Image 2", image1)
    return Interpolator(image1, image2, open_predictor(speed, checkpoint, camera_step, SPEED))(float(t))


class Side(NamedTuple):
    """One frame's motion (h,w,2) in cells, forward in time, with a trust up to 1 and a weight where cells meet."""

    flow: np.ndarray
    trust: np.ndarray
    weight: np.ndarray


class Interpolator:
    """The flows of two frames, computed once for any number of frames between them, and only if one is asked for."""

    def __init__(self, image1: np.ndarray, image2: np.ndarray, predict: Predict, to_rgb: ToRGB = rgb_arrays) -> None:
        self.images, self.rgb, self.predict = (image1, image2), to_rgb(image1, image2), predict

    @cached_property
    def is_cut(self) -> bool:
        """Whether the frames are of different shots."""
        return bool(compare_frames(*self.rgb).is_cut)

    @cached_property
    def sides(self) -> tuple[Side, Side]:
        """What each of the two frames knows of the motion."""
        pair = stream_of(self.predict)(*self.rgb, "backward_flow")
        flows = pair.flow, pair.output("backward_flow")
        small1, small2 = (_shrink(rgb, CELL) for rgb in self.rgb)
        size, cell = small1.shape[1::-1], _cell(self.rgb[0], small1)
        # A mean of a thing's vectors and its background's would belong to neither.
        flow12, flow21 = (cv2.resize(flow, size, interpolation=cv2.INTER_NEAREST_EXACT) / cell for flow in flows)
        side1, side2 = _side(small1, small2, flow12, flow21), _side(small2, small1, flow21, flow12)
        return side1, side2._replace(flow=-side2.flow)

    def __call__(self, t: float) -> np.ndarray:
        """The frame at a time from 0 to 1."""
        if t in (0, 1):
            return self.images[int(t)].copy()
        kind, shape = self.images[0].dtype, self.images[0].shape
        image1, image2 = (image if kind == np.uint8 else image.astype(np.float32) for image in self.images)
        frame = cv2.addWeighted(image1, 1 - t, image2, t, 0)
        if not self.is_cut:
            side1, side2 = self.sides
            flow = _splat([(side1, t), (side2, t - 1)])
            seen1, seen2 = (1 - t) * _seen(side1, flow, -t), t * _seen(side2, flow, 1 - t)
            moved = _mix(_fetch(image1, -t * flow), _fetch(image2, (1 - t) * flow), seen1 / (seen1 + seen2))
            trust = _around(np.maximum(side1.trust, side2.trust), REGION)
            frame = _mix(moved, frame, trust**2 / (trust**2 + DOUBTFUL**2))
        return (frame if frame.dtype.kind == kind.kind else np.rint(frame)).astype(kind, copy=False).reshape(shape)


def _side(image: np.ndarray, other: np.ndarray, flow: np.ndarray, back: np.ndarray) -> Side:
    """Judge the flow from an image to another. What is about to be hidden has no match, and so hardly any weight."""
    places = targets(flow)
    difference = cv2.cvtColor(cv2.absdiff(image, sample(other, places)), cv2.COLOR_RGB2GRAY).astype(np.float32)
    trust = 1 / (1 + _miss(flow, sample(back, places)) ** 2) / (1 + (_blur(difference, 0.7) / UNLIKE) ** 2) + 1e-4
    background = cv2.resize(_mean(_around(_weighted(flow, trust), SURROUNDINGS)), trust.shape[::-1])
    apart = np.minimum(_length(flow - background) / APART, 1)
    return Side(flow, trust, trust**2 * np.exp(FRONT * apart * trust))


def _splat(moves: Sequence[tuple[Side, float]]) -> np.ndarray:
    """The weighted mean of the flows that arrive at each cell, when each side moves by so many times its flow."""
    height, width = moves[0][0].weight.shape
    sums = np.zeros((height, width, 3), np.float32)
    for side, t in moves:
        x, y = np.rint(targets(t * side.flow) + 1).astype(np.intp).transpose(2, 0, 1)
        cells = (y.clip(0, height + 1) * (width + 2) + x.clip(0, width + 1)).ravel()  # a rim takes what leaves
        for plane, values in enumerate(cv2.split(_weighted(side.flow, side.weight))):
            arrived = np.bincount(cells, values.ravel(), (height + 2) * (width + 2))
            sums[..., plane] += arrived.reshape(height + 2, width + 2)[1:-1, 1:-1]
        sums += _weighted(side.flow, np.full_like(side.weight, 1e-12))  # for holes that no neighbour reaches
    # Neighbours fill cracks. A thing takes a few pixels around it along, where the flows mix it with the background.
    return _mean(sums + 0.01 * _blur(sums))


def _seen(side: Side, flow: np.ndarray, t: float) -> np.ndarray:
    """How surely a frame shows what is at each cell: t times its flow away, the frame must have that same motion."""
    places = targets(t * flow)
    within = sample(np.ones_like(side.weight), places, cv2.BORDER_CONSTANT)
    return (within + 1e-3) / (1 + (_miss(flow, -sample(side.flow, places)) / 2) ** 2)


def _fetch(image: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """The image at the places to which a flow in cells leads."""
    return sample(image, targets(cv2.resize(flow * _cell(image, flow), image.shape[1::-1])))


def _weighted(flow: np.ndarray, weight: np.ndarray) -> np.ndarray:
    """The planes (h,w,3) whose sums `_mean` divides."""
    return cv2.merge([*(plane * weight for plane in cv2.split(flow)), weight])


def _mean(sums: np.ndarray) -> np.ndarray:
    return sums[..., :2] / sums[..., 2:]


def _around(planes: np.ndarray, reach: int) -> np.ndarray:
    """Smooth means over about so many cells to each side, on a grid that is so much coarser."""
    return _blur(_shrink(planes, reach), 1.5)


def _cell(image: np.ndarray, small: np.ndarray) -> np.ndarray:
    """The width and height in pixels of the cells of a shrunk image."""
    return np.divide(image.shape[1::-1], small.shape[1::-1], dtype=np.float32)


def _length(flow: np.ndarray) -> np.ndarray:
    return cv2.magnitude(*cv2.split(flow))


def _miss(forward: np.ndarray, backward: np.ndarray) -> np.ndarray:
    """The forward-backward error in multiples of what is tolerated."""
    return _length(forward + backward) / (MISS + RELATIVE_MISS * _length(forward - backward) / 2)


def _mix(image1: np.ndarray, image2: np.ndarray, share1: np.ndarray) -> np.ndarray:
    weight = cv2.resize(1024 * share1, image1.shape[1::-1])  # OpenCV adds 1e-5 to the sum, which 16 bits would show
    return cv2.blendLinear(image1, image2, weight, 1024 - weight)


def _shrink(image: np.ndarray, cell: int) -> np.ndarray:
    return cv2.resize(image, [-(-side // cell) for side in image.shape[1::-1]], interpolation=cv2.INTER_AREA)


def _blur(plane: np.ndarray, sigma: float = 1.0) -> np.ndarray:
    return cv2.GaussianBlur(plane, (0, 0), sigma)
