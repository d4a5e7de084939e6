"""Which plan and weights a refiner takes: a preset's, or those that a network's file has.

A file has the weights of the steps by their places, and the plan as the bytes of a JSON text.
"""

import json
import struct
from collections.abc import Mapping
from functools import lru_cache
from typing import get_args

import numpy as np

from mdflow.errors import InputError
from mdflow.inference.refiner.plans import (
    PLANS,
    CameraStep,
    Candidate,
    PlanarSettle,
    Pyramid,
    Step,
    StoredStep,
    Vote,
    settings_of,
    weights_of,
)
from mdflow.migrations.refiners import unstored_plan

Weights = Mapping[str, np.ndarray]
Refiner = tuple[tuple[Step, ...], Weights]

PLAN = "plan"  # its key among the places
KINDS = {kind.__name__: kind for kind in (*get_args(StoredStep), PlanarSettle)}
MOST_STEPS = 127  # as in core/src/model.cpp


def plan_of(speed: str, network: object = None, camera_step: bool = True) -> Refiner:
    """The steps of a preset, and their weights: those that are stored with the network, else the shipped ones."""
    if not camera_step:
        plan, weights = plan_of(speed, network)  # no step behind it has weights, so theirs keep their places
        return tuple(step for step in plan if not isinstance(step, CameraStep)), weights
    if (own := getattr(network, "_refiners", {}).get(speed)) is not None:
        return parsed(own[PLAN].tobytes() if PLAN in own else unstored_plan(speed)), own
    if speed != "fastest":
        return PLANS[speed], weights_of(speed)
    # The steps of "fast" on cells of twice the size. Its network sees small frames anyway, so it has no pyramid; and on
    # larger cells the camera step would not tell like windows apart.
    kept = (step for step in PLANS["fast"] if not isinstance(step, Pyramid))
    plan = tuple(step if isinstance(step, CameraStep) else step._replace(cell=2 * step.cell) for step in kept)
    return plan, weights_of("fast")


@lru_cache(16)
def parsed(text: bytes) -> tuple[Step, ...]:
    """The plan of a text; InputError if it is none. The core checks the steps' numbers, order and weights."""
    try:
        plan = [KINDS[name](*settings) for name, *settings in json.loads(text)]
        if len(plan) > MOST_STEPS:
            raise ValueError(f"it has {len(plan)} steps, expected at most {MOST_STEPS}")
        for place, step in enumerate(plan):
            if isinstance(step, Vote):
                plan[place] = step = step._replace(candidates=tuple(Candidate(*one) for one in step.candidates))
            struct.pack("<i", step.cell), settings_of(step)  # which take only numbers that the core can read
    except (KeyError, ValueError, TypeError, OverflowError, RecursionError, struct.error) as error:
        raise InputError(
            f"The plan of the checkpoint's refiner cannot be read ({error!r:.100}). Update mdflow if a later version "
            "wrote it, or else copy the file again."
        ) from error
    return tuple(plan)
