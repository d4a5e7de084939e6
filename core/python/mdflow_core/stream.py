"""The flow of a video, pair by pair. The full package loads this file too; so it imports no sibling."""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import pairwise

import numpy as np

# Of two frames, and the names of outputs in mdflow.h.
Compute = Callable[[Sequence[np.ndarray], Sequence[str]], Sequence[np.ndarray]]

CELL = 4  # pixels a side, on which cuts are looked for
CHANGE = 4.0  # gray levels by which noise may change a blank wall, which matches nothing
EDGE = 1.0  # gray levels by which a cell must differ from those around it to tell of a cut
MISS, RELATIVE_MISS = 0.4, 0.12  # the forward-backward error that is tolerated: in cells, and of the flow's length
CUT = 0.1  # the share of such cells that the flows match, below which two frames are of different shots
NO_CUT = 0.25  # from this share along the forward flow alone no backward flow is needed; cuts had at most 0.04
BOX, GAUSSIAN = np.ones(9), np.exp(-(np.arange(-6, 7) ** 2) / 8)


class PairFlow:
    """What is known of two consecutive frames. All but the `flow` is computed when it is first read.

    frames: both of them. flow: (H,W,2) float32, in pixels from the first to the second.
    """

    def __init__(self, compute: Compute, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> None:
        self.frames, self._compute, self._read = frames, compute, set[str]()
        self._found = dict(zip(wanted, compute(frames, wanted), strict=True))
        self.flow = self._found["flow"]

    def output(self, name: str) -> np.ndarray:
        """One of mdflow_outputs in mdflow.h."""
        self._read.add(name)
        if name not in self._found:
            (self._found[name],) = self._compute(self.frames, [name])
        return self._found[name]

    @property
    def confidence(self) -> np.ndarray:
        """(H,W) float32: the chance that the flow is right within a pixel."""
        return self.output("confidence")

    @cached_property
    def is_cut(self) -> bool:
        """Whether the flow matches next to nothing, as between two shots. Motion beyond its reach looks the same."""
        one, two = _cells_of(self.frames)
        if np.abs(one - two).mean() <= CHANGE:
            return False
        gray1, gray2, forward = one.mean(0), two.mean(0), _shrunk(self.flow) / CELL
        alike, telling = _alike(gray1, gray2, forward)
        if alike[telling].mean() >= NO_CUT:
            return False
        backward = _shrunk(self.output("backward_flow")) / CELL
        return max(_matched(gray1, gray2, forward, backward), _matched(gray2, gray1, backward, forward)) < CUT


class Stream:
    """Pairs of frames in their order."""

    def __init__(self, compute: Compute) -> None:
        self._compute = compute
        self._last: PairFlow | None = None

    def __call__(self, image1: np.ndarray, image2: np.ndarray, *more: str) -> PairFlow:
        """The next pair. The outputs with the names `more` are computed along with its flow."""
        self._last = PairFlow(self._compute, (image1, image2), ["flow", *more])
        return self._last

    def video(
        self, frames: Iterable[np.ndarray], copy: Callable[[np.ndarray], np.ndarray] = np.array
    ) -> Iterator[PairFlow]:
        """Each pair of consecutive frames, once its second frame has come. A reader may reuse its buffer.

        Raises ValueError for a path or a single image.
        """
        if isinstance(frames, str | bytes | os.PathLike):
            raise ValueError(f"Expected frames as arrays, got the path '{frames}'; read its frames first.")
        if isinstance(frames, np.ndarray) and min(frames.shape[2:3], default=0) <= 4:
            raise ValueError(f"Expected two or more frames, (T,H,W,C) or (T,H,W); got one array of {frames.shape}.")
        return (self(*pair, *self._expected()) for pair in pairwise(map(copy, frames)))

    def _expected(self) -> set[str]:
        """Who has read one pair's confidence will read the next, and along with the flow it costs less."""
        return self._last._read & {"confidence"} if self._last else set()


def _cells_of(frames: Sequence[np.ndarray]) -> np.ndarray:
    """Both frames (2,C,h,w) in levels of 8 bits, without alpha."""
    cells = np.stack([_shrunk(np.atleast_3d(frame))[:3] for frame in frames])
    return cells if frames[0].dtype == np.uint8 else cells * (255 / (np.ptp(cells) or 1))


def _shrunk(image: np.ndarray) -> np.ndarray:
    """The means (C,h,w) over the cells of an image or a flow (H,W,C). The last rows and columns may be left out."""
    down, across = (min(CELL, side) for side in image.shape[:2])
    height, width = image.shape[0] // down, image.shape[1] // across
    rows = image[: height * down].reshape(height, down, -1).sum(1, np.float32).reshape(height, image.shape[1], -1)
    sums = np.add.reduce([rows[:, first : width * across : across].transpose(2, 0, 1) for first in range(across)])
    return np.nan_to_num(sums / (down * across), posinf=0, neginf=0)


def _alike(gray1: np.ndarray, gray2: np.ndarray, flow: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """The cells of image 1 whose detail the flow finds again in image 2, and those that have any."""
    detail1, detail2 = _detail(gray1), _warped(_detail(gray2), flow)
    products = np.stack([detail1 * detail2, detail1**2, detail2**2])
    both, first, second = _blurred(_blurred(products, GAUSSIAN).mT, GAUSSIAN).mT
    edge = min(EDGE, np.abs(detail1).max() / 4)  # less in a dim or blurred frame
    return both > 0.7 * np.sqrt(first * second), np.abs(detail1) >= edge


def _matched(gray1: np.ndarray, gray2: np.ndarray, forward: np.ndarray, backward: np.ndarray) -> float:
    """The share of image 1's detail that the flow finds again in image 2, and the backward flow confirms."""
    (alike, telling), back = _alike(gray1, gray2, forward), _warped(backward, forward)
    confirmed = np.hypot(*(forward + back)) < MISS + RELATIVE_MISS * np.hypot(*(forward - back)) / 2
    return float((alike & confirmed)[telling].mean())


def _detail(gray: np.ndarray) -> np.ndarray:
    """What changes both across and down: the edges of black bars, which outlast a cut, do not."""
    down = gray - _blurred(gray, BOX)
    return np.round(down - _blurred(down.T, BOX).T, 3)  # so that a blank frame has none


def _blurred(planes: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """Planes (...,h,w), blurred from row to row."""
    height, reach = planes.shape[-2], len(weights) // 2
    padded = planes.take(np.arange(-reach, height + reach), axis=-2, mode="clip")
    result = np.zeros(planes.shape, np.float32)
    for row, weight in enumerate((weights / weights.sum()).tolist()):
        result += weight * padded[..., row : row + height, :]
    return result


def _warped(planes: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """Bilinear values of planes (...,h,w) where a flow (2,h,w) leads; the border goes on beyond them."""
    height, width = flow.shape[1:]
    rows, columns = np.indices((height, width), np.float32)
    dx, left = np.modf((columns + flow[0]).clip(0, width - 1))
    dy, top = np.modf((rows + flow[1]).clip(0, height - 1))
    table, first = planes.reshape(*planes.shape[:-2], -1), top.astype(int) * width + left.astype(int)
    corners = [table.take(first + step, axis=-1, mode="clip") for step in (0, 1, width, width + 1)]
    return (1 - dy) * ((1 - dx) * corners[0] + dx * corners[1]) + dy * ((1 - dx) * corners[2] + dx * corners[3])
