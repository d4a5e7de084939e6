"""A network's flow on the cells of the frames, which is what the refiner starts from."""

from typing import NamedTuple

import numpy as np

from mdflow.ops.padding import Fit


class Grid(NamedTuple):
    """Flows (...,2,rows,columns) on cells of so many pixels a side, a power of two; lengths are in cells."""

    flows: np.ndarray
    cell: int


def grid_of(flow: np.ndarray, fit: Fit) -> Grid:
    """A network's flow (2,h,w) of fitted frames, in pixels of its own grid, on cells of the frames themselves."""
    inner, original = np.array(fit.inner[::-1]), np.array(fit.original[::-1])
    first, last = np.array([fit.left, fit.top]), np.array([fit.right, fit.bottom])
    across = (first + inner + last) / flow.shape[:0:-1]  # fitted pixels from one of its vectors to the next
    cell = 8 if across.min() >= 8 or (across * original / inner).min() > 6 else 2
    step = cell * inner / original / across
    start, size = first / across + (step - 1) / 2, -(-original // cell)
    columns, rows = (start[axis] + step[axis] * np.arange(size[axis]) for axis in (0, 1))
    planes = _rows_at(_rows_at(flow.mT, columns).mT, rows)
    return Grid(planes / step.astype(np.float32)[:, None, None], cell)


def _rows_at(planes: np.ndarray, places: np.ndarray) -> np.ndarray:
    """Planes (C,h,w), interpolated linearly between their rows. OpenCV 4 would round the places to 1/32."""
    fraction, row = np.modf(places.clip(0, planes.shape[1] - 1))
    above, below = (planes.take(row.astype(int) + down, axis=1, mode="clip") for down in (0, 1))
    return above + fraction.astype(np.float32)[:, None] * (below - above)
