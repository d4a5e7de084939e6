"""The presets as the core has them: one FastFlowNet for all video, the refiner, and the last step."""

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple, cast

import numpy as np
import torch
from safetensors.numpy import load_file

from mdflow.inference.core.plan import Plan
from mdflow.inference.core.preset import shrunk_plan
from mdflow.inference.refiner.plans import LastStep, Step
from mdflow.inference.refiner.stored import plan_of
from mdflow.inference.setup import PRESET_NETWORK
from mdflow.networks import last_step
from mdflow.networks.checkpoint import load_network
from mdflow.networks.fastflownet import FastFlowNet

Steps = tuple[tuple[Step, ...], dict[str, np.ndarray]]  # with their weights by place


class Scale(NamedTuple):
    """A preset's network sees frames at 1/shrink of their size, but keeps a shorter side of `least_side` pixels.

    The last step works on cells of `cell` pixels.
    """

    shrink: int
    least_side: int
    cell: int


SCALES = {
    "fastest": Scale(8, 0, 16),
    "fast": Scale(4, 32, 8),
    "balanced": Scale(2, 96, 8),
    "best": Scale(2, 96, 8),
}
# Which of a stored plan's steps follow this network, in order. It gives a blank ground no motion, and a late vote draws
# that zero into the things on the ground. So `fast` leaves its last vote out, and `best` takes it one step earlier.
PLACES = {"fast": (0, 1, 2, 3, *range(5, 10)), "best": (*range(21), 22, 21, *range(23, 27))}


def refiner_of(speed: str, camera_step: bool = True) -> Steps:
    """The refiner's steps behind the presets' network, and their weights by place."""
    plan, weights = plan_of(speed, camera_step=camera_step)
    places = [place for place in PLACES.get(speed, range(len(plan))) if place < len(plan)]
    kept = {str(new): weights[str(old)] for new, old in enumerate(places) if str(old) in weights}
    return tuple(plan[place] for place in places), kept


def with_last_step(speed: str, last: np.ndarray, camera_step: bool = True) -> Steps:
    """The refiner with a last step of these weights. It comes before the solve on single pixels, which has none."""
    (*steps, solve), weights = refiner_of(speed, camera_step)
    return (*steps, LastStep(SCALES[speed].cell), solve), {**weights, str(len(steps)): last}


def plan_with(network: FastFlowNet, last_steps: Mapping[str, np.ndarray], speed: str, camera_step: bool = True) -> Plan:
    """A preset's plan with these weights."""
    shrink, least_side, _ = SCALES[speed]
    return shrunk_plan(network, shrink, least_side, *with_last_step(speed, last_steps[speed], camera_step))


@cache
def shipped_weights() -> tuple[FastFlowNet, Mapping[str, np.ndarray]]:
    """The presets' network and their last steps, on the CPU, whatever modes the first caller is in."""
    steps = load_file(last_step.SHIPPED)
    steps["best"] = steps["balanced"]  # weights of its own gain nothing
    with torch.random.fork_rng([]), torch.inference_mode(False), torch.device("cpu"):
        return cast(FastFlowNet, load_network(PRESET_NETWORK).float().eval()), steps


@cache
def built_in_plan(speed: str, camera_step: bool = True) -> Plan:
    """A preset's plan with the shipped weights. No program can change them, so a predictor need not watch them."""
    return plan_with(*shipped_weights(), speed, camera_step)._replace(tensors=())


@cache
def shipped_steps(speed: str, camera_step: bool = True) -> Steps:
    """A preset's refiner and last step, for a FastFlowNet that runs in PyTorch."""
    return with_last_step(speed, shipped_weights()[1][speed], camera_step)


@cache
def matching_plan(speed: str) -> Plan:
    """The `built_in_plan` without its last step."""
    shrink, least_side, _ = SCALES[speed]
    return shrunk_plan(shipped_weights()[0], shrink, least_side, *refiner_of(speed))._replace(tensors=())
