"""What each preset runs behind FastFlowNet: a search, a candidate fusion, the network's head and the last step."""

from typing import NamedTuple

from mdflow.inference.refiner.plans import (
    CAMERA,
    MATCHES,
    PLANS,
    Backward,
    CameraStep,
    LastStep,
    Meet,
    PlanarSettle,
    Pyramid,
    Search,
    Solve,
    Step,
    Vote,
    corners,
    own,
    sides,
)
from mdflow.networks.head import STEPS

FUSION, LAST = "fusion", "last_step"  # names of weights; the head's are "head/NUMBER", and the refiner's "best/PLACE"
SWEEPS = 10, 10, 12, 8  # of the head's steps; the finer two have more than in PyTorch, since in the core they are cheap
CANDIDATES = own(CAMERA) + sides(1) + corners(2) + sides(6) + sides(1, MATCHES)


class Stage(NamedTuple):
    """A step, and the name of its weights if it has learned."""

    step: Step
    weights: str | None = None


def head_step(number: int, cell: int) -> Stage:
    """A step of the head on cells of so many pixels. Behind a search it smooths towards the local planes."""
    return Stage(PlanarSettle(cell, STEPS[number].hidden, STEPS[number].depth, SWEEPS[number]), f"head/{number}")


def model(times: int) -> list[Stage]:
    """The search, the fusion and the head's steps, as on frames that are so many `times` smaller."""
    searches = Stage(Search(16 * times, 3, 8)), Stage(Search(8 * times, 1, 4))
    fusion = Stage(Vote(8 * times, CANDIDATES, 24), FUSION)
    return [*searches, fusion, *(head_step(number, times * step.cell) for number, step in enumerate(STEPS))]


def faint_motion(times: int, cell: int) -> list[Stage]:
    """A plain variational step, which finds the slow drift of clouds and cloth; then the head's finest step again."""
    return [Stage(Solve(2 * times, 2, 12)), head_step(len(STEPS) - 1, cell)]


def on_smaller_frames(times: int) -> list[Stage]:
    """The model with one finer search and one finer step of the head, which give small things back."""
    stages, (plain, finest) = model(times), faint_motion(times, cell=times)
    return [*stages[:2], Stage(Search(4 * times, 1, 4)), *stages[2:], plain, head_step(2, 2 * times), finest]


def ending(times: int) -> list[Stage]:
    """The camera step and the last step. On larger cells the camera step would not tell like windows apart."""
    return [Stage(CameraStep()), Stage(LastStep(8 * times), LAST)]


def of_refiner(*places: int) -> list[Stage]:
    """Steps of the refiner's plan "best"."""
    return [Stage(PLANS["best"][place], f"best/{place}") for place in places]


STAGES = {
    "fastest": (*on_smaller_frames(4), *ending(4)),
    "fast": (*on_smaller_frames(2), Stage(Pyramid(8)), *ending(2)),
    "balanced": (*model(1), *faint_motion(1, cell=2), Stage(Pyramid()), *ending(1)),
    "best": (
        Stage(Backward()),
        *model(1)[:-1],
        Stage(Meet(4, last=True)),
        *of_refiner(17, 18),
        model(1)[-1],
        *faint_motion(1, cell=2),
        Stage(Solve(1)),
        Stage(Pyramid()),
        *ending(1),
    ),
}
