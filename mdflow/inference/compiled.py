"""torch.compile with what it compiled kept between processes."""

import os
import shlex
import shutil
import threading
from collections.abc import Callable
from functools import wraps
from typing import Any

import torch
from torch import Tensor
from torch.utils._pytree import tree_map_only

from mdflow import kernels
from mdflow.errors import InputError
from mdflow.kernels.building import writable_cache
from mdflow.kernels.native import panel
from mdflow.kernels.triton_check import is_too_old, triton_runs

SIZES = 1024  # of images for which one process may compile


def compiled(function: Callable) -> Callable:
    """`function` through torch.compile, one compilation for each size of its images; on CUDA as a CUDA graph.

    The first call takes about a minute on one core; a later process reads the result in some seconds from
    TORCHINDUCTOR_CACHE_DIR, by default ~/.cache/mdflow/compiled. Raises InputError without a C++ compiler.
    """
    compilers = shlex.split(os.environ.get("CXX", ""))[:1] or ["g++", "clang++"]
    if not any(shutil.which(name) for name in compilers):
        raise InputError(
            f"torch.compile needs a C++ compiler, and {' or '.join(compilers)} is not installed; "
            "install one, or leave out --compile."
        )
    if "TORCHINDUCTOR_CACHE_DIR" not in os.environ:
        os.environ["TORCHINDUCTOR_CACHE_DIR"] = str(writable_cache("compiled"))
    panel()  # which the compiler could not load itself
    plain = torch.compile(function, dynamic=False)
    chosen = _with_graph(function, plain) if torch.cuda.is_available() else plain
    if isinstance(chosen, torch.nn.Module):
        chosen.register_forward_pre_hook(_allow_many_sizes)
        return chosen

    @wraps(chosen)
    def call(*arguments: Any, **named: Any) -> Any:
        _allow_many_sizes()
        return chosen(*arguments, **named)

    return call


def require_triton(device: torch.device) -> None:
    """Raise InputError for a GPU for which torch.compile cannot make kernels, since Triton does not run on it."""
    if device.type != "cuda":
        return
    if is_too_old(device):
        lack = "makes no kernels for a GPU below compute capability 7.0;"
    elif not kernels.HAS_TRITON:
        lack = "is not installed; install it, or"
    elif not triton_runs(device):
        lack = "cannot run here; install a C compiler and Python's headers, or"
    else:
        return
    raise InputError(f"On a GPU torch.compile needs Triton, which {lack} leave out --compile.")


def _allow_many_sizes(*_: object) -> None:
    """PyTorch gives up after eight sizes of all networks, and each thread has that limit."""
    for limit in ("recompile_limit", "accumulated_recompile_limit"):
        if getattr(torch._dynamo.config, limit) < SIZES:
            setattr(torch._dynamo.config, limit, SIZES)


def _with_graph(function: Callable, plain: Callable) -> Callable:
    """`function` with all its launches recorded once and then replayed as one; `plain` where that cannot be done."""
    recorded = torch.compile(function, dynamic=False, mode="reduce-overhead")

    def call(*arguments: Any, **named: Any) -> Any:
        on_cuda = any(isinstance(one, Tensor) and one.is_cuda for one in arguments)
        # PyTorch keeps its graphs for one thread alone.
        if not on_cuda or torch.is_grad_enabled() or threading.current_thread() is not threading.main_thread():
            return plain(*arguments, **named)
        torch.compiler.cudagraph_mark_step_begin()
        return tree_map_only(Tensor, Tensor.clone, recorded(*arguments, **named))  # the next replay overwrites them

    return call
