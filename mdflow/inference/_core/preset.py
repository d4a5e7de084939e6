"""The core's plan of a preset: LadderFlow, then the refiner's steps."""

import struct
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from torch import Tensor

from mdflow.inference._core.plan import CAMERA_STEP, WITH_CAMERA_STEP, PackedStep, Plan, in_a_row, wholes
from mdflow.inference.refiner.backward import adviser
from mdflow.inference.refiner.plans import (
    _PLANAR,
    Meet,
    Reverse,
    Search,
    Settle,
    Solve,
    Step,
    Vote,
    _CameraStep,
    _PlanarSettle,
    _Pyramid,
)
from mdflow.kernels.ladder import LAYERS
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.layers import Activated

KINDS = (LadderFlow, Search, Vote, Settle, Solve, Reverse, Meet)
PYRAMID, WITH_PYRAMID = 10, 6  # a kind of step, and the first version that has it
SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


def preset_plan(network: LadderFlow, shrink: int, refiner: Sequence[Step], weights: Mapping[str, np.ndarray]) -> Plan:
    """A LadderFlow that sees frames at 1/shrink of their size, and behind it the refiner's steps with their weights."""

    def steps(version: int) -> Iterator[PackedStep]:
        yield network_step(KINDS.index(LadderFlow), shrink, network)
        for place, step in enumerate(refiner):
            if isinstance(step, _CameraStep | _Pyramid):
                yield PackedStep(PYRAMID if isinstance(step, _Pyramid) else CAMERA_STEP, step.cell, None)
                continue
            kind = KINDS.index(Settle if isinstance(step, Settle) else type(step))
            if isinstance(step, Reverse):
                yield network_step(kind, step.cell, adviser())
            else:
                yield PackedStep(kind, step.cell, weights.get(str(place)), settings_of(step, version))

    settings = shrink, refiner, id(weights), network.coarse_steps, network.finest_steps
    return Plan(max(map(version_of, refiner), default=1), steps, parameters_of(network), settings)


def network_step(kind: int, cell: int, network: Any) -> PackedStep:
    """A step that runs a LadderFlow."""
    return PackedStep(kind, cell, in_a_row(parameters_of(network)), wholes(network.coarse_steps, network.finest_steps))


def parameters_of(network: LadderFlow) -> list[Tensor]:
    """The network's weights in the core's order."""
    # Asked at every frame: a module's attributes and indices take several times as long as its dictionaries.
    blocks: list[Any] = [*map(network._modules.get, LAYERS), network.upsampling.weights]
    layers: list[Any] = [block._modules["0"] if isinstance(block, Activated) else block for block in blocks]
    return [layer._parameters[name] for layer in layers for name in ("weight", "bias")]


def version_of(step: Step) -> int:
    """The first version of the format that has the step: 2 added local planes."""
    if isinstance(step, _Pyramid):
        return WITH_PYRAMID
    if isinstance(step, _CameraStep):
        return WITH_CAMERA_STEP
    votes_on_planes = isinstance(step, Vote) and any(one.field == _PLANAR for one in step.candidates)
    return 2 if votes_on_planes or isinstance(step, _PlanarSettle) else 1


def settings_of(step: Search | Vote | Settle | Solve | Meet, version: int) -> bytes:
    """What follows a step's kind, cell and weights in a file of this version."""
    if isinstance(step, Vote):
        candidates = b"".join(wholes(*candidate) for candidate in step.candidates)
        return struct.pack("<ifi", step.hidden, step.calm, len(step.candidates)) + candidates
    if isinstance(step, Solve):
        return struct.pack("<iif", step.points, step.sweeps, step.softness)
    if isinstance(step, Settle) and version > 1:
        return wholes(*step[1:], isinstance(step, _PlanarSettle))
    return wholes(*step[1:])
