"""Translates the ways to ask for a distillation into settings: flags, a run's plan.yaml, and older config files."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from mdflow.config import _FROM_TEACHER, DistillConfig, _recipe
from mdflow.errors import InputError
from mdflow.system.settings import overlay
from mdflow.training._paper import without_effect
from mdflow.training._plan import OTHER
from mdflow.training._start import start_of
from mdflow.training._turn import Size, Turn, nested
from mdflow.training.runs._planned import read_plan
from mdflow.training.runs.folder import flat
from mdflow.workflows import _run
from mdflow.workflows._request import Request

OWN = tuple(f"{role}_turn." for role in OTHER)


def translated(request: Request) -> tuple[Request, dict[str, Any], list[Turn]]:
    """The request in plain settings, the defaults that its flags imply, and the turns if its file is a plan."""
    if request.recipe:
        request = replace(request, flags=request.flags | {"offline": _recipe("distill", request.recipe)["offline"]})
    request, given = with_file(request)
    base: dict[str, Any] = {"offline": not request.file_has_method()}
    asked, typed = request.config(DistillConfig, base), request.typed()
    may_switch = "offline" not in typed and not (asked.label_folder or request.goes_on(asked))
    if may_switch and (needed := without_effect(asked)):
        _run.say(f"Only the recipe paper has {', '.join(needed)}, so this run takes it.")
        base["offline"] = False
    if asked.label_folder:
        named = {key.partition(".")[0] for key in typed} & set(OTHER) or {"teacher"}
        if len(named) > 1 and all(asked.turns()):
            raise InputError(
                "With --labels one network learns; give either --teacher and --init, or --student and --student-init."
            )
        base |= {f"{role}_steps": 0 for role in OTHER if role not in named} | {"unsupervised": 0.0}
    if start_of(asked.student) == _FROM_TEACHER:
        base["student"] = {"name": asked.teacher.name}
    return request, base, given


def with_file(request: Request) -> tuple[Request, list[Turn]]:
    """What is typed for both roles also wins over what the file has for one."""
    values, given, typed = request.file_values(), list[Turn](), replace(request, file=None).typed()
    if request.file and "turns" in values:
        values, given = read_plan(request.file)
        steps = [key for role in OTHER if values[key := f"{role}_steps"]]
        values |= dict.fromkeys(steps if "steps" in typed else ())
    goes_on = request.goes_on(replace(request, values=values).config(DistillConfig))
    beaten = [key for key in flat(values) if key.startswith(OWN) and (goes_on or key.partition(".")[2] in typed)]
    empty: dict[str, Any] = {key: {} for key, value in values.items() if isinstance(value, dict)}
    values = empty | nested({key: value for key, value in flat(values).items() if key not in beaten})
    return replace(request, values=values), given


def without_defaults(request: Request, usual: dict[str, Any]) -> Request:
    """A config.yaml without `student_turn` names all of the teacher's settings; the student had only changed ones."""
    values, defaults = request.file_values(), flat(usual)
    if DistillConfig.model_fields.keys() - values.keys() != {"student_turn", "teacher_turn"}:
        return request
    return replace(request, values=nested({key: one for key, one in flat(values).items() if defaults.get(key) != one}))


def without_unused(config: DistillConfig, request: Request) -> DistillConfig:
    """A resumed run, or one with --labels, cannot change to the recipe paper for a setting that only that has."""
    if "offline" in request.typed() or not (unused := without_effect(config)):
        return config
    _run.warn(f"{', '.join(unused)} has no effect in the recipe offline; --recipe paper uses it.")
    return DistillConfig(**overlay(config.model_dump(), nested(unused)))


def as_given(turns: Sequence[Turn], given: Sequence[Turn], typed: Mapping[str, Any]) -> tuple[Turn, ...]:
    """The turns of a plan's file, which may differ from round to round, but for what is typed beside it."""
    fresh, found = {turn.stage: turn for turn in turns}, []
    for turn in (turn for turn in given if turn.stage in fresh):
        new, anew = fresh[turn.stage], {"network", "start"}
        if not turn.steps or typed.keys() & {"steps", "minutes", f"{turn.role}_steps"}:
            anew.add("steps")
        if any(key.endswith(("rounds", "_steps", "_turn.share")) for key in typed):
            anew.add("share")
        sizes = [name for name in Size.model_fields if f"{turn.role}.options.{name}" in typed and turn.size != "auto"]
        turn = turn.steered(typed).changed({f"size.{name}": None for name in sizes})
        found.append(turn.model_copy(update=new.model_dump(include=anew)))
    return *found, *(turn for turn in turns if turn.round > max((one.round for one in given), default=0))
