"""Image files as the frames of one sequence."""

from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

import numpy as np

from mdflow.data.decoding.exr import MAGIC as EXR
from mdflow.data.decoding.levels import Levels, levels_of_sequence
from mdflow.data.decoding.pixels import beginning
from mdflow.data.decoding.tiff import MAGICS
from mdflow.data.io import as_shown, read_picture


class ImageFiles:
    """Image files as a sequence of (H,W,3) uint8 RGB frames, read on demand.

    Where they have more than 8 bits all are read by the same levels, which are chosen and said when the first such
    frame is met.
    """

    def __init__(self, paths: Sequence[Path]) -> None:
        self.paths = paths

    def __len__(self) -> int:
        return len(self.paths)

    def __getitem__(self, number: int) -> np.ndarray:
        return self.read(self.paths[number])

    def read(self, path: Path) -> np.ndarray:
        """One of the files."""
        picture = read_picture(path)
        return as_shown(picture, None if picture.dtype == np.uint8 else self.levels)

    def look_ahead(self) -> None:
        """Choose the levels now if the first file may need some, so that each worker of a training need not."""
        if self.paths and may_be_deep(self.paths[0]):
            _ = self.levels

    @cached_property
    def levels(self) -> Levels | None:
        """What is black and white in all frames, None where their type says it."""
        return levels_of_sequence(self.paths[0].parent, len(self), lambda number: read_picture(self.paths[number]))


def may_be_deep(path: Path) -> bool:
    """Whether an image may have more than 8 bits, by its first bytes."""
    head = beginning(path)
    if head.startswith(b"\x89PNG"):
        return head[24:25] == b"\x10"
    return head.startswith((b"P2", b"P3", b"P5", b"P6", EXR, *MAGICS))
