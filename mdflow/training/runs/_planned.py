"""A run's plan.yaml, which --resume follows and --config repeats."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypeVar

import yaml

from mdflow import __version__
from mdflow.config import _recipe
from mdflow.data._division import Division
from mdflow.errors import InputError
from mdflow.system import ranks
from mdflow.system.settings import Settings, _validated, overlay, read_yaml
from mdflow.system.storage import write_whole
from mdflow.training._plan import OTHER, READ, READ_IF_PHOTOMETRIC
from mdflow.training._turn import RATE, Size, Turn, nested
from mdflow.training.runs._resuming import DIVISION, PLAN, STEPS
from mdflow.training.runs.folder import RunFolder, flat

AnyTurn = TypeVar("AnyTurn", bound=Settings)
NOTE = """# `mdflow distill --config` takes this file, or an edited copy. `split` only tells what the settings gave.
# A turn's learning_rate is the one that applies; its rate_share scales only a typed optimiser.learning_rate.
"""


def store_plan(
    folder: RunFolder, recipe: str, turns: Sequence[Settings], division: Division, run: dict[str, Any] | None = None
) -> None:
    """Write plan.yaml, and the held-out pairs that it names. `run`: the settings that no turn has."""
    if folder.writes:
        division.save(folder.path / DIVISION)
        split = {"pairs": division.length, "training": len(division.training), "file": DIVISION}
        split["validation"] = [pair.name for pair in division.pairs]
        plan: dict[str, object] = {"mdflow": __version__, "recipe": recipe, "split": split}
        plan |= {"turns": [turn.model_dump(mode="json") for turn in turns]} | ({"settings": run} if run else {})
        text = yaml.safe_dump(plan, sort_keys=False, default_flow_style=None)
        write_whole(folder.path / PLAN, (NOTE * bool(run) + text).encode())


def beside_turns(settings: dict[str, Any], turns: Sequence[Turn]) -> dict[str, Any]:
    """Those of a run's settings that its turns do not have, so that each value stands once in a plan."""
    own = [f"{turn.role}{key}" for turn in turns for key in (".name", ".init", "_turn")]
    elsewhere = *READ, *READ_IF_PHOTOMETRIC, *STEPS, *own, "rounds", "offline", "out"
    return nested({key: value for key, value in flat(settings).items() if not key.startswith(elsewhere)})


def read_plan(file: Path) -> tuple[dict[str, Any], list[Turn]]:
    """The settings that a plan amounts to, and its turns. Where it has no `settings`, they are in config.yaml."""
    plan, record = read_yaml(file), file.with_name("config.yaml")
    try:
        offline = _recipe("distill", str(plan.get("recipe")))["offline"]
        turns = [_validated(Turn, one).changed({}) for one in plan["turns"]]
        if not turns or len({one.stage for one in turns if one.stage.endswith(one.role)}) < len(turns):
            raise InputError("it needs turns, each with a stage of its own that ends in its role")
        if len({(one.role, one.network, one.start) for one in turns}) > len({one.role for one in turns}):
            raise InputError("all turns of a role need the same network and start")
        values = plan.get("settings") or beside_turns(read_yaml(record) if record.exists() else {}, turns)
        values = values | {key: plan[key] for key in plan.keys() - {"mdflow", "recipe", "split", "turns", "settings"}}
        turns = [turn.steered(flat(values)) for turn in turns]
    except (InputError, TypeError, AttributeError, KeyError) as error:
        raise InputError(f"'{file}' is not a plan of distill: {str(error).rstrip('.')}.") from error
    values |= {"offline": offline, "rounds": max(one.round for one in turns)} | {f"{role}_steps": 0 for role in OTHER}
    for turn in {one.role: one for one in turns}.values():
        own = {key: one for key, one in turn.values().items() if key not in ("steps", "share", "shift", "labels")}
        shared = {key: one for key, one in flat(turn.settings).items() if key != RATE}
        values = overlay(values, nested(shared) | {turn.role: {"name": turn.network, "init": turn.start}})
        values[f"{turn.role}_turn"] = nested(own)
        values[f"{turn.role}_steps"] = min(one.steps or 0 for one in turns if one.role == turn.role) or None
    return values, turns


def resumed_turns(run: Path, fresh: Sequence[Turn]) -> tuple[Turn, ...]:
    """The stored turns, at the lengths of the `fresh` ones.

    A role's next turn begins with the weights that its last one ended with. So once that has begun, the steps that are
    added to the earlier one go to it.
    """
    stored = stored_turns(run, Turn)
    begun = ranks.from_first({file.stem.removeprefix("last_") for file in run.glob("checkpoints/last_*")})
    by_stage, by_role = {one.stage: one for one in fresh}, {one.role: one for one in stored}
    more = [one for one in fresh if one.round > max((one.round for one in stored), default=0)]
    turns, owed = [], dict.fromkeys(OTHER, 0)
    for place, turn in enumerate(stored):
        new, steps = by_stage.get(turn.stage, turn), turn.steps
        if steps and new.steps:
            owed[turn.role] += new.steps - steps
            if not any(one.role == turn.role and one.stage in begun for one in stored[place + 1 :]):
                steps, owed[turn.role] = steps + max(owed[turn.role], 0), 0
        turns.append(turn.model_copy(update={"steps": steps, "share": (new if more else turn).share}))
    anew = {"stage", "steps", "share", "shift", "labels"}
    # A run that began without a plan goes on with the tensors that its optimiser has.
    older = {"size": Size(), "one_decoder": False} if begun else {}
    for one in more:
        model = by_role.get(one.role, one.model_copy(update=older))
        turns.append(model.model_copy(update=one.model_dump(include=anew)))
    return tuple(turns)


def stored_turns(run: Path, kind: type[AnyTurn]) -> list[AnyTurn]:
    """The turns in a run's plan.yaml; none where an earlier release wrote the run."""
    try:
        has_plan = ranks.number() == 0 and (run / PLAN).exists()
        return ranks.from_first([kind(**one) for one in read_yaml(run / PLAN)["turns"]] if has_plan else [])
    except (KeyError, TypeError, ValueError) as error:
        raise InputError(f"'{run / PLAN}' is damaged; remove it, and resume again.") from error
