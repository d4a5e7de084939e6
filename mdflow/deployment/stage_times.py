"""The time of each stage of a .mdflow file's plan: what the plan takes up to that stage, less what it takes before."""

import math
from collections.abc import Sequence
from itertools import cycle
from typing import NamedTuple

import numpy as np

from mdflow.deployment.latency import measure_times
from mdflow.inference.core.plan import Kind, PackedStep, Plan, packed
from mdflow.kernels.core_library import open_context

PASSES = 4  # through all stages; the fastest call counts, since a busy moment would else be charged to one stage
NETWORKS = {Kind.INITIAL: "LadderFlow", Kind.FASTFLOWNET: "FastFlowNet", Kind.SHRUNK: "FastFlowNet"}
NAMES = {
    Kind.SEARCH: "search",
    Kind.VOTE: "candidate fusion",
    Kind.SETTLE: "learned variational step",
    Kind.SOLVE: "variational step",
    Kind.REVERSE: "backward flow",
    Kind.BACKWARD: "backward flow",
    Kind.MEET: "exchange with the backward flow",
    Kind.STILL: "blank areas",
    Kind.CAMERA_STEP: "camera step",
    Kind.LAST_STEP: "last step",
}


class StageTime(NamedTuple):
    """A stage on cells of so many pixels a side; a network has none."""

    stage: str
    cell: int | None
    ms: float


def time_plan(steps: Sequence[PackedStep], frames: Sequence[np.ndarray], rounds: int, threads: int) -> list[float]:
    """The milliseconds of each pair in a video, where frame 1 is the last pair's frame 2."""
    context = open_context(packed({"own": Plan(lambda: steps, [], None)}), threads)
    pairs = cycle([frames, frames[::-1]])
    return measure_times({"": lambda: context.compute(next(pairs), False)}, rounds, warm_up=1)[""]


def time_stages(
    steps: Sequence[PackedStep], frames: Sequence[np.ndarray], rounds: int, threads: int
) -> list[StageTime]:
    """The first stage also has what every plan does, such as reading the frames and enlarging the flow."""
    pyramid = [step for step in steps if step.kind == Kind.PYRAMID]  # which acts wherever it stands
    stages = [step for step in steps if step.kind != Kind.PYRAMID]
    plans = [stages[: place + 1] + pyramid for place in range(len(stages))]
    each = math.ceil(rounds / PASSES)
    passes = [[min(time_plan(plan, frames, each, threads)) for plan in plans] for _ in range(min(PASSES, rounds))]
    totals = np.minimum.accumulate(np.min(passes, axis=0)[::-1])[::-1]  # no plan takes longer than one with more stages
    times = np.diff(totals, prepend=0).tolist()
    return [
        StageTime(NETWORKS[step.kind], None, ms)
        if step.kind in NETWORKS
        else StageTime(NAMES[step.kind], step.cell, ms)
        for step, ms in zip(stages, times, strict=True)
    ]
