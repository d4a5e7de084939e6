"""A refiner as files have it: the weights of its steps by their places, and its plan as the bytes of a JSON text."""

import json
from collections.abc import Mapping, Sequence
from functools import cache, lru_cache
from typing import Any, get_args

import numpy as np
from safetensors.numpy import load_file

from mdflow.errors import InputError
from mdflow.inference.refiner.plans import (
    PLANAR,
    PLANS,
    WEIGHTS,
    CameraStep,
    LastStep,
    Meet,
    PlanarSettle,
    Pyramid,
    Reverse,
    Search,
    Settle,
    Step,
    Vote,
    weights_file,
    weights_of,
)
from mdflow.kernels.review import FEATURES, MOST, SECOND, Candidate
from mdflow.kernels.settling import CLUES, VERDICTS, WIDTHS

Weights = Mapping[str, np.ndarray]

PLAN = "plan"  # its key among the places
RELEASED = WEIGHTS / "0.1"  # what files without a plan were trained from; these never change
KINDS = {kind.__name__.lstrip("_"): kind for kind in (*get_args(Step), PlanarSettle) if kind is not LastStep}
MOST_STEPS, MOST_BYTES = 127, 2**18
# Within those of core/src/model.cpp.
CHOICES: dict[str, Sequence[int]] = {
    "cell": [2**power for power in range(9)],
    "sweeps": range(1, 65),
    "trials": range(65),
    "hidden": range(8, MOST + 1, 8),
    "depth": range(17),
    "points": range(1, 17),
    "last": (False, True),
    "field": range(PLANAR + 1),
    "right": range(-4096, 4097),
    "down": range(-4096, 4097),
}
BOUNDS = {"calm": (0, 1e6), "softness": (1e-6, 1e6)}


def with_plan(plan: Sequence[Step], weights: Weights) -> dict[str, np.ndarray]:
    """The weights and their plan, to be stored."""
    text = json.dumps([[type(step).__name__.lstrip("_"), *step] for step in plan], separators=(",", ":"))
    return {**weights, PLAN: np.frombuffer(text.encode(), np.uint8).copy()}


def on_larger_cells(plan: Sequence[Step]) -> tuple[Step, ...]:
    """The plan of "fastest" from that of "fast". On larger cells the camera step would not see like windows apart.

    Its network sees small frames anyway, so it has no pyramid.
    """
    kept = (step for step in plan if not isinstance(step, Pyramid))
    return tuple(step if isinstance(step, CameraStep) else step._replace(cell=2 * step.cell) for step in kept)


@cache
def released(speed: str) -> Weights:
    """A preset's refiner as it was shipped while files did not carry their plan."""
    if speed == "fastest":
        return with_plan(on_larger_cells(plan_in(released("fast"), "fast")), released("fast"))
    return load_file(weights_file(speed, RELEASED))


def plan_in(stored: Weights, speed: str) -> tuple[Step, ...]:
    """The plan of a preset's stored refiner; InputError if it cannot be followed with these weights."""
    try:
        plan = parsed((stored if PLAN in stored else released(speed))[PLAN].tobytes())
    except (ValueError, TypeError, RecursionError) as error:
        raise InputError(
            f"The plan of the checkpoint's refiner for '{speed}' cannot be followed: {error}. Update mdflow if a later "
            "version wrote it, or run `mdflow adapt` again."
        ) from error
    needed = {str(place): (count,) for place, step in enumerate(plan) if (count := count_of_weights(step))}
    if needed != shapes_in(stored):
        raise InputError(
            f"The checkpoint's refiner has other steps than the preset '{speed}' that it was stored for; run "
            "`mdflow adapt` again."
        )
    return plan


def plan_of(
    speed: str, network: object = None, camera_step: bool = True
) -> tuple[tuple[Step, ...], Mapping[str, np.ndarray]]:
    """The steps of a speed, and their weights: those that are stored with the network, else the shipped ones.

    "fastest" takes the steps of "fast" on cells of twice the size. InputError for weights that do not fit their plan.
    """
    if not camera_step:
        plan, weights = plan_of(speed, network)  # no step behind it has weights, so theirs keep their places
        return tuple(step for step in plan if not isinstance(step, CameraStep)), weights
    if (own := getattr(network, "_refiners", {}).get(speed)) is not None:
        return plan_in(own, speed), own
    if speed == "fastest":
        return on_larger_cells(plan_of("fast")[0]), weights_of("fast")
    shipped = weights_of(speed)
    return plan_in(shipped, speed) if PLAN in shipped else PLANS[speed], shipped


def shapes_in(stored: Weights) -> dict[str, tuple[int, ...]]:
    """Those of the weights, by their places."""
    return {place: weights.shape for place, weights in stored.items() if place != PLAN}


def count_of_weights(step: Step) -> int:
    """How many a step needs."""
    if isinstance(step, Vote):
        return (2 * FEATURES + SECOND + len(step.candidates)) * step.hidden + 2 * SECOND
    if isinstance(step, Settle):
        between = step.depth * step.hidden
        return 2 * step.sweeps + (1 + CLUES) * step.hidden + (1 + 2 * step.hidden) * (between + VERDICTS)
    return 0


@lru_cache(16)
def parsed(text: bytes) -> tuple[Step, ...]:
    """The plan of a text; ValueError or TypeError if it is none."""
    check("its length in bytes", len(text), range(MOST_BYTES + 1))
    rows, plan = json.loads(text), []
    check("the number of steps", len(rows), range(1, MOST_STEPS + 1))
    for name, *settings in rows:
        check("a step", name, list(KINDS))
        step = checked(KINDS[name](*settings))
        if isinstance(step, Vote):
            check("the number of candidates", len(step.candidates), range(1, MOST + 1))
            step = step._replace(candidates=tuple(checked(Candidate(*one)) for one in step.candidates))
        elif isinstance(step, Settle):
            check("hidden", step.hidden, WIDTHS)
        plan.append(step)
    check_order(plan)
    check_order([step for step in plan if step.cell > 1])  # as in very large frames
    return tuple(plan)


def checked(settings: Any) -> Any:
    """A step or a candidate, if its numbers are within their limits."""
    for name, value in settings._asdict().items():
        if name in CHOICES:
            check(name, value, CHOICES[name])
        elif name in BOUNDS and not BOUNDS[name][0] <= value <= BOUNDS[name][1]:
            raise ValueError(f"{name} is {value}, expected {BOUNDS[name][0]:g} to {BOUNDS[name][1]:g}")
    return settings


def check(name: str, value: object, choices: Sequence[object]) -> None:
    """ValueError for a value that is none of the choices."""
    if type(value) is not type(choices[0]) or value not in choices:
        expected = f"{choices[0]} to {choices[-1]}" if len(choices) > 9 else f"one of {', '.join(map(str, choices))}"
        raise ValueError(f"{name} is {value!r:.40}, expected {expected}")


def check_order(plan: Sequence[Step]) -> None:
    """ValueError unless each step finds what it needs."""
    has_matches = has_backward = False
    for step in plan:
        if isinstance(step, Vote | PlanarSettle) and not has_matches:
            raise ValueError("a step that needs matches comes before any Search")
        if isinstance(step, Meet) and not has_backward:
            raise ValueError("a Meet has no backward flow")
        if isinstance(step, Reverse):
            has_matches, has_backward = False, True
        elif isinstance(step, Meet):
            has_matches, has_backward = True, not step.last
        elif isinstance(step, Search):
            has_matches = True
