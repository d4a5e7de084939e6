"""TensorBoard's curves under the names teacher and student, which go on through all of a role's turns."""

import re
from collections.abc import Mapping
from pathlib import Path

from mdflow.evaluation.ratios import REFERENCE
from mdflow.training.runs.history import KEPT_SHARE, TRUE_ERROR, read_metrics

VALIDATION = "validation"
TURN = re.compile(r"round(\d+)_(teacher|student)(/held-out)?")


def role_and_offset(run: Path, stage: str) -> tuple[str, int] | None:
    """The role that learns in a stage, and its steps in the rounds before; None if the stage is no turn."""
    if not (own := TURN.fullmatch(stage)):
        return None
    number, role = int(own[1]), own[2]
    stages = read_metrics(run) if number > 1 else {}
    return role, sum(max(stages.get(f"round{earlier}_{role}/held-out", [0])) for earlier in range(1, number))


def role_figures(figures: Mapping[str, float]) -> dict[str, float]:
    """A step's kept share; an examination's distance from the reference or else its score, and its true errors."""
    found = {KEPT_SHARE: figures.get(KEPT_SHARE), VALIDATION: figures.get(REFERENCE, figures.get("score"))}
    found |= {f"{VALIDATION}/{name}": figures[name] for name in figures if name.startswith(TRUE_ERROR)}
    return {name: value for name, value in found.items() if value is not None}
