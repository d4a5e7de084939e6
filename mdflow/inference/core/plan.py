"""What the core computes, and its bytes in a .mdflow file; core/src/model.h has the layout."""

import io
import struct
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

if TYPE_CHECKING:  # a .mdflow file runs without PyTorch
    from torch import Tensor

MAGIC = b"MDFLOW\r\n"
HEADER = len(MAGIC) + 12  # bytes
# The versions of the format that added a setting to a kind of step.
WITH_PLANES, WITH_BINNING, WITH_SEEN_SIDE, ONE_MODEL = 2, 4, 6, 8
WITH_SUPPORT = 9  # the version that allows a second layer for the confidence


class Kind(IntEnum):
    """The kinds of steps, as the core numbers them."""

    INITIAL, SEARCH, VOTE, SETTLE, SOLVE, REVERSE, MEET, FASTFLOWNET, STILL = range(9)
    CAMERA_STEP, PYRAMID, GIVEN, SHRUNK, LAST_STEP, BACKWARD = range(9, 15)


# By the version of the format.
LAST_KINDS = {1: Kind.MEET, 3: Kind.STILL, 5: Kind.CAMERA_STEP, 6: Kind.PYRAMID, 7: Kind.LAST_STEP, 8: Kind.BACKWARD}
# How many numbers follow a step's cell and array in the first version, but for a vote's candidates; and later on.
SETTINGS = {Kind.INITIAL: 2, Kind.SEARCH: 2, Kind.VOTE: 3, Kind.SETTLE: 3, Kind.SOLVE: 3, Kind.REVERSE: 2}
SETTINGS |= {Kind.MEET: 1, Kind.FASTFLOWNET: 7, Kind.GIVEN: 1, Kind.SHRUNK: 2}
ADDED = {
    Kind.SETTLE: {WITH_PLANES: 1},
    Kind.FASTFLOWNET: {WITH_BINNING: 1, WITH_SEEN_SIDE: 1},
    Kind.SHRUNK: {ONE_MODEL: 4},
    Kind.LAST_STEP: {ONE_MODEL: 1},
}


class PackedStep(NamedTuple):
    """A step as the core reads it."""

    kind: Kind
    cell: int
    weights: np.ndarray | None = None
    settings: bytes = b""
    added: Mapping[int, bytes] = {}  # further settings, by the version of the format that added each
    version: int = 1  # the first one that can hold the values of its settings


class Plan(NamedTuple):
    """A preset or a FastFlowNet. A Predictor makes one for each pair, so its steps are packed only on demand."""

    steps: Callable[[], Iterable[PackedStep]]
    tensors: Sequence[Tensor]  # the network's own, which a program may change between two pairs
    settings: object  # all else that the steps depend on


def packed(plans: Mapping[str, Plan]) -> bytes:
    """The file; weights that plans share are in it once, and the first plan is the default.

    It has the oldest version that can hold them, so that a library which is already deployed reads it.
    """
    steps = {name: list(plan.steps()) for name, plan in plans.items()}
    version = max(version_of(step) for own in steps.values() for step in own)
    arrays, parts = dict[bytes, int](), [wholes(len(plans))]
    for name, own in steps.items():
        parts += struct.pack("16s", name.encode()), wholes(len(own))
        for step in own:
            place = -1 if step.weights is None else arrays.setdefault(stored(step.weights), len(arrays))
            added = (settings for since, settings in step.added.items() if since <= version)
            parts += wholes(step.kind, step.cell, place), step.settings, *added
    body = b"".join([wholes(len(arrays)), *arrays, *parts])
    return MAGIC + struct.pack("<3I", version, HEADER + len(body), zlib.adler32(body)) + body


def version_of(step: PackedStep) -> int:
    """The first version of the format that can hold a step."""
    return max(step.version, min(version for version, last in LAST_KINDS.items() if step.kind <= last))


def unpacked(content: bytes) -> dict[str, list[PackedStep]]:
    """The plans of a file that the core has accepted. Each step has the file's version, and all its settings in one."""
    file = io.BytesIO(content)

    def take(count: int) -> tuple[int, ...]:
        return struct.unpack(f"<{count}i", file.read(4 * count))

    def array() -> np.ndarray:
        bits, count = take(2)
        return np.frombuffer(file.read(-(-bits * count // 32) * 4), f"<f{bits // 8}", count)

    def step() -> PackedStep:
        number, cell, place = take(3)
        kind = Kind(number)
        added = sum(count for since, count in ADDED.get(kind, {}).items() if since <= version)
        settings = take(SETTINGS.get(kind, 0) + added)
        settings += take(3 * settings[-1]) if kind == Kind.VOTE else ()
        return PackedStep(kind, cell, None if place < 0 else arrays[place], wholes(*settings), version=version)

    *_, version, _, _, count = take(HEADER // 4 + 1)
    arrays = [array() for _ in range(count)]
    return {file.read(16).rstrip(b"\0").decode(): [step() for _ in range(*take(1))] for _ in range(*take(1))}


def binning_in(content: bytes) -> int:
    """The binning of a file's first plan, which the core does not tell; 1 for a damaged file, which it refuses."""
    try:
        first = next(iter(unpacked(content).values()))[0]
    except struct.error, ValueError, LookupError, TypeError, StopIteration:
        return 1
    has_binning = first.kind == Kind.FASTFLOWNET and first.version >= WITH_BINNING
    return int(np.frombuffer(first.settings, "<i4")[SETTINGS[first.kind]]) if has_binning else 1


def stored(weights: np.ndarray) -> bytes:
    """An array of the file, in 16 bits if that loses nothing."""
    with np.errstate(over="ignore"):
        halves = weights.astype("<f2")
    floats = halves if np.array_equal(halves, weights) else weights.astype("<f4")
    return wholes(8 * floats.itemsize, floats.size) + floats.tobytes() + bytes(-floats.nbytes % 4)


def wholes(*numbers: int) -> bytes:
    """Integers as the file has them."""
    return struct.pack(f"<{len(numbers)}i", *numbers)
