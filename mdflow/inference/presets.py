"""The presets' table. What each costs and how far off it is: python -m benchmarks.frontier, docs/results.md."""

from collections.abc import Mapping
from typing import NamedTuple

SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


class Preset(NamedTuple):
    """How a preset runs a network. A fit is one of mdflow.ops.padding.FITS."""

    fit: str  # of the presets' own FastFlowNet, and of a LadderFlow
    other_fit: str | None = None  # of any other network; None keeps its own input scale
    refine: int = 0  # the `points` of the plain variational step, which runs where the refiner does not
    options: Mapping[str, Mapping[str, object]] = {}  # of a light network that is given, by its name
    least_side: int = 0  # the presets' FastFlowNet shrinks frames less, to keep a shorter side of so many pixels
    last_cell: int = 8  # pixels a side of the last step's cells
    # FastFlowNet gives a blank background no motion, and a late candidate fusion draws that zero into the things on it.
    # So behind that network the plan's last fusion comes so many steps earlier, or with None is left out.
    last_fusion: int | None = 0


def light_options(fine_iterations: int = 0, **of_ladderflow: int) -> dict[str, Mapping[str, object]]:
    """A preset's `options`."""
    return {"fastflownet": {"fine_iterations": fine_iterations}, "ladderflow": of_ladderflow}


PRESETS = {
    "fastest": Preset("eighth", "quarter", 1, light_options(), last_cell=16),
    "fast": Preset("quarter", "small", 1, light_options(), least_side=32, last_fusion=None),
    "balanced": Preset("half", None, 2, light_options(coarse_steps=3, finest_steps=1), least_side=96),
    "best": Preset("half", None, 2, light_options(1, coarse_steps=3, finest_steps=2), least_side=96, last_fusion=1),
}
DEFAULT = "balanced"
