"""The presets as the core has them: one FastFlowNet for all video, the refiner, and the last step."""

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple, cast

import numpy as np
import torch
from safetensors.numpy import load_file

from mdflow.inference.core.plan import Plan
from mdflow.inference.core.preset import shrunk_plan
from mdflow.inference.refiner.plans import LastStep
from mdflow.inference.refiner.stored import plan_of
from mdflow.inference.setup import PRESET_NETWORK, WEIGHTS
from mdflow.networks.checkpoint import load_network
from mdflow.networks.fastflownet import FastFlowNet

LAST_STEP = WEIGHTS / "last_step.safetensors"


class Scale(NamedTuple):
    """A preset's network sees frames at 1/shrink of their size, but keeps a shorter side of `least_side` pixels.

    The last step works on cells of `cell` pixels, with the weights that the preset `learned_at` has trained.
    """

    shrink: int
    least_side: int
    cell: int
    learned_at: str


SCALES = {
    "fastest": Scale(8, 0, 16, "fastest"),
    "fast": Scale(4, 0, 8, "fast"),
    "balanced": Scale(2, 96, 8, "balanced"),
    "best": Scale(2, 96, 8, "balanced"),
}


def plan_with(network: FastFlowNet, last_steps: Mapping[str, np.ndarray], speed: str, camera_step: bool = True) -> Plan:
    """A preset's plan with these weights. The last step comes before the solve on single pixels, which has none."""
    ((*steps, solve), weights), scale = plan_of(speed, camera_step=camera_step), SCALES[speed]
    weights = {**weights, str(len(steps)): last_steps[scale.learned_at]}
    return shrunk_plan(network, scale.shrink, scale.least_side, (*steps, LastStep(scale.cell), solve), weights)


@cache
def shipped_weights() -> tuple[FastFlowNet, Mapping[str, np.ndarray]]:
    """The presets' network and their last steps, on the CPU, whatever modes the first caller is in."""
    with torch.random.fork_rng([]), torch.inference_mode(False), torch.device("cpu"):
        return cast(FastFlowNet, load_network(PRESET_NETWORK).float().eval()), load_file(LAST_STEP)


@cache
def built_in_plan(speed: str, camera_step: bool = True) -> Plan:
    """A preset's plan with the shipped weights. No program can change them, so a predictor need not watch them."""
    return plan_with(*shipped_weights(), speed, camera_step)._replace(tensors=())
