"""The core (core/ in the repository): the presets in one call, and their kernels for the reference steps."""

import ctypes
import functools
import importlib.util
import subprocess
import warnings
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from mdflow.errors import InputError
from mdflow.kernels import building, loading

if TYPE_CHECKING:
    from torch import Tensor


def _load_binding() -> Any:
    """mdflow_core's own file, so that neither package needs the other to be installed."""
    spec = importlib.util.spec_from_file_location(f"{__name__}_binding", building.CORE / building.BINDING)
    assert spec is not None and spec.loader is not None  # it is a .py file
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


binding = _load_binding()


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


def available() -> bool:
    """Whether there is a core, and kernels are allowed."""
    return loading.allowed and library() is not None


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


def call(step: str, tensors: Sequence["Tensor"], sizes: Sequence[int], *numbers: float) -> None:
    """A function of core_steps.cpp, on as many threads as PyTorch takes."""
    import torch  # here, since a .mdflow file runs without it

    found = library()
    if found is None:
        raise InputError("mdflow's core is not compiled for this machine; install g++, or name a compiler in $CXX.")
    if not all(tensor.is_cpu for tensor in tensors):
        devices = ", ".join(str(tensor.device) for tensor in tensors)
        raise InputError(f"The kernel needs all maps on the CPU, got them on {devices}.")
    function = getattr(found, f"step_{step}")
    function.restype = ctypes.c_bool
    pointers = [ctypes.c_void_p(tensor.data_ptr()) for tensor in tensors]
    if not function(*pointers, *map(int, sizes), *map(ctypes.c_float, numbers), torch.get_num_threads()):
        raise MemoryError("There is not enough memory for frames of this size.")
