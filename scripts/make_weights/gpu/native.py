"""Builds and calls the C++ files in kernels/: by nvcc where PyTorch has a GPU, and otherwise for the CPU."""

import ctypes
import subprocess
import tempfile
from functools import cache
from pathlib import Path

import torch
from torch import Tensor

CUDA = torch.cuda.is_available()
DEVICE = torch.device("cuda" if CUDA else "cpu")
# Of weights and maps; flows and costs stay in float32.
PRECISION = torch.bfloat16 if CUDA or torch.cpu._is_avx512_bf16_supported() else torch.float32
NVCC = "nvcc -x cu -arch=native --use_fast_math --extended-lambda -Xcompiler -fPIC"


@cache
def library(name: str) -> ctypes.CDLL:
    """The file kernels/NAME.cpp, compiled in a few seconds."""
    source = Path(__file__).with_name("kernels") / f"{name}.cpp"
    with tempfile.TemporaryDirectory() as folder:
        compiler, built = (NVCC if CUDA else "c++ -fPIC -march=native -fno-math-errno").split(), f"{folder}/{name}.so"
        subprocess.run([*compiler, "-O3", "-std=c++17", "-shared", source, "-o", built], check=True)
        return ctypes.CDLL(built)


def launch(name: str, kernel: str, *arguments: Tensor | int) -> None:
    """Run a kernel of kernels/NAME.cpp on PyTorch's current stream. Tensors must be contiguous."""
    assert all(one.is_contiguous() for one in arguments if isinstance(one, Tensor))
    numbers = [one.data_ptr() if isinstance(one, Tensor) else one for one in arguments]
    stream = torch.cuda.current_stream().cuda_stream if CUDA else 0
    library(name)[kernel](*map(ctypes.c_long, [stream, *numbers]))
