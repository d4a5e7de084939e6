"""Upgrades the config.yaml and plan.yaml of earlier releases in memory. No other module knows who wrote them.

A stored file takes a value that it lacks from the recipes that it was written with, and otherwise from the field's
default, so a new setting needs no entry here. Files of `distill` list those recipes since format 1. Files without a
format number are of release 0.3.0 or before, and get the ones in configs/recipes/_stored.yaml.
The lists below describe files that exist, and never change.
"""

from collections.abc import Mapping
from copy import deepcopy
from pathlib import Path
from typing import Any

from mdflow.config import _FORMAT, _RECIPES, UNTRAINED, _read_recipe
from mdflow.errors import InputError
from mdflow.system.settings import _flat as flat
from mdflow.system.settings import nested, read_yaml

RECIPES = "recipe_values"

# Every config.yaml of `pretrain` and `distill` has these keys, unlike a user's short file.
STORED = {"keep", "loss.smooth_at"}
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
# The values of a turn that decide which tensors its checkpoint has, as they were in a run that began without a plan.
BEFORE_PLANS: dict[str, Any] = {"size": {}, "one_decoder": False, "frozen_update": False}
# How the keys of a config.yaml begin that the first plans state themselves.
IN_FIRST_PLANS = (
    *("batch_size", "augment.", "confidence.", "supervised.", "optimiser.", "multi_frame", "loss.", "unsupervised"),
    *("labels", "steps", "student_steps", "teacher_steps", "rounds", "offline", "out"),
)
# How the settings begin in which the files of configs/ differ from those of release 0.2.0.
CORRECTED = "self_weight", "self_loss.", "loss.smooth_native", "augment.flip_vertical", "augment.rotation"
# Other recipes read these too, but a config file that has one of them has always meant the recipe paper.
CHOOSING_PAPER = {
    *("augment.colour", "augment.asymmetric", "unsupervised", "labels", "self_weight", "self_from"),
    *(f"loss.{key}" for key in ("l1", "charbonnier", "ssim", "census", "census_radius", "ternary")),
    *(f"loss.{key}" for key in ("smooth1", "smooth2", "smooth_at", "smooth_in_pixels", "edge")),
    *(f"self_loss.{key}" for key in ("gamma", "level_weights", "distance", "exponent", "unit", "full_size")),
    *(f"self_loss.{key}" for key in ("reduction", "largest", "uncertainty")),
}


class NewerFormat(InputError):
    """A later release has written the file."""


def read_config(file: Path) -> dict[str, Any]:
    """A run's config.yaml, upgraded."""
    return upgraded_config(read_yaml(file), file)


def read_record(run: Path) -> dict[str, Any]:
    """The config.yaml in a run folder, upgraded; empty if there is none, or a program's own that is no plain YAML."""
    try:
        values = read_yaml(run / "config.yaml")
    except InputError:
        return {}
    return upgraded_config(values, run / "config.yaml")


def upgraded_config(values: dict[str, Any], file: Path) -> dict[str, Any]:
    """The settings of a config file in today's format. A user's short file stays as it is."""
    if is_numbered(values, file) or not (keys := flat(values).keys()) >= STORED or "network" in values:
        return values
    recipes = stored_recipes("distill")
    if SINCE_MATCHING not in keys and "student.init" in keys:
        small = RAFT_BEFORE_MATCHING | {"student_options": SMALL_RAFT_OPTIONS}
        offline_table(recipes)["untrained_student"] = deepcopy({"raft": RAFT_BEFORE_MATCHING, "raft_small": small})
    return {"format": _FORMAT, RECIPES: recipes} | values


def lists_last_role(values: Mapping[str, Any]) -> bool:
    """Whether a config.yaml lists the settings of the last role, of which the other role had only the changed ones."""
    return values.keys() >= BEFORE_ROLE_TURNS and not values.keys() & {"format", "student_turn", "teacher_turn"}


def pretraining_recipes(values: dict[str, Any]) -> list[dict[str, Any]]:
    """The recipes that a config file of `pretrain` builds on in place of the installed ones; none for a short file."""
    return stored_recipes("pretrain") if flat(values).keys() >= STORED else []


def upgraded_plan(plan: dict[str, Any], file: Path) -> dict[str, Any]:
    """A plan of `distill` in today's format. What is no plan is left for its reader to refuse."""
    if is_numbered(plan, file) or not isinstance(plan["turns"], list):
        return plan
    turns, recipes = [one for one in plan["turns"] if isinstance(one, dict)], stored_recipes("distill")
    starts = [(one.get("role"), one.get("network"), one.get("start")) for one in turns]
    if ("student", "raft_small", UNTRAINED) in starts:  # the plan lists its options, and in release 0.2.0 it had none
        del offline_table(recipes)["networks"]["raft_small"]["new"]["cpu"]["student_options"]
    if not plan.get("settings") and (record := file.with_name("config.yaml")).exists():  # as in the first plans
        stated = *IN_FIRST_PLANS, *(f"{role}{key}" for role, *_ in starts for key in (".name", ".init", "_turn"))
        others = {key: one for key, one in flat(read_yaml(record)).items() if not key.startswith(stated)}
        plan = plan | {"settings": nested(others)}
    return {"format": _FORMAT, RECIPES: recipes} | plan


def is_numbered(values: Mapping[str, Any], file: Path) -> bool:
    """Whether a file has a format number; NewerFormat if that is above today's."""
    if isinstance(number := values.get("format"), int) and number > _FORMAT:
        raise NewerFormat(f"'{file}' has format {number}, but this mdflow reads up to {_FORMAT}; install a newer one.")
    return "format" in values


def stored_recipes(verb: str) -> list[dict[str, Any]]:
    """A copy of a command's recipes in configs/recipes/_stored.yaml."""
    return list(deepcopy(_read_recipe(_RECIPES / "_stored.yaml")[verb]))


def offline_table(recipes: list[dict[str, Any]]) -> dict[str, Any]:
    """The table for the turns in the recipe offline."""
    return next(one["turns"] for one in recipes if one["name"] == "offline")
