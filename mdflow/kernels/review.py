"""What Python must know of the refiner's kernels in the core."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import torch

from mdflow.kernels.core_library import available
from mdflow.kernels.native import require

FEATURES, SECOND, MOST = 22, 8, 64  # as in core/src/model.h
FLOW, MATCHES, CAMERA = range(3)  # the fields that every vote has, in their order
LARGEST = 2**28  # pixels: the kernels count them in 32 bits


class Candidate(NamedTuple):
    """The motion that one of the fields has so many cells to the right and down."""

    field: int
    right: int = 0
    down: int = 0


def has_review() -> bool:
    """Whether there are kernels for this machine."""
    return available()


def checked(name: str, array: np.ndarray, shape: Sequence[int], kind: torch.dtype = torch.float32) -> torch.Tensor:
    """An array as a kernel reads it; InputError for another shape or type."""
    tensor = torch.from_numpy(np.ascontiguousarray(array))
    require(name, tensor, shape, kind)
    return tensor
