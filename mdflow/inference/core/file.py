"""What runs in the core alone, without PyTorch: a .mdflow file, a preset, and a result of `distill`."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import numpy as np

from mdflow.errors import InputError
from mdflow.inference.binned import BY_EXPORT, Watch
from mdflow.inference.core.plan import binning_in
from mdflow.inference.core.pool import Pool
from mdflow.inference.core.result import packed_result
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.resolve import check_background, is_safetensors
from mdflow.inference.setup import MODEL, Setup, Weights
from mdflow.kernels import core_library
from mdflow.kernels.building import PRESETS


class CoreFile(ExportedNetwork):
    """A file's plan of the name `preset`, or its first one. InputError if the library refuses the file."""

    source: bytes | None = None  # the .safetensors file that it was made of
    _has_confidence = True

    def __init__(self, setup: Setup, weights: bytes | Path, preset: str | None = None) -> None:
        self.pool = Pool(weights, setup.preset.background, preset, setup.preset.camera_step)
        with self.pool.context() as context:
            self.preset: str = context.preset
        if setup.is_core_file and self.preset == MODEL:
            check_background(setup.preset.background, Weights(MODEL), None)
        if setup.is_core_file:  # which may be replaced while it is in use
            self.pool.weights = content = Path(str(setup.weights.file)).read_bytes()
            setup = setup.with_binning(binning_in(content))
        self._setup, self.refine = setup, setup.preset.refine
        self._binning = 1 if setup.preset.sets_scale else setup.weights.binning
        self._watch = Watch(BY_EXPORT) if setup.is_core_file else Watch(unused=setup.unused_binning())

    def describe(self) -> str:
        """What runs, in a line."""
        what = f"the exported {self.preset}" if self._setup.is_core_file else self._setup.describe()
        return f"{what}; in the C library"

    def _flow(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        return self._compute([image1, image2], ["flow"])[0]

    def _outputs(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        if self.refine:
            return super()._outputs(frames, wanted)
        return self._compute(self._checked(frames), wanted)

    def _compute(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        try:
            with self.pool.context() as context:
                return list(context.compute(frames, False, wanted))
        except ValueError as error:
            raise InputError(str(error)) from error


def in_core(setup: Setup) -> CoreFile | None:
    """A setup as the core runs it alone; None if it needs PyTorch. InputError for a .mdflow file that cannot run."""
    path = Path(setup.weights.file or "")
    if setup.is_core_file:
        if core_library.library() is None:
            raise InputError(f"'{path}' needs the C library; install g++, or give the .safetensors file in its place.")
        return CoreFile(setup, path, setup.preset.speed)
    with suppress(InputError, OSError):  # on the way through PyTorch the error is explained
        if setup.built_in and core_library.has_core():
            return CoreFile(setup, PRESETS, setup.preset.refiner)
        if _may_be_result(setup) and (found := packed_result(setup, content := path.read_bytes())):
            file = CoreFile(setup.with_binning(found[1]), found[0])
            file.source = content
            return file
    return None


def _may_be_result(setup: Setup) -> bool:
    """Whether it is a file's FastFlowNet, alone or within a preset, with nothing that changes how it runs."""
    weights, preset = setup.weights, setup.preset
    if weights.network != MODEL or not is_safetensors(weights.file or ""):
        return False
    is_alone = not (preset.speed or preset.refiner or weights.options or preset.size) and preset.fit in (None, "pad")
    return bool((is_alone or (preset.refiner and preset.sets_scale)) and setup.is_unchanged and core_library.has_core())
