"""A refiner as a network's file stores it."""

import json
from collections.abc import Sequence

import numpy as np

from mdflow.inference.refiner.plans import Step
from mdflow.inference.refiner.stored import PLAN, Weights


def with_plan(plan: Sequence[Step], weights: Weights) -> dict[str, np.ndarray]:
    """The weights and their plan, as a network's own refiner has them."""
    text = json.dumps([[type(step).__name__, *step] for step in plan], separators=(",", ":"))
    return {**weights, PLAN: np.frombuffer(text.encode(), np.uint8).copy()}
