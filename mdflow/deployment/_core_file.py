"""A .mdflow file as the commands run it: in the C library."""

from pathlib import Path

import numpy as np
import torch

from mdflow.deployment.runtime import _Exported
from mdflow.errors import InputError
from mdflow.inference._core.contexts import open_context
from mdflow.kernels import _core


class CoreFile(_Exported):
    """The file's first plan, or the preset that `speed` names. InputError if the library refuses the file."""

    def __init__(self, path: Path, speed: str | None, background: str, camera_step: bool = True) -> None:
        if _core.library() is None:
            raise InputError(f"'{path}' needs the C library; install g++, or give the .safetensors file in its place.")
        threads = min(torch.get_num_threads(), _core.binding.MAX_THREADS)
        self.context = open_context(path, threads, background, speed, camera_step)

    def _flow(self, image1: np.ndarray, image2: np.ndarray, before: np.ndarray | None) -> np.ndarray:
        try:
            return np.asarray(self.context.compute([image1, image2], False, before=before)[0])
        except ValueError as error:
            raise InputError(str(error)) from error
