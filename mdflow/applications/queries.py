"""The points to track, each given in one frame or in several."""

from typing import NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from mdflow.applications.warp import inside
from mdflow.errors import InputError


class Queries(NamedTuple):
    """Positions (Q,2) as (x, y), the frames (Q) in which they are given, and the tracks (Q) that pass through them."""

    positions: np.ndarray
    frames: np.ndarray
    tracks: np.ndarray

    @property
    def track_count(self) -> int:
        """How many tracks there are."""
        return int(self.tracks.max(initial=-1)) + 1

    def earliest(self) -> Queries:
        """The first query of each track."""
        by_time = np.argsort(self.frames)
        firsts = by_time[np.unique(self.tracks[by_time], return_index=True)[1]]
        return Queries(*(column[firsts] for column in self))

    def require_inside(self, frame: np.ndarray) -> None:
        """Raise InputError for a point that is not in a frame of this size."""
        if len(outside := np.flatnonzero(~inside(self.positions, frame, 0.5))):
            (x, y), (height, width) = self.positions[outside[0]], frame.shape[:2]
            raise InputError(
                f"Point {self.tracks[outside[0]]} at ({x:g}, {y:g}) is outside the frame; "
                f"expected (x, y) in pixels, with x from 0 to {width - 1} and y from 0 to {height - 1}."
            )


def checked_queries(points: ArrayLike, frames: ArrayLike = 0) -> Queries:
    """A track for each of the points (N,2), which are given in one frame, or each in its own."""
    try:
        positions = np.asarray(points, np.float32)
    except (TypeError, ValueError) as error:
        raise InputError(f"Expected points (N,2) of numbers, each (x, y): {error}.") from error
    if positions.shape[1:] not in ((2,), (1, 2)):  # OpenCV's corners are (N,1,2)
        shape = None if points is None else positions.shape
        hint = "; give their frames as `query_frames`" if positions.shape[-1:] == (3,) else ""
        raise InputError(f"Expected points (N,2) such as [[x, y]], got {shape}{hint}.")
    if len(unknown := np.argwhere(~np.isfinite(positions))):
        raise InputError(f"Point {unknown[0, 0]} is NaN or infinite; leave it out.")
    return Queries(positions.reshape(-1, 2), _checked_frames(frames, len(positions)), np.arange(len(positions)))


def _checked_frames(given: ArrayLike, count: int) -> np.ndarray:
    expected = f"Expected `query_frames` as one frame number from 0, or one for each of the {count} point(s)"
    try:
        frames = np.broadcast_to(np.asarray(given, float).ravel(), count)
    except (TypeError, ValueError) as error:
        raise InputError(f"{expected}, got {given!r:.60}.") from error
    if len(wrong := frames[frames != frames.round().clip(0, 2**31)]):
        raise InputError(f"{expected}, got {wrong[0]:g}.")
    return frames.astype(int)


def grid_points(frame: np.ndarray, spacing: int) -> np.ndarray:
    """Points (N,2) so many pixels apart, row by row, centred in a frame."""
    y, x = (np.arange((side - 1) % spacing // 2, side, spacing, dtype=np.float32) for side in frame.shape[:2])
    return np.stack(np.meshgrid(x, y), axis=-1).reshape(-1, 2)
