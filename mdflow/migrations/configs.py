"""The configs and plans of earlier releases, brought to today's format in memory.

A stored file takes a value that it lacks from the recipes that it was written with, and otherwise from the field's
default, so a new setting needs no entry here. Files of `distill` list those recipes since format 1. Files without a
format number are of release 0.3.0 or before, and get the ones in configs/recipes/stored.yaml.
The lists below describe files that exist, and never change.
"""

import re
from collections.abc import Mapping
from copy import deepcopy
from pathlib import Path
from typing import Any

from mdflow.config import AUTO, FORMAT, OLDER, RECIPE_FOLDER, SHIPPED, UNTRAINED, PretrainConfig, read_recipe
from mdflow.errors import InputError
from mdflow.system.settings import flat, nested, overlay, read_yaml

RECIPES = "recipe_values"

# Every config.yaml of `pretrain` and `distill` has these keys, unlike a user's short file.
STORED = {"keep", "loss.smooth_at"}
STORED_BY_ANY = {"keep", "panel_every", "score_every", "checkpoint_every"}  # also by `supervise` and `quantize`
# The top level of the config.yaml of `distill` when it had recipes, but not yet `student_turn` and `teacher_turn`.
BEFORE_ROLE_TURNS = {
    *("out", "steps", "batch_size", "seed", "device", "precision", "deterministic", "checkpoint_every", "keep"),
    *("panel_every", "score_every", "score_pairs", "data", "augment", "optimiser", "teacher", "student", "rounds"),
    *("teacher_steps", "student_steps", "loss", "unsupervised", "labels", "multi_frame", "supervised", "confidence"),
    *("minutes", "never_worse", "offline", "pairs", "renew", "refiner", "label_folder"),
}
# A config.yaml without this key is of release 0.2.0 or before. An untrained RAFT student then had these values.
SINCE_MATCHING = "loss.smooth_native"
RAFT_BEFORE_MATCHING = {"matching": 0.0, "plain": 0.0, "iterations": None}
SMALL_RAFT_OPTIONS = {"normalize": False, "context_norm": "none"}
# How the keys of a config.yaml begin that the first plans state themselves.
IN_FIRST_PLANS = (
    *("batch_size", "augment.", "confidence.", "supervised.", "optimiser.", "multi_frame", "loss.", "unsupervised"),
    *("labels", "steps", "student_steps", "teacher_steps", "rounds", "offline", "out"),
)
ENDED = (
    *("copied_blocks", "mask_copied", "bonnet"),  # two values of a turn and a fact of a drive, up to release 0.5.0
    *("seen_side", "binnings", "sizes"),  # a value of a turn, and the facts of the trials of scales, up to 0.7.0
    "road_weights",
)
# How the papers' configs began before they named their recipe. A user's edited copy begins so too.
PAPERS_HEADING = re.compile(
    rb"# ((ARFlow|MDFlow|SMURF|UFlow) on (KITTI|Sintel)|U2Flow's (first|second) stage|A light network from nothing)"
)


class NewerFormat(InputError):
    """A later release has written the file."""


def migrated(values: dict[str, Any], file: Path) -> dict[str, Any]:
    """The values of a config or plan in today's format. A user's own short file stays as it is."""
    is_stored = values.keys() & {"format", "turns"} or values.keys() >= STORED_BY_ANY
    is_earlier = is_stored and values.get("format", 1) == 1
    values = with_recipes(values, file)
    return with_older_weights(values) | {"format": FORMAT} if is_earlier else values


def with_recipes(values: dict[str, Any], file: Path) -> dict[str, Any]:
    """The values of a config or plan with the recipes that it was written with, and without the ENDED keys."""
    has_number, values = is_numbered(values, file), without_ended(values)
    if "turns" in values:
        return values if has_number else plan_with_recipes(values, file)
    if not flat(values).keys() >= STORED:
        is_copy = not values.keys() & {"recipe", "offline"} and PAPERS_HEADING.search(first_line(file))
        return {"recipe": "paper"} | values if is_copy else values
    if "network" in values:
        return whole_pretraining(values)
    return values if has_number else config_with_recipes(values)


def with_older_weights(values: dict[str, Any]) -> dict[str, Any]:
    """A config or plan of format 1 or before, with `older` wherever it meant that FastFlowNet."""
    if "turns" not in values:
        return values | older_starts(values, bool(values.get("offline")))
    if not (isinstance(values["turns"], list) and isinstance(settings := values.get("settings") or {}, dict)):
        return values
    turns = [
        one | {"start": OLDER}
        if isinstance(one, dict) and (one.get("network"), one.get("start")) == ("fastflownet", SHIPPED)
        else one
        for one in values["turns"]
    ]
    return values | {"turns": turns, "settings": settings | older_starts(settings, values.get("recipe") == "offline")}


def older_starts(settings: Mapping[str, Any], offline: bool) -> dict[str, Any]:
    """The networks in such a file's settings that started from the older FastFlowNet, with that `init`.

    `auto` meant the default's weights only in the recipe offline, with `from_default`, the refiner and a head.
    """
    found, may_be_default = {}, offline and settings.get("refiner") and settings.get("from_default")
    for role in ("network", "teacher", "student"):
        if isinstance(own := settings.get(role), dict) and str(own.get("name")).lower() == "fastflownet":
            had_default = may_be_default and flat(own).get("options.head", True)
            if own.get("init") == SHIPPED or (own.get("init") == AUTO and not had_default):
                found[role] = own | {"init": OLDER}
    return found


def first_line(file: Path) -> bytes:
    """The first line of a file; empty of a pipe, which cannot be read again."""
    return file.read_bytes().partition(b"\n")[0] if file.is_file() else b""


def without_ended(values: Any) -> Any:
    """The values without the ENDED keys, however deep those lie."""
    if isinstance(values, dict):
        kept = {key: without_ended(one) for key, one in values.items() if key not in ENDED}
        # Release 0.7.0 so chose the weights for roads, which are the default's now.
        return {"from_default": values["road_weights"]} | kept if "road_weights" in values else kept
    return [without_ended(one) for one in values] if isinstance(values, list) else values


def whole_pretraining(values: dict[str, Any]) -> dict[str, Any]:
    """A config.yaml of `pretrain` with the defaults of all later settings, so that no recipe turns one of them on."""
    return overlay(PretrainConfig(recipe="paper").model_dump(mode="json"), values)


def config_with_recipes(values: dict[str, Any]) -> dict[str, Any]:
    """A config.yaml of `distill` that has no format number, with the recipes of its time."""
    recipes = stored_recipes()
    if SINCE_MATCHING not in flat(values):
        small = RAFT_BEFORE_MATCHING | {"student_options": SMALL_RAFT_OPTIONS}
        offline_table(recipes)["untrained_student"] = deepcopy({"raft": RAFT_BEFORE_MATCHING, "raft_small": small})
    return {"format": FORMAT, RECIPES: recipes, "offline": False} | values


def lists_last_role(values: Mapping[str, Any]) -> bool:
    """Whether a config.yaml lists the settings of the last role, of which the other role had only the changed ones."""
    return values.keys() >= BEFORE_ROLE_TURNS and not values.keys() & {"format", "student_turn", "teacher_turn"}


def plan_with_recipes(plan: dict[str, Any], file: Path) -> dict[str, Any]:
    """The same of a plan. What is no plan is left for its reader to refuse."""
    if not isinstance(plan["turns"], list):
        return plan
    turns, recipes = [one for one in plan["turns"] if isinstance(one, dict)], stored_recipes()
    starts = [(one.get("role"), one.get("network"), one.get("start")) for one in turns]
    if ("student", "raft_small", UNTRAINED) in starts:  # the plan lists its options, and in release 0.2.0 it had none
        del offline_table(recipes)["networks"]["raft_small"]["new"]["cpu"]["student_options"]
    if not plan.get("settings") and (record := file.with_name("config.yaml")).exists():  # as in the first plans
        stated = *IN_FIRST_PLANS, *(f"{role}{key}" for role, *_ in starts for key in (".name", ".init", "_turn"))
        others = {key: one for key, one in flat(read_yaml(record)).items() if not key.startswith(stated)}
        plan = plan | {"settings": nested(others)}
    return {"format": FORMAT, RECIPES: recipes} | plan


def is_numbered(values: Mapping[str, Any], file: Path) -> bool:
    """Whether a file has a format number; NewerFormat if that is above today's."""
    if isinstance(number := values.get("format"), int) and number > FORMAT:
        raise NewerFormat(f"'{file}' has format {number}, but this mdflow reads up to {FORMAT}; install a newer one.")
    return "format" in values


def stored_recipes() -> list[dict[str, Any]]:
    """A copy of the recipes in configs/recipes/stored.yaml."""
    return list(deepcopy(read_recipe(RECIPE_FOLDER / "stored.yaml")["distill"]))


def offline_table(recipes: list[dict[str, Any]]) -> dict[str, Any]:
    """The table for the turns in the recipe offline."""
    return next(one["turns"] for one in recipes if one["name"] == "offline")
