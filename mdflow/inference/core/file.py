"""A .mdflow file as the commands run it: in the C library, without PyTorch."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np

from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError
from mdflow.inference.core.plan import binning_in
from mdflow.inference.exported import ExportedNetwork
from mdflow.kernels import core_library
from mdflow.kernels.building import PRESETS
from mdflow.ops.directions import BOTH_WAYS, CONFIDENCES, JudgedDirections


def is_core_file(checkpoint: Path | str | None) -> bool:
    """Whether a checkpoint is named as a .mdflow file."""
    return Path(checkpoint or "").suffix.lower() == ".mdflow"


class CoreFile(ExportedNetwork):
    """The file's first plan, or the preset that `speed` names. InputError if the library refuses the file."""

    def __init__(self, path: Path, speed: str | None, background: str, camera_step: bool = True) -> None:
        if core_library.library() is None:
            raise InputError(f"'{path}' needs the C library; install g++, or give the .safetensors file in its place.")
        self.context = core_library.open_context(path, core_library.count_threads(), background, speed, camera_step)
        self._binning = 1 if path == PRESETS else binning_in(path.read_bytes())

    def _flow(self, image1: np.ndarray, image2: np.ndarray, before: np.ndarray | None) -> np.ndarray:
        return self._compute([image1, image2], ["flow"], before)[0]

    def _compute(
        self, images: Sequence[np.ndarray], wanted: list[str], before: np.ndarray | None = None
    ) -> list[np.ndarray]:
        try:
            return list(self.context.compute(images, False, wanted, before))
        except ValueError as error:
            raise InputError(str(error)) from error


class ShippedPreset(CoreFile):
    """A preset from the core's own file. For arrays it gives what mdflow.Predictor gives."""

    def __init__(self, speed: str, background: str, camera_step: bool) -> None:
        super().__init__(PRESETS, speed, background, camera_step)

    def both(self, image1: Any, image2: Any) -> JudgedDirections:
        """As mdflow.Predictor.both of two arrays, in one call of the core."""
        frames = rgb_arrays(image1, image2)
        return JudgedDirections.of_core(self._compute(frames, BOTH_WAYS + CONFIDENCES), *frames)

    def _with_confidence(self, image1: Any, image2: Any) -> Sequence[np.ndarray]:
        """The flow of two arrays and its confidence, without a backward flow."""
        return self._compute(rgb_arrays(image1, image2), ["flow", "confidence"])
