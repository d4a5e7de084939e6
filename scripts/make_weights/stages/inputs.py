"""The inputs of a preset's learned stages. They come from the core's interpreter, so each stage learns as it runs."""

import ctypes
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from mdflow.errors import InputError
from mdflow.inference.core.contexts import FLOATS
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import model_plan
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.stored import Weights
from mdflow.inference.stages import STAGES
from mdflow.kernels import building, core_library, loading

SOURCE = Path(__file__).with_suffix(".cpp")
FEATURES, SECOND = 22, 8  # of a fusion's scorer: its inputs, and the width of its second layer; as in core/src/model.h
Take = ctypes.CFUNCTYPE(None, FLOATS, *[ctypes.c_int] * 4)


@cache
def compile_with_core(source: Path, *flags: str) -> ctypes.CDLL:
    """The library of a C++ file that includes the core's headers, compiled once for these flags and kept."""
    compiler = building.compiler_command()
    if compiler is None:
        raise InputError("Training the stages needs a C++ compiler; install g++, or name one in $CXX.")
    sources = [source, *(building.CORE / "src" / f"{name}.cpp" for name in ("model", "network", "heap", "team"))]
    texts = [file.read_text(encoding="utf-8") for file in (source, SOURCE.with_name("fusion_evidence.h"))]
    command = building.core_command(compiler, [*flags, f"-I{SOURCE.parent}"])
    return loading.kept(building.core_name([*compiler, *flags, *texts]), command, list(map(str, sources)))


class StageInputs:
    """Gives the inputs of the first stage whose weights have a `name`, behind a FastFlowNet and the stages' weights."""

    def __init__(self, network: Any, weights: Weights, name: str) -> None:
        self.name = name
        self.files = {speed: packed({speed: model_plan(network, speed, STAGES[speed], weights)}) for speed in STAGES}

    def __call__(self, speed: str, images: Sequence[np.ndarray]) -> list[Grid]:
        """For a preset and two images (H,W,3); inputs.cpp says which grids each kind of stage has."""
        file = np.frombuffer(self.files[speed], np.uint8)
        place = 1 + [stage.weights for stage in STAGES[speed]].index(self.name)  # the network comes first
        return take_grids("inputs", [file, *map(with_alpha, images)], [file.size, place, *images[0].shape[:2]])


def support_of(images: Sequence[np.ndarray], flow: np.ndarray, cell: int) -> list[Grid]:
    """The fine and the coarse planes of core/src/pipeline/confidence.h, behind a last step on cells of this size."""
    return take_grids("support", [*map(with_alpha, images), flow], [cell, *flow.shape[:2]])


def with_alpha(image: np.ndarray) -> np.ndarray:
    """An image (H,W,3) with the fourth channel that the core's steps expect."""
    return cv2.cvtColor(image, cv2.COLOR_RGB2RGBA)


def take_grids(name: str, arrays: Sequence[np.ndarray], numbers: Sequence[int]) -> list[Grid]:
    """The grids that a step of inputs.cpp hands out."""
    grids = list[Grid]()

    def take(planes: Any, count: int, rows: int, columns: int, cell: int) -> None:
        grids.append(Grid(np.ctypeslib.as_array(planes, (count, rows, columns)).copy(), cell))

    library, callback = compile_with_core(SOURCE, *loading.core_flags()), Take(take)
    core_library.call(name, [*arrays, np.frombuffer(callback, np.uint8)], numbers, within=library)
    return grids


def shrink(image: np.ndarray, times: int) -> np.ndarray:
    """The float32 means of squares with sides of `times`; the last row and column are repeated to fill theirs."""
    below, right = (-side % times for side in image.shape[:2])
    padded = cv2.copyMakeBorder(image.astype(np.float32), 0, below, 0, right, cv2.BORDER_REPLICATE)
    return cv2.resize(padded, None, fx=1 / times, fy=1 / times, interpolation=cv2.INTER_AREA)


def shrink_truth(truth: np.ndarray, weight: np.ndarray, cell: int) -> tuple[np.ndarray, np.ndarray]:
    """A true flow (H,W,2) on cells, still in pixels, and the cells' weights; 0 where any pixel's weight (H,W) is."""
    return shrink(truth, cell), shrink(weight, cell) * (shrink(weight <= 0, cell) == 0)
