"""The kinds of steps behind a network, which core/src/pipeline/refiner.h runs; and the refiner's plans.

The refiner follows LadderFlow and other networks; ../stages.py has what a preset runs behind FastFlowNet.

Stored plans name the steps by their classes: a `Vote` is a candidate fusion, and a `Settle` a learned variational step.
The plans are frozen, as their weights are (../weights/README.md).
"""

import struct
from functools import cache
from pathlib import Path
from typing import NamedTuple

import numpy as np
from safetensors.numpy import load_file

from mdflow.kernels.variational import SOFTNESS

# The fields that candidates are taken from: the flow so far, PatchMatch's matches, the camera's motion, the flow before
# the latest step, the network's flow, and the motion of the local plane.
FLOW, MATCHES, CAMERA, EARLIER, NETWORK, PLANAR = range(6)
WEIGHTS = Path(__file__).parents[1] / "weights"


class Candidate(NamedTuple):
    """The motion that one of the fields has so many cells to the right and down."""

    field: int
    right: int = 0
    down: int = 0


class Search(NamedTuple):
    """PatchMatch for cells of so many pixels a side, from those so far: in each sweep so many trials a cell."""

    cell: int
    sweeps: int
    trials: int


class Vote(NamedTuple):
    """Candidate fusion on cells of so many pixels a side, by a scorer whose first layer is `hidden` wide.

    calm: to save time, a cell keeps its flow where its neighbours all move like it within so many pixels.
    """

    cell: int
    candidates: tuple[Candidate, ...]
    hidden: int = 16
    calm: float = 0.0


class Solve(NamedTuple):
    """The plain variational step on cells of so many pixels a side, with the arguments of `refine_flow`."""

    cell: int
    points: int = 1
    sweeps: int = 10
    softness: float = SOFTNESS


class Settle(NamedTuple):
    """A learned variational step in so many sweeps. Its network is `hidden` wide, with `depth` inner layers."""

    cell: int
    hidden: int = 16
    depth: int = 2
    sweeps: int = 8


class PlanarSettle(Settle):
    """A learned variational step that smooths towards the motion of the local plane, in place of the camera's."""


class Backward(NamedTuple):
    """From here on the backward flow takes every step too. It starts from the plan's own network."""

    cell: int = 4  # which the core does not read


class Reverse(NamedTuple):
    """From here on the backward flow takes every step too. It starts from LadderFlow's flow on such cells."""

    cell: int


class Meet(NamedTuple):
    """Each direction takes the other's flow on such cells as its matches. The `last` meeting ends the backward one."""

    cell: int
    last: bool = False


class CameraStep(NamedTuple):
    """The flow takes the camera's motion where the frames, compared on such cells, show a copy or a repetition."""

    cell: int = 4


class Pyramid(NamedTuple):
    """From 1080p on, LadderFlow runs on smaller frames, and the plan's first steps refine its flow there.

    These are the steps before the first one on finer cells than these, and before any Meet. The whole plan then starts
    from that flow. This step acts wherever it stands; it follows those that have weights, which so keep their places.
    """

    cell: int = 4


class LastStep(NamedTuple):
    """On such cells a U-Net weighs the refined flow, the network's, the camera's and zero. Cells grow from 1080p on."""

    cell: int = 8


StoredStep = Search | Vote | Solve | Settle | Reverse | Meet | CameraStep | Pyramid  # what a checkpoint's plan may have
Step = StoredStep | Backward | LastStep


def settings_of(step: Step) -> bytes:
    """A step's fields behind its cell, as a .mdflow file has them."""
    if isinstance(step, Vote):
        numbers = [number for candidate in step.candidates for number in candidate]
        return struct.pack(f"<ifi{len(numbers)}i", step.hidden, step.calm, len(step.candidates), *numbers)
    return struct.pack("<iif" if isinstance(step, Solve) else f"<{len(step) - 1}i", *step[1:])


def own(last: int, *more: int) -> tuple[Candidate, ...]:
    """What the fields up to this one, and `more`, have at the cell itself."""
    return tuple(map(Candidate, [*range(last + 1), *more]))


def sides(away: int, field: int = FLOW) -> tuple[Candidate, ...]:
    """The four neighbours that are so many cells away in its row and column."""
    return tuple(Candidate(field, *way) for way in ((away, 0), (-away, 0), (0, away), (0, -away)))


def corners(away: int, field: int = FLOW) -> tuple[Candidate, ...]:
    """The four on its diagonals."""
    return tuple(Candidate(field, right, down) for down in (away, -away) for right in (away, -away))


COARSE: tuple[Step, ...] = (
    Search(16, 4, 8),
    Search(8, 2, 8),
    Vote(8, own(CAMERA) + sides(1) + corners(2) + sides(6) + sides(1, MATCHES), 24),
    Settle(8, 32, 4, 14),
    # With the network's flow, a fusion can undo what the steps before it did to a good one.
    Vote(8, own(CAMERA, PLANAR, NETWORK) + corners(1) + sides(3) + corners(8), 24),
    PlanarSettle(8, 32, 4, 14),
    PlanarSettle(4, 16, 4, 16),
    Search(4, 2, 3),
    Vote(4, own(NETWORK) + sides(1) + corners(3) + sides(8), calm=0.65),
    PlanarSettle(4, 16, 4, 16),
    Vote(4, own(MATCHES) + corners(1) + sides(3) + corners(12), calm=1.25),
    Settle(4, 16, 4, 16),
)
PLANS: dict[str, tuple[Step, ...]] = {
    "fast": (
        Search(16, 3, 8),
        Search(8, 1, 4),
        Vote(8, own(CAMERA) + sides(1) + corners(2) + sides(6) + sides(1, MATCHES), 24),
        PlanarSettle(8, 32, 4, 14),
        Vote(8, own(CAMERA, PLANAR) + corners(1) + sides(3) + corners(8), 24, calm=1),
        PlanarSettle(4, 16, 4, 16),
        Settle(2, 8, 1, 12),
        Pyramid(),
        CameraStep(),
        Solve(1, 1, 6, softness=0.04),
    ),
    "balanced": (*COARSE, Settle(2, 16, 1, 16), Pyramid(), CameraStep(), Solve(1, 1)),
    "best": (
        Reverse(4),
        *COARSE,
        Meet(4),
        Vote(4, own(CAMERA, PLANAR, NETWORK) + corners(1) + sides(3) + corners(8) + sides(24), 24),
        PlanarSettle(4, 32, 4, 14),
        Meet(4, last=True),
        Vote(4, own(CAMERA, PLANAR) + sides(1) + corners(2) + sides(6) + corners(16), 24),
        PlanarSettle(4, 32, 4, 14),
        Settle(2, 16, 1, 16),
        Vote(2, own(MATCHES) + sides(1) + corners(2) + sides(5), calm=0.65),
        PlanarSettle(2, 16, 4, 16),
        Vote(2, own(FLOW) + sides(1) + corners(2) + sides(5), calm=1.25),
        Settle(1, 8, 1, 12),
        Pyramid(),
        CameraStep(),
        Solve(1, 1),
    ),
}


def weights_file(speed: str, folder: Path = WEIGHTS) -> Path:
    """Where the weights of a plan are."""
    return folder / f"{speed}.safetensors"


@cache
def weights_of(speed: str) -> dict[str, np.ndarray]:
    """The weights of each learned step of a preset's plan, by the step's place in it."""
    return load_file(weights_file(speed))
