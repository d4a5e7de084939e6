"""Point tracking by chains of flows over several gaps, after MFT (Neoral, Šerých & Matas, WACV 2024).

MFT learns the uncertainty and the occlusion of a flow. Here one cost stands for both: the squared forward-backward
error, plus how unlike the patches are that the flow joins.
"""

from collections import deque
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np
from numpy.typing import ArrayLike

from mdflow.applications._inputs import Predict, checked_frame, open_predictor
from mdflow.applications._warp import inside, sample
from mdflow.data.decoding.arrays import pixels_of
from mdflow.data.decoding.levels import choose_levels, to_8_bits
from mdflow.data.io import in_colour
from mdflow.errors import InputError

SPEED = "fast"
GAPS = (1, 4, 16)  # frames; the first frame is a source too
LINK_COST = 0.02  # px², of a perfect link: fewer links drift less
PATCH_COST = 4.0  # px², of unrelated patches
OCCLUDED = 3.0  # px², the cost of a link from which a point counts as hidden
AGREE = 1.0  # px², within which a link's two flows are averaged, and other chains with the best one
NOISE = 8.0  # gray levels
BRIGHTNESS = 0.05  # how much a change of a patch's mean counts, beside one of its pattern
PATCH = np.mgrid[-3:4, -3:4].reshape(2, -1).T.astype(np.float32)
SUPPORT = 20  # points along the longer side that are tracked as well, for hidden points to move with
LIKE_MOTION = 4.0  # how much a neighbour's other motion counts, beside its distance
AT_ONCE = 4096  # points; bounds the memory


class Tracked(NamedTuple):
    """A frame with its points: positions (N,2), visibility (N), and the summed cost (N) of each one's chain."""

    image: np.ndarray
    positions: np.ndarray
    visible: np.ndarray
    cost: np.ndarray


def track(
    frames: Iterable[np.ndarray], points: ArrayLike, *, speed: str = SPEED, checkpoint: Path | str | None = None
) -> tuple[np.ndarray, np.ndarray]:
    """Positions (T,N,2) float32 and visibility (T,N) bool of points (N,2), (x, y) in pixels of the first frame.

    frames: RGB or gray arrays, read once and in order, so a generator will do. The position of a point that is hidden
    or has left the frame is a guess. `speed` and `checkpoint` are those of `Predictor`. Raises InputError for points
    outside the first frame, NaN, fewer than two frames, and frames of changing size.
    """
    if isinstance(frames, str | Path):
        raise InputError(f"Expected frames as arrays, got the path '{frames}'; read it first, or run `mdflow track`.")
    if isinstance(frames, np.ndarray) and min(frames.shape[2:3], default=0) <= 4:
        raise InputError(f"Expected two or more frames, (T,H,W,C) or (T,H,W); got one array of {frames.shape}.")
    found = list(map(Tracker(points, open_predictor(speed, checkpoint)), frames))
    if len(found) < 2:
        raise InputError(f"Expected two or more frames to track through, got {len(found)}.")
    positions, visible = map(np.stack, zip(*found, strict=True))
    return positions, visible


class Tracker:
    """Follows points through the frames that it is called with, and keeps the first and the last max(GAPS) of them."""

    def __init__(self, points: ArrayLike, predict: Predict) -> None:
        self.points, self.predict = _checked_points(points), predict
        self.recent: deque[Tracked] = deque(maxlen=max(GAPS))
        self.count = 0

    def __call__(self, frame: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Positions (N,2) and visibility (N) in the next frame."""
        now = self._follow(frame) if self.count else self._begin(frame)
        self.recent.append(now)
        self.count += 1
        return now.positions[: len(self.points)].copy(), now.visible[: len(self.points)].copy()

    def _begin(self, frame: np.ndarray) -> Tracked:
        self.given = frame = checked_frame(frame, "Frame 0")
        require_inside(self.points, frame)
        self.levels = choose_levels([pixels_of(frame)])
        points = np.concatenate([self.points, grid_points(frame, -(-max(frame.shape[:2]) // SUPPORT))])
        self.first = Tracked(self._rgb(frame), points, np.ones(len(points), bool), np.zeros(len(points), np.float32))
        return self.first

    def _rgb(self, frame: np.ndarray) -> np.ndarray:
        return in_colour(to_8_bits(pixels_of(frame), self.levels)).copy()  # a camera's reader may reuse its buffer

    def _follow(self, frame: np.ndarray) -> Tracked:
        image = self._rgb(checked_frame(frame, f"Frame {self.count}", self.given))
        sources = [self.first, *(self.recent[-gap] for gap in GAPS if gap < self.count)]
        chains = [_extend(source, image, self.predict) for source in sources]
        positions, visible, cost = map(np.stack, zip(*chains, strict=True))
        best = np.lexsort((cost, ~visible), axis=0)[0], np.arange(cost.shape[1])
        weights = ((np.square(positions - positions[best]).sum(2) < AGREE) / cost)[..., None]
        now = Tracked(image, (weights * positions).sum(0) / weights.sum(0), visible[best], cost[best])
        self._move_hidden(now)
        return now

    def _move_hidden(self, now: Tracked) -> None:
        """Move hidden points with the visible ones that began near them and have moved like them.

        Only the tracker's own grid counts, so a track does not depend on which other points were asked for.
        """
        before, start = self.recent[-1], self.first.positions
        seen = len(self.points) + np.flatnonzero((now.visible & before.visible)[len(self.points) :])
        steps, travelled = (now.positions - before.positions)[seen], before.positions - start
        for hidden in _batches(np.flatnonzero(~now.visible)):
            apart, unlike = (np.linalg.norm(each[hidden, None] - each[seen], axis=2) for each in (start, travelled))
            weights = (1 + apart + LIKE_MOTION * unlike) ** -4
            now.positions[hidden] = before.positions[hidden] + weights / weights.sum(1, keepdims=True) @ steps


def _extend(source: Tracked, image: np.ndarray, predict: Predict) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Positions, visibility and cost of the chains that end in `source`, with one more link to `image`."""
    forward, backward = predict(source.image, image), predict(image, source.image)
    step = sample(forward, source.positions[:, None])[:, 0]
    positions = source.positions + step
    round_trip = step + sample(backward, positions[:, None])[:, 0]
    miss = np.square(round_trip).sum(1)
    positions -= (miss < AGREE)[:, None] * round_trip / 2
    smooth1, smooth2 = (cv2.GaussianBlur(each, (3, 3), 0) for each in (source.image, image))
    patches = (points[:, None] + PATCH for points in _batches(source.positions))
    unlike = [_unlike(sample(smooth1, at), sample(smooth2, at + sample(forward, at))) for at in patches]
    cost = LINK_COST + miss + PATCH_COST * np.concatenate(unlike)
    return positions, source.visible & (cost < OCCLUDED) & inside(positions, image, 0.5), source.cost + cost


def _unlike(patches1: np.ndarray, patches2: np.ndarray) -> np.ndarray:
    """For patches (N,P,3): 0 where they are equal, about 1 where they are unrelated."""
    first, second = (np.ascontiguousarray(each.transpose(1, 2, 0), np.float32) for each in (patches1, patches2))
    change = first - second
    contrast = (first.var(0) + second.var(0)).mean(0) + 2 * NOISE**2
    return (change.var(0) + BRIGHTNESS * change.mean(0) ** 2).mean(0) / contrast


def _batches(rows: np.ndarray) -> list[np.ndarray]:
    return np.array_split(rows, len(rows) // AT_ONCE + 1)


def grid_points(frame: np.ndarray, spacing: int) -> np.ndarray:
    """Points (N,2) so many pixels apart, row by row, centred in a frame."""
    y, x = (np.arange((side - 1) % spacing // 2, side, spacing, dtype=np.float32) for side in frame.shape[:2])
    return np.stack(np.meshgrid(x, y), axis=-1).reshape(-1, 2)


def _checked_points(given: ArrayLike) -> np.ndarray:
    try:
        points = np.asarray(given, np.float32)
    except (TypeError, ValueError) as error:
        raise InputError(f"Expected points (N,2) of numbers, each (x, y): {error}.") from error
    if points.shape[1:] not in ((2,), (1, 2)):  # OpenCV's corners are (N,1,2)
        raise InputError(f"Expected points (N,2) such as [[x, y]], got {None if given is None else points.shape}.")
    if len(unknown := np.argwhere(~np.isfinite(points))):
        raise InputError(f"Point {unknown[0, 0]} is NaN or infinite; leave it out.")
    return points.reshape(-1, 2)


def require_inside(points: np.ndarray, frame: np.ndarray) -> None:
    """Raise InputError for a point that is not in the frame."""
    if len(outside := np.flatnonzero(~inside(points, frame, 0.5))):
        (x, y), (height, width) = points[outside[0]], frame.shape[:2]
        raise InputError(
            f"Point {outside[0]} at ({x:g}, {y:g}) is outside the first frame; "
            f"expected (x, y) with x from 0 to {width - 1} and y from 0 to {height - 1}."
        )
