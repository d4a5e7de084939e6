"""The core's contexts for one file of weights."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from mdflow.kernels import core_library


class Pool:
    """Threads that call at the same time get a context each. The arguments are those of `open_context`."""

    def __init__(
        self, weights: bytes | Path, background: str, preset: str | None = None, camera_step: bool = True
    ) -> None:
        self.weights, self.options = weights, (background, preset, camera_step)
        self._idle: tuple[object, list[Any]] = None, []

    def __reduce__(self) -> tuple[type, tuple[object, ...]]:
        return Pool, (self.weights, *self.options)

    @contextmanager
    def context(self) -> Iterator[Any]:
        """A context that no other thread uses within the block; InputError if the core refuses the weights."""
        threads, (made_for, idle) = core_library.count_threads(), self._idle
        if made_for != (now := (core_library.library(), threads)):
            self._idle = now, (idle := [])
        try:
            context = idle.pop()
        except IndexError:
            context = core_library.open_context(self.weights, threads, *self.options)
        yield context
        idle.append(context)
