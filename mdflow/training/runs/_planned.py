"""A run's plan and the division of its data in its folder, from where --resume takes both."""

from collections.abc import Sequence
from pathlib import Path
from typing import TypeVar

import yaml

from mdflow import __version__
from mdflow.config import RunConfig
from mdflow.data._division import Division, divide, read_division
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation._validation import labelled_size
from mdflow.system import ranks
from mdflow.system.settings import Settings, read_yaml
from mdflow.system.storage import write_whole
from mdflow.training.runs._resuming import DIVISION, PLAN
from mdflow.training.runs.folder import RunFolder

AnyTurn = TypeVar("AnyTurn", bound=Settings)


def division_of(config: RunConfig, video: Dataset, other: Dataset | None, resumed: Path | None) -> Division:
    """The division that the `resumed` run has stored, or else a new one; the first rank's."""
    found = None
    if ranks.number() == 0 and resumed and (resumed / DIVISION).exists():
        found = read_division(resumed / DIVISION, video)
    elif ranks.number() == 0:
        found = divide(video, config.score_pairs, labelled_size(config.data.frame), other)
    return ranks.from_first(found)  # type: ignore[return-value]


def store_plan(folder: RunFolder, recipe: str, turns: Sequence[Settings], division: Division) -> None:
    """Write plan.yaml, and the held-out pairs that it names."""
    if folder.writes:
        division.save(folder.path / DIVISION)
        split = {"pairs": division.length, "training": len(division.training), "file": DIVISION}
        split["validation"] = [pair.name for pair in division.pairs]
        plan: dict[str, object] = {"mdflow": __version__, "recipe": recipe, "split": split}
        plan["turns"] = [turn.model_dump(mode="json") for turn in turns]
        write_whole(folder.path / PLAN, yaml.safe_dump(plan, sort_keys=False, default_flow_style=None).encode())


def stored_turns(run: Path, kind: type[AnyTurn]) -> list[AnyTurn]:
    """The turns in a run's plan.yaml; none where an earlier release wrote the run."""
    try:
        has_plan = ranks.number() == 0 and (run / PLAN).exists()
        return ranks.from_first([kind(**one) for one in read_yaml(run / PLAN)["turns"]] if has_plan else [])
    except (KeyError, TypeError, ValueError) as error:
        raise InputError(f"'{run / PLAN}' is damaged; remove it, and resume again.") from error
