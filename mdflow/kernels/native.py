"""The library of kernels in C++: loaded, asked what it can do, and called with maps of the right shapes."""

import ctypes
import functools
import platform
import subprocess
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels import loading
from mdflow.kernels.building import (
    FLAGS,
    MATRIX_FLAGS,
    OPTIONS,
    SOURCES,
    compiler_command,
    library_name,
    prebuilt_library,
    sources_of,
)

known_panel: int | None = None  # set by `panel`
known_unit = False  # set by `panel` too
PIECE = 32  # channels that the kernels of costs take at once
EITHER = (torch.float32, torch.bfloat16)  # types of numbers that most kernels read


@functools.cache
def native_library(folder: Path = SOURCES) -> ctypes.CDLL | None:
    """The library of a folder's .cpp files; None where there is no compiler, or no kernel for the processor.

    One that came with the wheel is taken as it is. Otherwise the first call on a machine compiles it, in some seconds,
    with $CXX or g++, and keeps it (`cache_folders`). A compiler that fails, or that $CXX names and is not there, is a
    warning: what the kernels do is then left to PyTorch.
    """
    flags = processor_flags()
    if flags is None:
        return None
    library = loading.load(prebuilt_library(folder, flags))
    compiler = None if library else compiler_command()
    if compiler is None:
        return library
    try:
        return kept_library(folder, [*compiler, *OPTIONS, *flags])
    except (OSError, subprocess.CalledProcessError) as error:
        said = getattr(error, "stderr", None) or str(error)
        warnings.warn(f"{folder.name} could not be compiled, so the slower PyTorch code is used: {said}", stacklevel=2)
        return None


def processor_flags() -> list[str] | None:
    """What a compiler is told of this processor; None where there are no kernels for it."""
    flags = FLAGS.get(torch.backends.cpu.get_cpu_capability())
    if flags is None or platform.system() != "Linux":
        return None
    return [*flags, *(MATRIX_FLAGS if torch.cpu._init_amx() else [])]  # which asks the system for its tiles, too


def kept_library(folder: Path, command: list[str]) -> ctypes.CDLL:
    """The library that a command makes of a folder, kept for the next process; OSError says what went wrong."""
    return loading.kept(library_name(folder, command), command, sources_of(folder))


@contextmanager
def without_kernels() -> Iterator[None]:
    """Within, everything is computed by PyTorch's own operations."""
    before, loading.allowed = loading.allowed, False
    try:
        yield
    finally:
        loading.allowed = before


def panel() -> int | None:
    """Numbers that the kernels sum at once, in two registers of the processor; None where there are no kernels.

    The compiler cannot load a library: what it compiles after a first call from elsewhere has the kernels.
    The trace that exports the head for any size gets none, because its file has to run without mdflow.
    """
    global known_panel, known_unit
    if torch.jit.is_tracing():
        return None
    if known_panel is None and not torch.compiler.is_compiling():
        library = native_library()
        known_panel = None if library is None else library.panel()
        known_unit = library is not None and bool(library.has_matrix_unit())
    return known_panel if loading.allowed else None


def has_matrix_kernels() -> bool:
    """Whether there are kernels for the matrix unit of this processor."""
    return panel() is not None and known_unit


def asks_matrix_unit() -> bool:
    """Whether autocast is to bfloat16 and there are kernels for the matrix unit."""
    half = torch.is_autocast_enabled("cpu") and torch.get_autocast_dtype("cpu") == torch.bfloat16
    return half and has_matrix_kernels()


def runs_native(*maps: Tensor) -> bool:
    """Whether kernels for float32 and bfloat16 can be had for such maps."""
    if torch.compiler.is_exporting() or panel() is None:
        return False
    return all(each.device.type == "cpu" and each.dtype in (torch.float32, torch.bfloat16) for each in maps)


def computes(*maps: Tensor) -> bool:
    """Whether kernels without a gradient can be had for such maps, all of one kind."""
    if torch.is_grad_enabled() and any(each.requires_grad for each in maps):
        return False
    return runs_native(*maps) and len({each.dtype for each in maps}) == 1


def is_training_step(*maps: Tensor) -> bool:
    """Whether these are float32 maps of a training step, for a kernel that compilers and tracers cannot follow."""
    learns = torch.is_grad_enabled() and any(one.requires_grad for one in maps)
    return learns and all(is_eager(one) and one.dtype == torch.float32 for one in maps) and runs_native(*maps)


def is_eager(maps: Tensor) -> bool:
    """Whether maps lie in the CPU's memory, and no compiler, transform or counter follows the operators."""
    if torch.compiler.is_compiling() or type(maps) is not Tensor:
        return False
    is_followed = torch._C._len_torch_dispatch_stack() or torch._C._are_functorch_transforms_active()
    return maps.is_cpu and not is_followed and torch._C._has_storage(maps)


def require(name: str, maps: Tensor, shape: Sequence[int], *kinds: torch.dtype) -> None:
    """Raise InputError unless `maps` has this shape and one of these types, by which alone a kernel reads memory."""
    if maps.shape != shape or maps.dtype not in kinds:
        wanted = " or ".join(str(kind).removeprefix("torch.") for kind in kinds)
        raise InputError(
            f"The kernel needs {name} of shape {tuple(shape)} in {wanted}, got {tuple(maps.shape)} in "
            f"{str(maps.dtype).removeprefix('torch.')}."
        )


def require_multiple(name: str, count: int, of: int) -> None:
    """Raise InputError unless a count is some whole times of another one."""
    if of < 1 or count < 1 or count % of:
        raise InputError(f"The kernel needs a multiple of {of} {name}, got {count}.")


def require_gray(*images: Tensor) -> None:
    """Raise InputError unless all images have one shape (B,1,H,W)."""
    if any(image.dim() != 4 or image.shape[1] != 1 or image.shape != images[0].shape for image in images):
        shapes = " and ".join(str(tuple(image.shape)) for image in images)
        raise InputError(f"Gray images must all have the same shape (B,1,H,W), got {shapes}.")


def require_one_shape(map1: Tensor, map2: Tensor) -> None:
    """Raise InputError unless two maps have one shape, on which kernels rely: they would read beyond the smaller."""
    if not torch.compiler.is_exporting() and map1.shape != map2.shape:
        raise InputError(f"Both maps must have the same shape, got {tuple(map1.shape)} and {tuple(map2.shape)}.")


def are_half(*maps: Tensor) -> list[bool]:
    """Which of the maps are bfloat16."""
    return [each.dtype == torch.bfloat16 for each in maps]


def map_sizes(maps: Tensor) -> list[int]:
    """Of maps (B,C,h,w), channels last in memory, the items, the pixels of each and the channels of those."""
    batch, channels, height, width = maps.shape
    return [batch, height * width, channels]


def channels_last(maps: Tensor) -> Tensor:
    """The maps, their channels last in memory."""
    return maps.contiguous(memory_format=torch.channels_last)


def new_map(like: Tensor, size: Sequence[int], dtype: torch.dtype | None = None) -> Tensor:
    """Room for a map (B,C,h,w) on the device and of the type of another, its channels last in memory."""
    return torch.empty(size, dtype=dtype or like.dtype, device=like.device, memory_format=torch.channels_last)


def new_maps(*likes: Tensor, dtype: torch.dtype | None = None) -> list[Tensor]:
    """`new_map` of the size of each."""
    return [new_map(like, like.shape, dtype) for like in likes]


def required_library() -> ctypes.CDLL:
    """`native_library`; InputError where there is none."""
    found = native_library()
    if found is None:
        raise InputError("No compiled kernels are available: the processor is not supported, or there is no compiler.")
    return found


def call(function: str, tensors: Sequence[Tensor | None], sizes: Sequence[int], *flags: int | float) -> None:
    """A function of the library, on as many threads as PyTorch takes; flags that are numbers of C's type float too."""
    prepared(function, tensors, sizes, *flags)()


def prepared(
    function: str, tensors: Sequence[Tensor | None], sizes: Sequence[int], *flags: float
) -> Callable[[], None]:
    """`call` for later; the caller keeps the tensors alive."""
    if not all(tensor is None or tensor.is_cpu for tensor in tensors):
        devices = ", ".join(str(tensor.device) for tensor in tensors if tensor is not None)
        raise InputError(f"The kernel needs all maps on the CPU, got them on {devices}.")
    pointers = [ctypes.c_void_p(None if tensor is None else tensor.data_ptr()) for tensor in tensors]
    given = [ctypes.c_float(flag) if isinstance(flag, float) else flag for flag in flags]
    arguments = *pointers, *map(ctypes.c_long, sizes), *given, torch.get_num_threads()
    return functools.partial(getattr(required_library(), function), *arguments)
