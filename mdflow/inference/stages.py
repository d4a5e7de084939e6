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
# At the full size the head's third step has more sweeps still, which carry the flow far enough into a blank sky.
FAR, FAR_STEP, FAR_SWEEPS = "head/far", 2, 24
# Without the neighbours' matches a road would be a little better, but fast things would be lost.
CANDIDATES = own(CAMERA) + sides(1) + corners(2) + sides(6) + sides(1, MATCHES)
FUSION_WIDTH = 24  # of its scorer's first layer


class Stage(NamedTuple):
    """A step, and the name of its weights if it has learned."""

    step: Step
    weights: str | None = None


def head_step(number: int, cell: int, times: int) -> Stage:
    """A step of the head on cells of so many pixels. Behind a search it smooths towards the local planes."""
    name, sweeps = (FAR, FAR_SWEEPS) if (number, times) == (FAR_STEP, 1) else (f"head/{number}", SWEEPS[number])
    return Stage(PlanarSettle(cell, STEPS[number].hidden, STEPS[number].depth, sweeps), name)


def model(times: int) -> list[Stage]:
    """The search, the fusion and the head's steps, as on frames that are so many `times` smaller."""
    searches = Stage(Search(16 * times, 3, 8)), Stage(Search(8 * times, 1, 4))
    fusion = Stage(Vote(8 * times, CANDIDATES, FUSION_WIDTH), FUSION)
    return [*searches, fusion, *(head_step(number, times * step.cell, times) for number, step in enumerate(STEPS))]


def fine_steps(times: int) -> list[Stage]:
    """The head's last two steps once more. Behind the model on smaller frames they have finer cells than in it."""
    cell = max(times, STEPS[-1].cell)
    return [head_step(2, 2 * cell, times), head_step(3, cell, times)]


def on_smaller_frames(times: int) -> list[Stage]:
    """The model with a finer search, which gives small things back, and a plain step for the slow drift of clouds.

    `balanced` and `best` go without that plain step, since it flattens the flow of what leaves the frame.
    """
    stages, search = model(times), Stage(Search(4 * times, 1, 4))
    return [*stages[:2], search, *stages[2:], Stage(Solve(2 * times, 2, 12)), *fine_steps(times)]


def ending(times: int) -> list[Stage]:
    """The camera step and the last step. On larger cells the camera step would not tell like windows apart."""
    return [Stage(CameraStep()), Stage(LastStep(8 * times), LAST)]


def of_refiner(*places: int) -> list[Stage]:
    """Steps of the refiner's plan "best"."""
    return [Stage(PLANS["best"][place], f"best/{place}") for place in places]


STAGES = {
    "fastest": (*on_smaller_frames(4), *ending(4)),
    "fast": (*on_smaller_frames(2), Stage(Pyramid(8)), *ending(2)),
    "balanced": (*model(1), *fine_steps(1), Stage(Pyramid()), *ending(1)),
    "best": (
        Stage(Backward()),
        *model(1)[:-1],
        Stage(Meet(4, last=True)),
        *of_refiner(17, 18),
        model(1)[-1],
        *fine_steps(1),
        Stage(Solve(1)),
        Stage(Pyramid()),
        *ending(1),
    ),
}
