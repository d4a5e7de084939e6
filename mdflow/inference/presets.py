"""The presets' table. What each costs and how far off it is: python -m benchmarks.frontier, docs/results.md."""

from collections.abc import Mapping
from typing import NamedTuple

SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


class Preset(NamedTuple):
    """At which scale a preset runs a network; stages.py has what follows. A fit is one of mdflow.ops.padding.FITS."""

    fit: str  # of a FastFlowNet and of a LadderFlow
    other_fit: str | None = None  # of any other network; None keeps its own input scale
    refine: int = 0  # the `points` of the plain variational step, which runs where no learned step does
    options: Mapping[str, Mapping[str, object]] = {}  # of a light network that is given, by its name
    least_side: int = 96  # smaller frames are shrunk less for FastFlowNet, to keep a shorter side of so many pixels


def light_options(**of_ladderflow: int) -> dict[str, Mapping[str, object]]:
    """A preset's `options`."""
    return {"fastflownet": {"fine_iterations": 0}, "ladderflow": of_ladderflow}


PRESETS = {
    "fastest": Preset("eighth", "quarter", 1, light_options(), least_side=32),
    "fast": Preset("quarter", "small", 1, light_options(), least_side=64),
    "balanced": Preset("half", None, 2, light_options(coarse_steps=3, finest_steps=1)),
    "best": Preset("half", None, 2, light_options(coarse_steps=3, finest_steps=2)),
}
DEFAULT = "balanced"
