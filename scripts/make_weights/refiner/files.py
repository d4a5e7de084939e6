"""The refiner's weights as its trainings read, share and write them."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path

import numpy as np
from safetensors.numpy import load_file, save

from mdflow.inference.refiner.plans import PLANS, Step, weights_file
from mdflow.inference.refiner.stored import PLAN, Weights
from mdflow.system.storage import write_whole


def read_start(speed: str, folder: Path) -> tuple[tuple[Step, ...], dict[str, np.ndarray]]:
    """A preset's plan, and its weights in a folder."""
    return PLANS[speed], load_file(weights_file(speed, folder))


def write_trained(speed: str, folder: Path, weights: Weights) -> None:
    """Write what `read_start` reads."""
    write_whole(weights_file(speed, folder), save(dict(weights)))


def with_plan(plan: Sequence[Step], weights: Weights) -> dict[str, np.ndarray]:
    """The weights and their plan, as a network's own refiner has them."""
    text = json.dumps([[type(step).__name__, *step] for step in plan], separators=(",", ":"))
    return {**weights, PLAN: np.frombuffer(text.encode(), np.uint8).copy()}


def shared_steps(
    plan: Sequence[Step], other: Sequence[Step], weights: Mapping[str, np.ndarray]
) -> tuple[int, dict[str, np.ndarray]]:
    """Up to which place a plan, behind its Reverse, goes as another does; and the other's weights for those places."""
    same = [type(one) is type(two) and one == two for one, two in zip(plan[1:], other, strict=False)]
    count = [*same, False].index(False)
    return 1 + count, {str(1 + place): weights[str(place)] for place in range(count) if str(place) in weights}
