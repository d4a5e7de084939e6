"""Finding a compiled library, or compiling and keeping it. It needs no PyTorch, since the core runs without."""

import ctypes
import functools
import sys
from pathlib import Path

import cv2

from mdflow.kernels.building import FLAGS, cache_folders, compile_library

allowed = True  # set by mdflow.kernels.native.without_kernels
CPU_AVX2, CPU_FMA3, CPU_AVX512_SKX = 11, 12, 256  # of OpenCV's cvdef.h; its Python module does not name them


def core_flags() -> list[str]:
    """What a compiler is told of this processor for the core; nothing where it has neither AVX2 nor AVX-512."""
    if not (cv2.checkHardwareSupport(CPU_AVX2) and cv2.checkHardwareSupport(CPU_FMA3)):
        return []
    return FLAGS["AVX512" if cv2.checkHardwareSupport(CPU_AVX512_SKX) else "AVX2"]


def load(file: Path) -> ctypes.CDLL | None:
    """A library; None if it is missing, or made for another system."""
    try:
        return ctypes.CDLL(str(file)) if file.exists() else None
    except OSError:
        return None


def kept(name: str, command: list[str], sources: list[str]) -> ctypes.CDLL:
    """The library of this name in the cache, compiled if it is not there; OSError says what went wrong."""
    failure = OSError("no folder to keep it in")
    for cache in cache_folders("native"):
        file = cache / name
        try:
            if not file.exists():
                file.parent.mkdir(parents=True, exist_ok=True)
                say_compiling()
                compile_library(command, sources, file)
            return ctypes.CDLL(str(file))
        except OSError as error:
            failure = error
    raise failure


@functools.cache
def say_compiling() -> None:
    """Say it once in a process."""
    print("mdflow: compiling kernels for this processor, a minute or two; they are kept.", file=sys.stderr)
