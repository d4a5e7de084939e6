"""The flow of a video, for every kind of predictor. The loop is mdflow_core's (core/python/mdflow_core/stream.py)."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import numpy as np

from mdflow.data.decoding.arrays import pixels_of
from mdflow.errors import InputError
from mdflow.kernels.core_library import module_of_core

Stream = module_of_core("stream").Stream


class Streaming(ABC):
    """A predictor that takes a video."""

    @abstractmethod
    def _outputs(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        """The `wanted` fields of mdflow_outputs (core/include/mdflow.h) for two arrays."""

    def video(self, frames: Iterable[np.ndarray]) -> Iterator[Any]:
        """For each pair of consecutive frames its `flow`, `confidence` and `is_cut`, as soon as its second has come.

        `frames` are RGB or gray arrays of one size, read once and in order, so a camera's generator will do. `flow` is
        (H,W,2) float32 in pixels, and `confidence` (H,W) the chance that it is right within a pixel. `is_cut` says that
        the frames look unrelated, as at a cut. The last two are computed only if they are read. A preset keeps its
        work on each frame. Raises InputError for a path, a single image, and other frames.
        """
        try:
            pairs: Iterator[Any] = Stream(self._outputs).video(frames, _own_pixels)
        except ValueError as error:
            raise InputError(str(error)) from error
        return pairs


def stream_of(predict: Any) -> Any:
    """A new `Stream` of a predictor, or of any function that gives the flow of two arrays."""

    def by_calls(frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        return [predict(*{"flow": frames, "backward_flow": frames[::-1]}[name]) for name in wanted]

    return Stream(predict._outputs if isinstance(predict, Streaming) else by_calls)


def _own_pixels(frame: object) -> np.ndarray:
    if not (isinstance(frame, np.ndarray) or hasattr(frame, "convert")):
        raise InputError(f"Expected each frame as an array (H,W,3) or (H,W), got {type(frame).__name__}; convert it.")
    return pixels_of(frame).copy()
