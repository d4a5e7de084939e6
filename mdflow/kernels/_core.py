"""The core (core/ in the repository): the presets in one call, and their kernels for the reference steps."""

import ctypes
import functools
import importlib.util
import subprocess
import warnings
from collections.abc import Sequence
from typing import Any

import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels import building, native


def _load_binding() -> Any:
    """mdflow_core's own file, so that neither package needs the other to be installed."""
    spec = importlib.util.spec_from_file_location(f"{__name__}_binding", building._CORE / building._BINDING)
    assert spec is not None and spec.loader is not None  # it is a .py file
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


binding = _load_binding()


@functools.cache
def library() -> ctypes.CDLL | None:
    """The wheel's library for this processor, else one that is compiled once and kept; None without a compiler."""
    flags = building.FLAGS.get(torch.backends.cpu.get_cpu_capability(), [])
    found = native.load(building.PREBUILT / building._core_name(flags))
    compiler = None if found else building.compiler_command()
    if compiler is None:
        return found
    try:
        name = building._core_name([*compiler, *flags])
        return native._kept(name, building._core_command(compiler, flags), building._core_sources())
    except (OSError, subprocess.CalledProcessError) as error:
        warnings.warn(f"mdflow's core could not be compiled: {getattr(error, 'stderr', None) or error}", stacklevel=2)
        return None


def available() -> bool:
    """Whether there is a core, and kernels are allowed."""
    return native.allowed and library() is not None


def call(step: str, tensors: Sequence[Tensor], sizes: Sequence[int], *numbers: float) -> None:
    """A function of core_steps.cpp, on as many threads as PyTorch takes."""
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
