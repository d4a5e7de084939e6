"""The flow of a video, pair by pair."""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import pairwise
from typing import Any

import numpy as np

from .cuts import compare_frames

# Of two frames, and the names of outputs in mdflow.h.
Compute = Callable[[Sequence[np.ndarray], Sequence[str]], Sequence[np.ndarray]]


class PairFlow:
    """What is known of two consecutive frames. All but the `flow` is computed when it is first read.

    flow: (H,W,2) float32, in pixels from the first to the second. Nothing else depends on it, so it may be edited.
    A pickled pair has its frames, flow and confidence, and not the predictor.
    """

    def __init__(self, compute: Compute, frames: Sequence[np.ndarray], wanted: Sequence[str], read: set[str]) -> None:
        self._frames, self._compute, self._read = frames, compute, read
        self._found = dict(zip(wanted, compute(frames, wanted), strict=True))
        self.flow = self._found["flow"]

    def output(self, name: str) -> np.ndarray:
        """One of mdflow_outputs in mdflow.h."""
        self._read.add(name)
        if name not in self._found:
            (self._found[name],) = self._compute(self._frames, [name])
        return self._found[name]

    @property
    def frames(self) -> tuple[np.ndarray, ...]:
        """Both frames. They are read-only, since the next pair begins with the second."""
        return tuple(np.broadcast_to(frame, frame.shape) for frame in self._frames)

    @property
    def confidence(self) -> np.ndarray:
        """(H,W) float32: the chance that the flow is right within a pixel."""
        return self.output("confidence")

    @cached_property
    def is_cut(self) -> bool:
        """Whether the frames have nothing to do with each other, as those of two shots, so that the flow is void."""
        return compare_frames(self._frames[0], self._frames[1]).is_cut

    def __getstate__(self) -> dict[str, Any]:
        self.output("confidence")
        return vars(self) | {"_compute": _refuse_output}


class Stream:
    """Pairs of frames in their order. The flow of each depends on its two frames alone."""

    def __init__(self, compute: Compute) -> None:
        self._compute = compute
        self._read = set[str]()  # the outputs of the last pair that the caller has read

    def __call__(self, image1: np.ndarray, image2: np.ndarray, *more: str) -> PairFlow:
        """The next pair. The outputs with the names `more` are computed along with its flow."""
        self._read = set()
        return PairFlow(self._compute, (image1, image2), ["flow", *more], self._read)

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
        # Who has read one pair's confidence will read the next, and along with the flow it costs less.
        return (self(*pair, *self._read & {"confidence"}) for pair in pairwise(map(copy, frames)))


def _refuse_output(frames: Sequence[np.ndarray], wanted: Sequence[str]) -> Sequence[np.ndarray]:
    raise ValueError(f"A pickled pair cannot compute its {wanted[0]}; read that before you pickle the pair.")
