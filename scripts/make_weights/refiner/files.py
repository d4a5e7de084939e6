"""The refiner's weights as its trainings read, share and write them."""

from collections.abc import Mapping, Sequence
from pathlib import Path

import numpy as np
from safetensors.numpy import load_file, save

from mdflow.inference.refiner.plans import PLANS, Step, weights_file
from mdflow.inference.refiner.stored import PLAN, Weights, plan_in, released, shapes_in, with_plan
from mdflow.system.storage import write_whole


def read_start(speed: str, folder: Path) -> tuple[tuple[Step, ...], dict[str, np.ndarray]]:
    """The plan and the weights of a preset's file in a folder, as the training scripts of any version wrote it.

    One without a plan is of today's, unless it has the places and shapes of the released one.
    """
    stored = load_file(weights_file(speed, folder))
    has_own = PLAN in stored or shapes_in(stored) == shapes_in(released(speed))
    return plan_in(stored, speed) if has_own else PLANS[speed], {place: stored[place] for place in shapes_in(stored)}


def write_trained(speed: str, folder: Path, plan: Sequence[Step], weights: Weights) -> None:
    """Write what `read_start` reads; a plan that is not today's goes with its weights."""
    write_whole(weights_file(speed, folder), save(dict(weights) if plan is PLANS[speed] else with_plan(plan, weights)))


def shared_steps(
    plan: Sequence[Step], other: Sequence[Step], weights: Mapping[str, np.ndarray]
) -> tuple[int, dict[str, np.ndarray]]:
    """Up to which place a plan, behind its Reverse, goes as another does; and the other's weights for those places."""
    same = [type(one) is type(two) and one == two for one, two in zip(plan[1:], other, strict=False)]
    count = [*same, False].index(False)
    return 1 + count, {str(1 + place): weights[str(place)] for place in range(count) if str(place) in weights}
