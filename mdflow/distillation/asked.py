"""From the flags of `distill` and its config file or plan.yaml to settings and stored turns."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

from mdflow.config import _FROM_TEACHER, SHIPPED, DistillConfig, _recipe
from mdflow.distillation.paper import without_effect
from mdflow.distillation.recipe import OTHER
from mdflow.distillation.starts import resolved
from mdflow.distillation.turn import RATE, Turn, is_per_turn
from mdflow.errors import InputError
from mdflow.system.settings import _validated, nested, overlay
from mdflow.training._start import start_of
from mdflow.training.messages import say, warn
from mdflow.training.request import Request
from mdflow.training.runs._upgrade import lists_last_role, upgraded_config, upgraded_plan
from mdflow.training.runs.folder import flat
from teachers import _fits_shipped, _from_raft


class Asked(NamedTuple):
    """What a user asked of `distill`."""

    request: Request  # with plain settings in place of its file's
    base: dict[str, Any]  # the defaults that its flags imply
    typed: dict[str, Any]  # what is laid over the turns: the file's settings, then the flags
    stored: list[Turn]  # the turns of the file, if that is a plan
    of_last_role: bool  # whether the file's settings are the last role's, of which the other has only changed ones


def translated(request: Request) -> Asked:
    """Read the flags and the file of a request."""
    if request.recipe:
        request = replace(request, flags=request.flags | {"offline": _recipe("distill", request.recipe)["offline"]})
    values, implied, stored = request.file_values(), dict[str, Any](), list[Turn]()
    of_last_role = lists_last_role(values)
    if request.file and "turns" in values:
        plan = upgraded_plan(values, request.file)
        values, implied, stored = read_plan(plan, request.file, "steps" in request.typed_flags())
    elif request.file:
        values = upgraded_config(values, request.file)
    request = replace(request, values=values).with_one_optimiser(DistillConfig)
    values, flags = flat(request.file_values()), request.typed_flags()
    if len(left := {key: one for key, one in values.items() if not is_beaten(key, flags)}) < len(values):
        request = replace(request, values=nested(left))
    request = request.as_begun(DistillConfig)
    typed = request.typed()
    request = replace(request, values=overlay(implied, request.file_values()))
    return Asked(request, base_of(request), typed, stored, of_last_role)


def is_beaten(key: str, flags: Mapping[str, Any]) -> bool:
    """Whether a flag replaces a value that a file has for the turns of one role, as `batch_size` does for both."""
    role, found, name = key.partition("_turn.")
    rivals = {name, f"{role}.options.{name.removeprefix('size.')}" if name.startswith("size.") else name}
    if name.startswith("videos."):
        rivals |= {plain := name.split(".", 2)[-1], f"{role}_turn.{plain}"}
        rivals |= {f"{role}_turn.{RATE}"} if plain == "rate_share" else set()
    rivals |= {RATE: {f"{role}_turn.rate_share"}, "steps": {"minutes", f"{role}_steps"}}.get(name, set())
    return bool(found) and any(flag in rivals or flag.startswith(f"{key}.") for flag in flags)


def base_of(request: Request) -> dict[str, Any]:
    """The defaults that follow from a request: its recipe, who learns from --labels, and the student's network."""
    base: dict[str, Any] = {"offline": not request.file_has_method()}
    asked, typed = request.config(DistillConfig, base), request.typed()
    may_switch = "offline" not in typed and not (asked.label_folder or request.goes_on(asked))
    if may_switch and (needed := without_effect(asked)):
        say(f"Only the recipe paper has {', '.join(needed)}, so this run takes it.")
        warn("the recipe paper uses neither the refiner nor the head; give --recipe paper if you want that.")
        base["offline"] = False
        base |= kept_starts(asked, request)
    if asked.label_folder:
        named = {key.partition(".")[0] for key in typed} & set(OTHER) or {"teacher"}
        if len(named) > 1 and all(asked.turns()):
            raise InputError(
                "With --labels one network learns from the label_folder; give either --teacher and --init, or "
                "--student and --student-init, or set the other's steps to 0."
            )
        base |= {f"{role}_steps": 0 for role in OTHER if role not in named} | {"unsupervised": 0.0}
    name, is_offline = request.name_of("student", asked), typed.get("offline", base["offline"])
    # A config file meant random weights for these two before they had shipped ones, and still does.
    if name in _from_raft.NAMES and is_offline and not request.file and _fits_shipped(name, asked.student.options):
        base["student"] = {"init": SHIPPED}
    if start_of(asked.student) == _FROM_TEACHER:
        base["student"] = {"name": asked.teacher.name}
    return base


def kept_starts(config: DistillConfig, request: Request) -> dict[str, Any]:
    """The shipped weights that a run keeps if a single setting, and not --recipe or a file, has chosen paper."""
    usual, paper = (resolved(config.model_copy(update={"offline": one}), request) for one in (True, False))
    roles = [role for role in OTHER if getattr(usual, role) != getattr(paper, role)]
    return {role: {"init": SHIPPED} for role in roles}


def read_plan(plan: dict[str, Any], file: Path, by_steps: bool) -> tuple[dict[str, Any], dict[str, Any], list[Turn]]:
    """A plan's settings, the settings that its turns imply, and the turns. `by_steps`: whether --steps is given.

    `steps` or `minutes` that were written into the settings replace the turns' lengths.
    """
    try:
        offline = _recipe("distill", str(plan.get("recipe")))["offline"]
        turns = [_validated(Turn, one).changed({}) for one in plan["turns"]]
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


def for_turns(asked: Asked, defaults: Mapping[str, Any]) -> dict[str, Any]:
    """The typed settings that are laid over the turns. `defaults`: those of the last role that learns."""
    if not asked.of_last_role:
        return asked.typed
    return {key: one for key, one in asked.typed.items() if defaults.get(key) != one} | asked.request.typed_flags()


def without_unused(config: DistillConfig, request: Request) -> DistillConfig:
    """Drop the settings that only the recipe paper has from a run that stays offline, unless flags insist on them."""
    unused = without_effect(config)
    if not unused or ("offline" in request.typed() and unused.keys() & request.typed_flags()):
        return config
    warn(f"{', '.join(unused)} has no effect in the recipe offline; --recipe paper uses it.")
    return DistillConfig(**overlay(config.model_dump(), nested(unused)))
