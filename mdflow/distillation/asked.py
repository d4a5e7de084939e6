"""From the flags of `distill` and its config file or plan.yaml to settings and stored turns."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

from mdflow.config import FROM_TEACHER, SHIPPED, DistillConfig, recipe_settings
from mdflow.distillation.checks import check_settings
from mdflow.distillation.recipe import OTHER, recipe_of
from mdflow.distillation.stored_plan import stored_turns
from mdflow.distillation.turn import RATE, Turn, is_per_turn
from mdflow.errors import InputError
from mdflow.migrations.configs import lists_last_role, migrated
from mdflow.system.settings import flat, nested, overlay, validated
from mdflow.training.messages import warn
from mdflow.training.request import Request
from mdflow.training.start import start_of
from teachers import fits_shipped, from_raft


class Asked(NamedTuple):
    """What a user asked of `distill`."""

    request: Request  # with plain settings in place of its file's
    base: dict[str, Any]  # the defaults that its flags imply
    config: DistillConfig  # the settings of the whole run, before a role's rows of the recipe apply
    typed: dict[str, Any]  # what is laid over the turns: the file's settings, then the flags
    stored: list[Turn]  # the turns of the file, if that is a plan
    of_last_role: bool  # whether the file's settings are the last role's, of which the other has only changed ones
    resumed: list[Turn] | None  # the turns in the folder of a run that goes on


def read_request(request: Request) -> Asked:
    """Read the flags and the file of a request; InputError for settings that do not go together."""
    if request.recipe:
        request = replace(
            request, flags=request.flags | {"offline": recipe_settings("distill", request.recipe)["offline"]}
        )
    values, implied, stored = request.file_values(), dict[str, Any](), list[Turn]()
    of_last_role, values = lists_last_role(values), migrated(values, request.file) if request.file else values
    if request.file and "turns" in values:
        values, implied, stored = read_plan(values, request.file, "steps" in request.typed_flags())
    elif "recipe" in values:
        values["offline"] = recipe_settings("distill", str(values.pop("recipe")))["offline"]
    request = replace(request, values=values).with_one_optimiser(DistillConfig)
    values, flags = flat(request.file_values()), request.typed_flags()
    if len(left := {key: one for key, one in values.items() if not is_beaten(key, flags)}) < len(values):
        request = replace(request, values=nested(left))
    request = request.as_begun(DistillConfig)
    typed, request = request.typed(), replace(request, values=overlay(implied, request.file_values()))
    plain = request.config(DistillConfig, {"offline": True})
    base, recipe = base_of(request, plain), recipe_settings("distill", recipe_of(plain), stored=plain.recipe_values)
    config = request.config(DistillConfig, overlay(recipe, base))
    check_settings(config, flags.keys() if typed.keys() & {"offline", "recipe"} else ())
    resumed = stored_turns(config.out) if request.goes_on(config) else None
    return Asked(request, base, config, typed, stored, of_last_role, resumed)


def require_data(request: Request) -> None:
    """Raise InputError unless a request names its data. A setting of the synthetic scenes names those."""
    if not any(key.startswith(("data.sources", "data.synthetic.")) for key in request.typed()):
        raise InputError("No video was given; give --data with your video or frames, or else --data synthetic.")


def is_beaten(key: str, flags: Mapping[str, Any]) -> bool:
    """Whether a flag replaces a value that a file has for the turns of one role, as `batch_size` does for both."""
    role, found, name = key.partition("_turn.")
    rivals = {name, f"{role}.options.{name.removeprefix('size.')}" if name.startswith("size.") else name}
    if name.startswith("videos."):
        rivals |= {plain := name.split(".", 2)[-1], f"{role}_turn.{plain}"}
        rivals |= {f"{role}_turn.{RATE}"} if plain == "rate_share" else set()
    rivals |= {RATE: {f"{role}_turn.rate_share"}, "steps": {"minutes", f"{role}_steps"}}.get(name, set())
    return bool(found) and any(flag in rivals or flag.startswith(f"{key}.") for flag in flags)


def base_of(request: Request, asked: DistillConfig) -> dict[str, Any]:
    """The defaults that follow from a request: its recipe, who learns from --labels, and the student's network."""
    base: dict[str, Any] = {"offline": asked.offline}
    if asked.label_folder:
        named = {key.partition(".")[0] for key in request.typed()} & set(OTHER) or {"teacher"}
        if len(named) > 1 and all(asked.turns()):
            raise InputError(
                "With --labels one network learns from the label_folder; give either --teacher and --init, or "
                "--student and --student-init, or set the other's steps to 0."
            )
        base |= {f"{role}_steps": 0 for role in OTHER if role not in named} | {"unsupervised": 0.0}
    name = request.name_of("student", asked)
    if name in from_raft.NAMES and asked.offline and fits_shipped(name, asked.student.options):
        base["student"] = {"init": SHIPPED}
    if start_of(asked.student) == FROM_TEACHER:
        base["student"] = {"name": asked.teacher.name}
    return base


def read_plan(plan: dict[str, Any], file: Path, by_steps: bool) -> tuple[dict[str, Any], dict[str, Any], list[Turn]]:
    """A plan's settings, the settings that its turns imply, and the turns. `by_steps`: whether --steps is given.

    `steps` or `minutes` that were written into the settings replace the turns' lengths.
    """
    try:
        offline = recipe_settings("distill", str(plan.get("recipe")))["offline"]
        turns = [validated(Turn, one).changed({}) for one in plan["turns"]]
        if not turns or len({one.stage for one in turns if one.stage.endswith(one.role)}) < len(turns):
            raise InputError("it needs turns, each with a stage of its own that ends in its role")
        if len({(one.role, one.network, one.start) for one in turns}) > len({one.role for one in turns}):
            raise InputError("all turns of a role need the same network and start")
        stray = {
            key: value for one in turns for key, value in flat(one.settings).items() if not is_per_turn(key, offline)
        }
        values = plan.get("settings") or {}
        others = plan.keys() - {"mdflow", "recipe", "split", "facts", "turns", "settings"}
        values = nested(flat(values) | flat({key: plan[key] for key in others}) | stray)
    except (InputError, TypeError, AttributeError, KeyError) as error:
        raise InputError(f"'{file}' is not a plan of distill: {str(error).rstrip('.')}.") from error
    if stray:
        warn(f"A turn cannot have its own {', '.join(stray)}, so the value counts for the whole run.")
    for one in (one for one in turns if one != one.trimmed()):
        warn(f"{one.stage} is not photometric, so its loss, unsupervised and labels have no effect.")
    implied = {"offline": offline, "rounds": max(one.round for one in turns), "minutes": values.pop("minutes", None)}
    if implied["minutes"] and all(one.steps for one in turns):
        if "steps" in values:
            warn(f"'{file}' has both minutes and steps among its settings; the steps count.")
        else:
            values["minutes"] = implied["minutes"]
    if by_steps := by_steps or "steps" in values:
        implied["minutes"] = None
    for role in OTHER:
        own = [one for one in turns if one.role == role]
        implied[f"{role}_steps"] = (None if by_steps else min(one.steps or 0 for one in own) or None) if own else 0
    return values, implied | {one.role: {"name": one.network, "init": one.start} for one in turns}, turns
