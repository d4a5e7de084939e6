"""The core (core/ in the repository): its contexts, and the single kernels that networks in PyTorch call.

A .mdflow file runs without PyTorch, so this module does not import it.
"""

import ctypes
import functools
import importlib
import os
import subprocess
import sys
import warnings
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from mdflow.errors import InputError
from mdflow.kernels import building, loading

if TYPE_CHECKING:
    from torch import Tensor


def module_of_core(name: str) -> Any:
    """One of mdflow_core's own modules, under a name by which pickle finds it again."""
    return importlib.import_module(f"mdflow.kernels.core_python.{name}")


binding = module_of_core("binding")


@functools.cache
def library() -> ctypes.CDLL | None:
    """The wheel's library for this processor, else one that is compiled once and kept; None without a compiler."""
    flags = loading.core_flags()
    found = loading.load(building.PREBUILT / building.core_name(flags))
    compiler = None if found else building.compiler_command()
    if compiler is None:
        return found
    try:
        name = building.core_name([*compiler, *flags])
        return loading.kept(name, building.core_command(compiler, flags), building.core_sources())
    except (OSError, subprocess.CalledProcessError) as error:
        warnings.warn(f"mdflow's core could not be compiled: {getattr(error, 'stderr', None) or error}", stacklevel=2)
        return None


def has_core() -> bool:
    """Whether there is a core, and kernels are allowed. The first call on a machine may compile it."""
    return loading.allowed and library() is not None


def count_threads() -> int:
    """As many as PyTorch takes. In a program without it, those of $OMP_NUM_THREADS, or 0 for one a core."""
    torch, asked = sys.modules.get("torch"), os.environ.get("OMP_NUM_THREADS", "")
    return int(min(torch.get_num_threads() if torch else int(asked) if asked.isdecimal() else 0, binding.MAX_THREADS))


def open_context(
    weights: bytes | Path,
    threads: int = 1,
    background: str = "still",
    preset: str | None = None,
    camera_step: bool = True,
) -> Any:
    """A context of the core for a .mdflow file or its bytes; InputError if it refuses them."""
    try:
        return binding.Context(library(), preset, weights, threads, background, camera_step=camera_step)
    except ValueError as error:
        raise InputError(str(error)) from error


def call(
    step: str, maps: Sequence[Any], sizes: Sequence[int], *numbers: float, within: ctypes.CDLL | None = None
) -> None:
    """Call a function of core_steps.cpp, or of the library `within`.

    Each of the `maps` is a contiguous array, such a tensor on the CPU, or None for a null pointer.
    """
    found = within or library()
    if found is None:
        raise InputError("mdflow's core is not compiled for this machine; install g++, or name a compiler in $CXX.")
    function = getattr(found, f"step_{step}")
    function.restype = ctypes.c_bool
    pointers = [None if one is None else np.asarray(one).ctypes for one in maps]
    if not function(*pointers, *map(int, sizes), *map(ctypes.c_float, numbers), count_threads()):
        raise MemoryError("There is not enough memory for frames of this size.")


def checked(name: str, array: np.ndarray, shape: Sequence[int], kind: type = np.float32) -> np.ndarray:
    """An array as a kernel reads it; InputError for another shape or type."""
    if array.shape != tuple(shape) or array.dtype != kind:
        raise InputError(
            f"The kernel needs {name} of shape {tuple(shape)} in {np.dtype(kind)}, got {array.shape} in {array.dtype}."
        )
    return np.ascontiguousarray(array)


def in_a_row(tensors: Iterable[Tensor]) -> np.ndarray:
    """The values of all tensors as one array of float32, as the core reads weights."""
    return np.concatenate([one.detach().float().cpu().numpy().ravel() for one in tensors])
