"""The core's plan of a preset: a network, the refiner's steps, and behind a FastFlowNet the last step."""

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
import torch
from safetensors.numpy import load_file

from mdflow.inference.core.fastflownet import weights_of
from mdflow.inference.core.plan import WITH_PLANES, Kind, PackedStep, Plan, wholes
from mdflow.inference.presets import PRESETS, SHRINK
from mdflow.inference.refiner import plans
from mdflow.inference.refiner.stored import Refiner, Weights, plan_of
from mdflow.inference.setup import PRESET_LADDERFLOW, PRESET_NETWORK
from mdflow.kernels.core_library import in_a_row
from mdflow.kernels.ladderflow import convolution_weights
from mdflow.networks import last_step
from mdflow.networks.checkpoint import load_network

KINDS = {
    plans.Search: Kind.SEARCH,
    plans.Vote: Kind.VOTE,
    plans.Solve: Kind.SOLVE,
    plans.Meet: Kind.MEET,
    plans.CameraStep: Kind.CAMERA_STEP,
    plans.Pyramid: Kind.PYRAMID,
    plans.LastStep: Kind.LAST_STEP,
}


@cache
def shipped(file: Path, **options: object) -> Any:
    """A network of the presets, on the CPU and in float32, whatever modes its first caller is in."""
    with torch.random.fork_rng([]), torch.inference_mode(False), torch.device("cpu"):
        return load_network(file, **options).float().eval()


def backward_network() -> Any:
    """The LadderFlow that gives a Reverse its backward flow."""
    return shipped(PRESET_LADDERFLOW, coarse_steps=3)


def last_step_weights(speed: str) -> np.ndarray:
    """Those of a preset. "best" takes those of "balanced", since weights of its own gain nothing."""
    return load_file(last_step.SHIPPED)["balanced" if speed == "best" else speed]


@cache
def refiner_of(speed: str, camera_step: bool = True, last: bool = True) -> Refiner:
    """A preset's refiner as it follows a FastFlowNet, with or without the camera step and the `last` step."""
    plan, weights = plan_of(speed, camera_step=camera_step)
    steps = [(step, weights.get(str(place))) for place, step in enumerate(plan)]
    place = max(place for place, step in enumerate(plan) if isinstance(step, plans.Vote))
    fusion = steps.pop(place)
    if (earlier := PRESETS[speed].last_fusion) is not None:
        steps.insert(place - earlier, fusion)
    if last:  # before the plain variational step on single pixels
        steps.insert(-1, (plans.LastStep(PRESETS[speed].last_cell), last_step_weights(speed)))
    by_place = {str(place): own for place, (_, own) in enumerate(steps) if own is not None}
    return tuple(step for step, _ in steps), by_place


def built_in_plan(speed: str, camera_step: bool = True, last: bool = True) -> Plan:
    """A preset with the shipped weights. No program can change them, so a predictor need not watch them."""

    def first() -> PackedStep:
        weights, preset = in_a_row(weights_of(shipped(PRESET_NETWORK))), PRESETS[speed]
        return PackedStep(Kind.SHRUNK, SHRINK[preset.fit], weights, wholes(True, preset.least_side))

    return refiner_plan(first, speed, *refiner_of(speed, camera_step, last))


def preset_plan(network: Any, shrink: int, steps: Sequence[plans.Step], weights: Weights) -> Plan:
    """A LadderFlow that sees frames at 1/shrink of their size, and behind it a refiner's steps with their weights."""
    settings = shrink, network.coarse_steps, network.finest_steps
    plan = refiner_plan(lambda: ladderflow_step(Kind.INITIAL, shrink, network), settings, steps, weights)
    return plan._replace(tensors=convolution_weights(network))


def given_plan(takes_pyramid: bool, steps: Sequence[plans.Step], weights: Weights) -> Plan:
    """A refiner behind a network that runs in PyTorch. One that `takes_pyramid` gets smaller frames from 1080p on."""
    return refiner_plan(lambda: PackedStep(Kind.GIVEN, 1, None, wholes(takes_pyramid)), takes_pyramid, steps, weights)


def refiner_plan(
    first: Callable[[], PackedStep], settings: object, plan: Sequence[plans.Step], weights: Weights
) -> Plan:
    """A refiner's steps behind a `first` one, which depends on these `settings`."""

    def steps() -> Iterator[PackedStep]:
        yield first()
        yield from (packed_step(step, weights.get(str(place))) for place, step in enumerate(plan))

    return Plan(steps, [], (settings, plan, id(weights)))


def packed_step(step: plans.Step, weights: np.ndarray | None) -> PackedStep:
    """A step of the refiner as the core reads it."""
    if isinstance(step, plans.Reverse):
        return ladderflow_step(Kind.REVERSE, step.cell, backward_network())
    settings = plans.settings_of(step)
    if isinstance(step, plans.Settle):
        planes = isinstance(step, plans.PlanarSettle)
        return PackedStep(
            Kind.SETTLE, step.cell, weights, settings, {WITH_PLANES: planes}, WITH_PLANES if planes else 1
        )
    planes = isinstance(step, plans.Vote) and any(one.field == plans.PLANAR for one in step.candidates)
    return PackedStep(KINDS[type(step)], step.cell, weights, settings, version=WITH_PLANES if planes else 1)


def ladderflow_step(kind: Kind, cell: int, network: Any) -> PackedStep:
    """A step that runs a LadderFlow."""
    weights = in_a_row(convolution_weights(network))
    return PackedStep(kind, cell, weights, wholes(network.coarse_steps, network.finest_steps))
