"""A run's plan.yaml, which --resume follows and --config repeats."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import numpy as np

from mdflow import __version__
from mdflow.config import FORMAT, DistillConfig
from mdflow.data.split import Division
from mdflow.distillation.facts import Facts
from mdflow.distillation.recipe import OTHER, recipe_of
from mdflow.distillation.turn import PER_TURN, PHOTOMETRIC, SCHEDULE, Turn, is_per_turn
from mdflow.errors import InputError
from mdflow.migrations.configs import RECIPES, NewerFormat
from mdflow.migrations.runs import BEFORE_PLANS, read_config, read_record
from mdflow.system import ranks
from mdflow.system.settings import as_yaml, flat, nested, read_yaml
from mdflow.system.storage import write_whole
from mdflow.training.request import ANEW, stored_settings
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.resuming import DIVISION, MEMORY, PLAN, PLAN_COPY, STEPS

NOTE = """# `mdflow distill --config` takes this file, or an edited copy. `split` and `facts` only tell what was found.
# A turn's learning_rate is the one that applies; its rate_share scales only a typed optimiser.learning_rate.
# recipe_values gives only what the turns lack, as when a flag names another network.
"""


def store_plan(
    folder: RunFolder, config: DistillConfig, turns: Sequence[Turn], division: Division, facts: Facts | None = None
) -> None:
    """Write plan.yaml, its copy, and the held-out pairs that it names. Each value stands once in it."""
    if not folder.writes:
        return
    division.save(folder.path / DIVISION)
    split = {"pairs": division.length, "training": len(division.training), "file": DIVISION}
    split["validation"] = [pair.name for pair in division.pairs]
    own = [f"{turn.role}{key}" for turn in turns for key in (".name", ".init", "_turn")]
    elsewhere = *PER_TURN, *STEPS, *own, "rounds", "offline", "out", "format"
    others = {key: one for key, one in flat(config.model_dump(mode="json")).items() if not key.startswith(elsewhere)}
    plan: dict[str, object] = {"format": FORMAT, "mdflow": __version__, "recipe": recipe_of(config), "split": split}
    plan |= {"facts": facts.model_dump(exclude_defaults=True)} if facts else {}
    plan |= {"turns": [turn.model_dump(mode="json") for turn in turns], "settings": nested(others)}
    for name in PLAN, PLAN_COPY:
        write_whole(folder.path / name, (NOTE + as_yaml(plan, flow_style=None)).encode())


def resumed_turns(run: Path, fresh: Sequence[Turn]) -> tuple[Turn, ...]:
    """The stored turns, at the lengths of the `fresh` ones.

    A role's next turn begins with the weights that its last one ended with. So once that has begun, the steps that are
    added to the earlier one go to it.
    """
    stored = stored_turns(run)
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
    for one in more:
        model = by_role.get(one.role, one.changed(BEFORE_PLANS) if begun else one)
        turns.append(model.model_copy(update=one.model_dump(include={"stage", *SCHEDULE})))
    return tuple(turns)


def lowered(turns: Sequence[Turn], run: DistillConfig) -> list[Turn]:
    """The turns of a resumed run, with at most the batch size and the crop that it has been given anew."""
    now, before = flat(run.model_dump(mode="json")), stored_settings(run)
    keys = [key for key in MEMORY if now[key] != before.get(key)]
    return [one.changed({key: np.minimum(one.values()[key], now[key]).tolist() for key in keys}) for one in turns]


def unheeded(run: DistillConfig, stored: Sequence[Turn], wanted: Sequence[Turn]) -> Iterator[str]:
    """A warning if the plan that is given to a resumed run differs from the stored one in more than its length."""
    by_stage = {one.stage: one for one in stored}
    for turn, old in ((one, by_stage[one.stage]) for one in wanted if one.stage in by_stage):
        free = ["steps", *["share"] * bool(turn.steps)]
        free += [key for key in ("size", "noisy", "camera") if getattr(turn, key) == "auto"]
        before = flat(old.config(run).model_dump(mode="json") | old.model_dump(exclude={"settings"}))
        new = {key: value for key, value in turn.differences(old, free).items() if before.get(key, ...) != value}
        if changed := [f"{key} {before.get(key, old.size)} -> {value}" for key, value in new.items()]:
            yield f"--resume keeps the stored values of {turn.stage}, and ignores {', '.join(changed)}. {ANEW}"


def edited_settings(run: Path) -> list[str]:
    """The settings of a run's plan.yaml that differ from those in its config.yaml."""
    if ranks.number() > 0 or not ((run / PLAN).exists() and (run / "config.yaml").exists()):
        return []
    settings, record = read_yaml(run / PLAN).get("settings"), flat(read_yaml(run / "config.yaml"))
    own = flat(settings) if isinstance(settings, dict) else {}
    own.pop(RECIPES, None)
    return [key for key, value in own.items() if record.get(key) != value and not key.endswith((".name", ".init"))]


def read_turns(file: Path, folder: Path) -> list[dict[str, Any]]:
    """The turns in the plan of a run `folder` that is resumed, each with all the settings that it reads today."""
    plan = read_config(file)
    usual = flat(DistillConfig().model_dump(mode="json"))
    run = usual | flat(read_record(folder))

    def complete(turn: dict[str, Any]) -> dict[str, Any]:
        keys = [key for key in usual if is_per_turn(key, plan.get("recipe") != "paper")]
        keys = [key for key in keys if turn.get("photometric") or not key.startswith(PHOTOMETRIC)]
        return turn | {"settings": nested({key: run[key] for key in keys} | flat(turn["settings"]))}

    return [complete(one) for one in plan["turns"]]


def from_stored_plan[Found](run: Path, read: Callable[[Path], Found]) -> Found | None:
    """What the first rank reads in a run's plan.yaml, or else in its copy; None if the run has neither.

    InputError if the file is damaged.
    """
    files = [file for file in (run / PLAN, run / PLAN_COPY) if ranks.number() == 0 and file.exists()]
    try:
        return ranks.from_first(read(files[0]) if files else None)
    except NewerFormat:
        raise
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        advice = "remove it, and resume again" if len(files) > 1 else "mend it, or start over with --overwrite"
        raise InputError(f"'{files[0] if files else run / PLAN}' is damaged; {advice}.") from error


def stored_turns(run: Path) -> list[Turn]:
    """The turns in a run's plan.yaml, each with all of its settings; none if the run has no plan."""
    return from_stored_plan(run, lambda file: [Turn(**one) for one in read_turns(file, run)]) or []


def stored_facts(run: Path) -> Facts | None:
    """The facts in a run's plan.yaml, if it has any."""
    return from_stored_plan(run, lambda file: Facts(**own) if (own := read_config(file).get("facts")) else None)
