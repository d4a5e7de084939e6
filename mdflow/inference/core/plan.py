"""What the core computes, and its bytes in a .mdflow file; core/src/model.h has the layout."""

import struct
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

import numpy as np
from torch import Tensor

MAGIC = b"MDFLOW\r\n"
CAMERA_STEP, WITH_CAMERA_STEP = 9, 5  # a kind of step in presets and heads, and the first version that has it
LAST_STEP, WITH_LAST_STEP = 13, 7  # likewise


class PackedStep(NamedTuple):
    """A step as the core reads it."""

    kind: int
    cell: int
    weights: np.ndarray | None
    settings: bytes = b""


class Plan(NamedTuple):
    """A preset or a FastFlowNet. A Predictor makes one for each pair, so its steps are packed only on demand."""

    version: int  # the first version of the format that can hold it
    steps: Callable[[int], Iterable[PackedStep]]  # for a file of the given version
    tensors: Sequence[Tensor]  # the network's own, which a program may change between two pairs
    settings: object  # all else that the steps depend on


def packed(plans: Mapping[str, Plan]) -> bytes:
    """The file; weights that plans share are in it once, and the first plan is the default.

    It has the oldest version that can hold them, so that a library which is already deployed reads it.
    """
    version = max((plan.version for plan in plans.values()), default=1)
    arrays, parts = dict[bytes, int](), [wholes(len(plans))]
    for name, plan in plans.items():
        steps = list(plan.steps(version))
        parts += struct.pack("16s", name.encode()), wholes(len(steps))
        for kind, cell, weights, settings in steps:
            place = -1 if weights is None else arrays.setdefault(stored(weights), len(arrays))
            parts += wholes(kind, cell, place), settings
    body = b"".join([wholes(len(arrays)), *arrays, *parts])
    return MAGIC + struct.pack("<3I", version, len(MAGIC) + 12 + len(body), zlib.adler32(body)) + body


def stored(weights: np.ndarray) -> bytes:
    """An array of the file, in 16 bits if that loses nothing."""
    with np.errstate(over="ignore"):
        halves = weights.astype("<f2")
    floats = halves if np.array_equal(halves, weights) else weights.astype("<f4")
    return wholes(8 * floats.itemsize, floats.size) + floats.tobytes() + bytes(-floats.nbytes % 4)


def in_a_row(tensors: Iterable[Tensor]) -> np.ndarray:
    """The values of all tensors as one array of float32."""
    return np.concatenate([one.detach().float().cpu().numpy().ravel() for one in tensors])


def wholes(*numbers: int) -> bytes:
    """Integers as the file has them."""
    return struct.pack(f"<{len(numbers)}i", *numbers)
