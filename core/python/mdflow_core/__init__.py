"""mdflow's presets and trained networks with NumPy alone, in place of OpenCV's DIS flow.

dis = mdflow_core.DenseFlow(speed="fast")
flow = dis.calc(previous, next, None)
"""

import ctypes
import functools
import os
import sys
import warnings
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np

from .binding import OUTPUTS, Context
from .stream import PairFlow, Stream

__all__ = ["BothWays", "DenseFlow", "PairFlow"]
__version__ = "0.8.0"

_LARGEST_FILE = 64 << 20  # bytes, as the library has it
# What cv2.DISOpticalFlow has getters and setters for, as its preset MEDIUM has it.
_DIS_SETTINGS: dict[str, object] = {
    "CoarsestScale": -1,
    "FinestScale": 1,
    "GradientDescentIterations": 25,
    "PatchSize": 8,
    "PatchStride": 3,
    "UseMeanNormalization": True,
    "UseSpatialPropagation": True,
    "VariationalRefinementAlpha": 20.0,
    "VariationalRefinementDelta": 5.0,
    "VariationalRefinementEpsilon": 0.01,
    "VariationalRefinementGamma": 10.0,
    "VariationalRefinementIterations": 5,
}


class BothWays(NamedTuple):
    """Flows (H,W,2) in pixels; occlusion (H,W) uint8, 255 where the flow the other way does not lead back; confidence
    (H,W), the chance that the flow is right within a pixel."""

    flow: np.ndarray
    occlusion: np.ndarray
    confidence: np.ndarray
    backward_flow: np.ndarray
    backward_occlusion: np.ndarray
    backward_confidence: np.ndarray


class DenseFlow:
    """Dense flow between uint8 images in gray (H,W), BGR (H,W,3) or BGRA; with `rgb`, red comes first.

    speed: "fastest", "fast", "balanced" or "best"; by default "balanced", or the one that `weights` has.
    weights: a .mdflow file of `mdflow export`, or its bytes. threads: 0 for one for each allowed core, up to 8.
    background: for presets, whether one of an even colour stands "still" or is "moving" with the things on it.
    levels: black and white of gray images in 16 bits or floats, which are stretched to 8 bits; by default the range
    that each pair uses.
    camera_step: False leaves out the step that gives a pan's motion to a compressed sky and to like windows.
    Raises ValueError for bad arguments and weights, MemoryError where memory runs out.
    """

    def __init__(
        self,
        speed: str | None = None,
        weights: bytes | str | os.PathLike[str] | None = None,
        threads: int = 0,
        background: str = "still",
        rgb: bool = False,
        levels: tuple[float, float] | None = None,
        camera_step: bool = True,
    ) -> None:
        if levels is not None and np.shape(levels) != (2,):
            raise ValueError(f"Expected the levels as (black, white), got {levels!r}.")
        self._levels = None if levels is None else (float(levels[0]), float(levels[1]))
        if weights is not None and not isinstance(weights, bytes):
            weights = _content_of(weights)  # the file may be replaced before clear() or a copy needs it again
        self._arguments = speed, weights, threads, background, rgb, levels, camera_step
        self._blue_first, self._settings = not rgb, dict(_DIS_SETTINGS)
        self.collectGarbage()
        self.speed: str = self._context.preset
        self.instructions: str = self._context.instructions

    def calc(self, I0: Any, I1: Any, flow: Any = None) -> Any:
        """The flow (H,W,2) float32 in pixels from I0 to I1; cv2.UMat gives cv2.UMat.

        `flow`: as in OpenCV a float32 array takes the result too, and one of another size is passed over. Its values
        are not read.
        """
        images, given = [_array(I0), _array(I1)], _array(flow)
        fits = isinstance(given, np.ndarray) and given.shape == (*np.shape(images[0])[:2], 2)
        takes_result = fits and given is flow and given.dtype == np.float32 and given.flags.writeable
        place = given if takes_result and given.flags.carray else None
        (found,) = self._context.compute(images, self._blue_first, flow=place, levels=self._levels)
        if takes_result and place is None:
            flow[:] = found
        if _is_umat(flow):
            return sys.modules["cv2"].copyTo(found, None, flow)
        return flow if takes_result else type(I0)(found) if _is_umat(I0) else found

    def both(self, I0: Any, I1: Any) -> BothWays:
        """The flow both ways with occlusion and confidence, as arrays."""
        return BothWays(*self._outputs([_array(I0), _array(I1)], tuple(OUTPUTS)))

    def video(self, frames: Iterable[Any]) -> Iterator[PairFlow]:
        """For each pair of consecutive frames its `flow`, `confidence` and `is_cut`, as soon as its second has come.

        The frames are read once and in order, so a camera's generator will do.
        """
        return Stream(self._outputs).video(frames, lambda frame: np.array(_array(frame)))

    def _outputs(self, images: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        return self._context.compute(images, self._blue_first, wanted, levels=self._levels)

    def collectGarbage(self) -> None:
        """Free the working memory, which otherwise stays for the next frames."""
        self._context = Context(_library(), *self._arguments[:4], camera_step=self._arguments[-1])

    clear = collectGarbage

    def empty(self) -> bool:
        """False, as for every algorithm of OpenCV that is ready."""
        return False

    def getDefaultName(self) -> str:
        """Its name among OpenCV's algorithms."""
        return "DenseOpticalFlow.mdflow"

    def __getattr__(self, name: str) -> Callable[..., Any]:
        """DIS's getters and setters, such as setFinestScale: the value is kept and changes nothing, which is said."""
        if name[:3] not in ("get", "set") or name[3:] not in _DIS_SETTINGS:
            raise AttributeError(f"'DenseFlow' has no '{name}'")

        def change(val: object) -> None:  # OpenCV's name of the argument
            warnings.warn(f"{name} is a setting of DIS flow and changes nothing here; choose a preset.", stacklevel=2)
            self._settings[name[3:]] = val

        return change if name[:3] == "set" else lambda: self._settings[name[3:]]

    def __reduce__(self) -> tuple[Any, ...]:
        return DenseFlow, self._arguments


@functools.cache
def _library() -> ctypes.CDLL:
    suffix = {"win32": "dll", "darwin": "dylib"}.get(sys.platform, "so")
    return ctypes.CDLL(str(Path(__file__).with_name(f"libmdflow.{suffix}")))


def _content_of(path: str | os.PathLike[str]) -> bytes:
    try:
        with Path(path).open("rb") as file:
            content = file.read(_LARGEST_FILE + 1)
    except OSError as error:
        raise ValueError(f"The weights '{path}' cannot be read: {error.strerror}.") from error
    if len(content) > _LARGEST_FILE:
        raise ValueError(f"The weights '{path}' cannot be read: it is too large for a .mdflow file.")
    return content


def _is_umat(image: Any) -> bool:
    return type(image).__name__ == "UMat"


def _array(image: Any) -> Any:
    return image.get() if _is_umat(image) else image
