"""The presets' table. What each costs and how far off it is: python -m benchmarks.frontier, docs/results.md."""

import math
from collections.abc import Mapping, Sequence
from typing import NamedTuple

SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


class Preset(NamedTuple):
    """At which scale a preset runs a network; stages.py has what follows. A fit is one of mdflow.ops.padding.FITS."""

    fit: str  # of a FastFlowNet and of a LadderFlow
    other_fit: str | None = None  # of any other network; None keeps its own input scale
    refine: int = 0  # the `points` of the plain variational step, which runs where no learned step does
    options: Mapping[str, Mapping[str, object]] = {}  # of a light network that is given, by its name
    pyramid: bool = True  # whether it halves frames of 1080p and more first, as the step `Pyramid` of its stages does
    least_side: int = 96  # smaller frames are shrunk less for FastFlowNet, to keep a shorter side of so many pixels


def light_options(**of_ladderflow: int) -> dict[str, Mapping[str, object]]:
    """A preset's `options`."""
    return {"fastflownet": {"fine_iterations": 0}, "ladderflow": of_ladderflow}


PRESETS = {
    "fastest": Preset("eighth", "quarter", 1, light_options(), pyramid=False, least_side=32),
    "fast": Preset("quarter", "small", 1, light_options(), least_side=64),
    "balanced": Preset("half", None, 2, light_options(coarse_steps=3, finest_steps=1)),
    "best": Preset("half", None, 2, light_options(coarse_steps=3, finest_steps=2)),
}
DEFAULT = "balanced"
LARGE = 2_000_000  # pixels, a little under 1080p: the presets halve frames for their network until they have fewer


def shrink_for(speed: str, size: Sequence[int]) -> int:
    """By how much a preset shrinks frames of a size (height, width) for its network, after any halving."""
    shrink = SHRINK[PRESETS[speed].fit]
    while shrink > 1 and min(size) < PRESETS[speed].least_side * shrink:
        shrink //= 2
    return shrink


def input_scale(speed: str, size: Sequence[int]) -> int:
    """How many pixels a side of such frames become one for a preset's network."""
    if PRESETS[speed].pyramid and math.prod(size) >= LARGE:
        return 2 * input_scale(speed, [-(-side // 2) for side in size])
    return shrink_for(speed, size)
