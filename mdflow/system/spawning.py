"""Worker processes for any caller. Python runs the caller's script again in each, which only a guarded one survives."""

import inspect
import io
import multiprocessing
import os
import pickle
import re
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from multiprocessing import context, reduction
from types import FunctionType, ModuleType
from typing import Any

import numpy as np
import torch
from torch import Tensor


class _Trial(pickle.Pickler):
    """Pickles all but arrays, and refuses what the caller's script or notebook defines."""

    def persistent_id(self, thing: object) -> str | None:
        if isinstance(thing, type | FunctionType) and thing.__module__ in ("__main__", "__mp_main__"):
            raise pickle.PicklingError(f"{thing} needs the script")
        return "array" if isinstance(thing, np.ndarray | Tensor) else None


def is_portable(work: object) -> bool:
    """Whether a new process can take it without running the caller's script."""
    try:
        _Trial(io.BytesIO()).dump(work)
    except pickle.PicklingError, AttributeError, TypeError, RuntimeError:
        return False
    return True


def can_spawn(work: object) -> bool:
    """Whether workers can be started for it: not from a pool's worker, nor if they would run an unguarded script."""
    if multiprocessing.current_process().daemon:
        return False
    try:
        return is_portable(work) or bool(re.search(r"if .*__name__", inspect.getsource(sys.modules["__main__"])))
    except OSError, TypeError:  # a notebook has no file
        return False


@contextmanager
def spawning(work: object) -> Iterator[None]:
    """Processes that are started within run the caller's script only if their work needs it.

    Ctrl+C does not reach them, since it would show a traceback of their imports.
    """
    script = sys.modules["__main__"]
    if is_portable(work):
        sys.modules["__main__"] = ModuleType("__main__")
    with ExitStack() as stack:
        stack.callback(sys.modules.__setitem__, "__main__", script)
        if sys.platform != "win32":  # a new process inherits the mask
            mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
            stack.callback(signal.pthread_sigmask, signal.SIG_SETMASK, mask)
        yield


class ByFile(ExitStack):
    """Work that a new process gets through a file, and finds in place of this object. Start the processes within.

    A pipe holds 64 KB, and a new process empties it only after it has imported PyTorch. So more than that, such as a
    long video's index, would make each process wait for the one before it.
    """

    def __init__(self, work: object) -> None:
        super().__init__()
        self.work = work

    def __reduce__(self) -> tuple[Any, ...]:
        if sys.platform != "win32" and context.get_spawning_popen():
            with suppress(OSError), ExitStack() as files:  # without room for a file, the pipe will do
                file = files.enter_context(tempfile.TemporaryFile())
                reduction.dump(self.work, file)
                file.flush()
                self.push(files.pop_all())
                return _read_work, (reduction.DupFd(file.fileno()),)
        return _same, (self.work,)


def _read_work(inherited: Any) -> object:
    with os.fdopen(inherited.detach(), "rb") as file:
        file.seek(0)
        return pickle.load(file)


def _same(work: object) -> object:
    return work


def in_one_piece(samples: list[dict[str, Tensor]]) -> tuple[Tensor, bytes]:
    """A batch as one tensor, and its layout: to receive a tensor takes most of a millisecond, whatever its size."""
    batch = {name: torch.stack([sample[name] for sample in samples]) for name in samples[0]}
    places, end = _places([part.nbytes for part in batch.values()])
    memory, layout = torch.empty(end, dtype=torch.uint8).share_memory_(), {}
    for place, (name, part) in zip(places, batch.items(), strict=True):
        memory[place] = part.flatten().view(torch.uint8)
        layout[name] = place, part.dtype, part.shape
    return memory, pickle.dumps(layout)


def taken_apart(memory: Tensor, layout: bytes) -> dict[str, Tensor]:
    """The batch again, without a copy."""
    return {name: memory[place].view(kind).view(shape) for name, (place, kind, shape) in pickle.loads(layout).items()}


def _places(sizes: list[int]) -> tuple[list[slice], int]:
    """Where parts of so many bytes lie in one piece, aligned; and its size."""
    places, end = [], 0
    for size in sizes:
        places.append(slice(end, end + size))
        end = -(-(end + size) // 64) * 64
    return places, end
