"""The core's plan of a preset: a network, then the refiner's steps."""

import struct
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.inference.core.fastflownet import weights_of
from mdflow.inference.core.plan import (
    CAMERA_STEP,
    LAST_STEP,
    WITH_CAMERA_STEP,
    WITH_LAST_STEP,
    PackedStep,
    Plan,
    in_a_row,
    wholes,
)
from mdflow.inference.refiner.plans import (
    PLANAR,
    CameraStep,
    LastStep,
    Meet,
    PlanarSettle,
    Pyramid,
    Reverse,
    Search,
    Settle,
    Solve,
    Step,
    Vote,
)
from mdflow.inference.refiner.stored import RELEASED
from mdflow.kernels.ladder import LAYERS
from mdflow.networks.checkpoint import load_network
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.layers import Activated
from mdflow.networks.network import FlowNetwork

KINDS = (LadderFlow, Search, Vote, Settle, Solve, Reverse, Meet)
PYRAMID, WITH_PYRAMID = 10, 6  # a kind of step, and the first version that has it
GIVEN, SHRUNK = 11, 12  # two kinds that came with the last step
SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has
COARSE_STEPS = 3  # of the adviser


@cache
def adviser() -> FlowNetwork:
    """The LadderFlow that gives a Reverse its backward flow, on the CPU, whatever modes its first caller is in."""
    with torch.random.fork_rng([]), torch.inference_mode(False), torch.device("cpu"):
        return load_network(RELEASED / "ladderflow.safetensors", coarse_steps=COARSE_STEPS).float().eval()


def preset_plan(network: LadderFlow, shrink: int, refiner: Sequence[Step], weights: Mapping[str, np.ndarray]) -> Plan:
    """A LadderFlow that sees frames at 1/shrink of their size, and behind it the refiner's steps with their weights."""
    plan = refiner_plan(lambda: network_step(KINDS.index(LadderFlow), shrink, network), 1, refiner, weights)
    settings = plan.settings, shrink, network.coarse_steps, network.finest_steps
    return plan._replace(tensors=parameters_of(network), settings=settings)


def shrunk_plan(
    network: FastFlowNet, shrink: int, least_side: int, refiner: Sequence[Step], weights: Mapping[str, np.ndarray]
) -> Plan:
    """A FastFlowNet at 1/shrink of the frames' size, and the refiner; it shrinks less to keep `least_side` pixels."""

    def first() -> PackedStep:
        return PackedStep(SHRUNK, shrink, in_a_row(weights_of(network)), wholes(True, least_side))

    plan = refiner_plan(first, WITH_LAST_STEP, refiner, weights)
    return plan._replace(tensors=weights_of(network), settings=(plan.settings, shrink, least_side))


def given_plan(takes_pyramid: bool, refiner: Sequence[Step], weights: Mapping[str, np.ndarray]) -> Plan:
    """The refiner behind a network that runs in PyTorch. One that `takes_pyramid` gets smaller frames from 1080p on."""
    plan = refiner_plan(lambda: PackedStep(GIVEN, 1, None, wholes(takes_pyramid)), WITH_LAST_STEP, refiner, weights)
    return plan._replace(settings=(plan.settings, takes_pyramid))


def refiner_plan(
    first: Callable[[], PackedStep], version: int, refiner: Sequence[Step], weights: Mapping[str, np.ndarray]
) -> Plan:
    """The refiner's steps behind a first one, which needs this version of the format."""

    def steps(version: int) -> Iterator[PackedStep]:
        yield first()
        for place, step in enumerate(refiner):
            if isinstance(step, CameraStep | Pyramid):
                yield PackedStep(PYRAMID if isinstance(step, Pyramid) else CAMERA_STEP, step.cell, None)
            elif isinstance(step, LastStep):
                yield PackedStep(LAST_STEP, step.cell, weights[str(place)])
            elif isinstance(step, Reverse):
                yield network_step(KINDS.index(Reverse), step.cell, adviser())
            else:
                kind = KINDS.index(Settle if isinstance(step, Settle) else type(step))
                yield PackedStep(kind, step.cell, weights.get(str(place)), settings_of(step, version))

    return Plan(max([version, *map(version_of, refiner)]), steps, [], (refiner, id(weights)))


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
    if isinstance(step, LastStep):
        return WITH_LAST_STEP
    if isinstance(step, Pyramid):
        return WITH_PYRAMID
    if isinstance(step, CameraStep):
        return WITH_CAMERA_STEP
    votes_on_planes = isinstance(step, Vote) and any(one.field == PLANAR for one in step.candidates)
    return 2 if votes_on_planes or isinstance(step, PlanarSettle) else 1


def settings_of(step: Search | Vote | Settle | Solve | Meet, version: int) -> bytes:
    """What follows a step's kind, cell and weights in a file of this version."""
    if isinstance(step, Vote):
        candidates = b"".join(wholes(*candidate) for candidate in step.candidates)
        return struct.pack("<ifi", step.hidden, step.calm, len(step.candidates)) + candidates
    if isinstance(step, Solve):
        return struct.pack("<iif", step.points, step.sweeps, step.softness)
    if isinstance(step, Settle) and version > 1:
        return wholes(*step[1:], isinstance(step, PlanarSettle))
    return wholes(*step[1:])
