"""From what was asked of `distill` to its settings and its plan."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from mdflow.config import _FROM_TEACHER, AUTO, SHIPPED, UNTRAINED, DistillConfig, _recipe
from mdflow.errors import InputError
from mdflow.evaluation._validation import is_well_trained
from mdflow.networks._own import is_code
from mdflow.system.settings import overlay, put
from mdflow.training import distill
from mdflow.training._paper import without_effect
from mdflow.training._plan import OTHER, Turn, defaults_of, is_new, plan_of, recipe_of, sections_of, steps_of
from mdflow.training._start import start_of
from mdflow.training.runs._planned import stored_turns
from mdflow.workflows import _run
from mdflow.workflows._request import Request, for_device
from teachers import _fits_shipped, _published, _published_weights

STUDENTS = "raft", "pwcnet", "lightflow"  # the paper trains them from nothing, and so do options that change tensors


def config_of(request: Request) -> tuple[str, DistillConfig]:
    """The name of the recipe, and the settings. The setting `offline` is the other way to name a recipe."""
    if request.recipe:
        request = replace(request, flags=request.flags | {"offline": _recipe("distill", request.recipe)["offline"]})
    typed = request.typed()
    base: dict[str, Any] = {"offline": not request.file_has_method()}
    asked = request.config(DistillConfig, base)
    if (
        "offline" not in typed
        and (needed := without_effect(asked))
        and not (asked.label_folder or request.goes_on(asked))
    ):
        _run.say(f"Only the recipe paper has {', '.join(needed)}, so this run takes it.")
        return config_of(replace(request, recipe="paper"))
    if asked.label_folder:
        named = {key.partition(".")[0] for key in typed} & set(OTHER) or {"teacher"}
        if len(named) > 1 and all(asked.turns()):
            raise InputError(
                "With --labels one network learns; give either --teacher and --init, or --student and --student-init."
            )
        base |= {f"{role}_steps": 0 for role in OTHER if role not in named}
    if start_of(asked.student) == _FROM_TEACHER:
        base["student"] = {"name": asked.teacher.name}
    config = request.config(DistillConfig, overlay(defaults_for(request.config(DistillConfig, base), request), base))
    if "offline" not in typed and (unused := without_effect(config)):
        _run.warn(f"{', '.join(unused)} has no effect in the recipe offline; --recipe paper uses it.")
        values = config.model_dump()
        for key, default in unused.items():
            put(values, key.split("."), default)
        config = DistillConfig(**values)
    distill._check(config)  # before a folder is made
    return recipe_of(config), config


def defaults_for(asked: DistillConfig, request: Request) -> dict[str, Any]:
    """The settings of the last network that learns, on this device, and the options of both."""
    asked, device, typed = resolved(asked, request), for_device(asked, asked.offline), request.typed()
    found = overlay(defaults_of(asked, ["teacher", *steps_of(asked)][-1], device.pop("batch_size")), device)
    found["renew"] &= "pairs" not in typed
    for role in OTHER:
        own = sections_of(asked, role)
        found[role]["options"] = {} if start_of(getattr(asked, role)) == _FROM_TEACHER else own.get("options", {})
        found[f"{role}_steps"] = None if asked.minutes or "steps" in typed else own.get("default_steps")
    return found


def resolved(config: DistillConfig, request: Request) -> DistillConfig:
    """The config with each network's name as mdflow writes it, and its start in place of `auto`."""
    stored = stored_turns(config.out, Turn) if request.goes_on(config) else None
    may_ship = config.offline and stored != []  # a run without a plan is older than the students' weights
    for role in OTHER:
        own, name = getattr(config, role), request.name_of(role, config)
        is_fresh = str(own.init) == AUTO and name in STUDENTS and not (may_ship and _fits_shipped(name, own.options))
        is_fresh |= any(turn.role == role and turn.start == UNTRAINED for turn in stored or ())
        start = own.init if is_code(name) else Path(UNTRAINED if is_fresh else start_of(own))
        config = config.model_copy(update={role: own.model_copy(update={"name": name, "init": start})})
    return config


def turns_of(config: DistillConfig, request: Request) -> tuple[Turn, ...]:
    """The plan. A resumed run takes its stored turns, at the lengths that are asked for now."""
    config, goes_on = resolved(config, request), request.goes_on(config)
    stored = {turn.role: turn for turn in stored_turns(config.out, Turn)} if goes_on else {}
    accurate = [role for role in steps_of(config) if config.offline and is_accurate(role, config, request)]
    is_record = {key.partition(".")[0] for key in request.typed()} >= DistillConfig.model_fields.keys()
    typed = (replace(request, file=None) if is_record else request).typed()  # a run's config.yaml names every setting
    turns = plan_of(config, accurate, for_device(config, config.offline)["batch_size"], None if goes_on else typed)
    anew = {"stage", "steps", "share", "shift", "labels"}
    return tuple(stored.get(turn.role, turn).model_copy(update=turn.model_dump(include=anew)) for turn in turns)


def is_accurate(role: str, config: DistillConfig, request: Request) -> bool:
    """Whether a network is only fine-tuned. A file or a module does not say how far it was trained, so it is tried."""
    role = "teacher" if start_of(getattr(config, role)) == _FROM_TEACHER else role
    own = getattr(config, role)
    if _published.is_asked_for(own.init):
        _published_weights(own.name, own.init)  # refuses a name without any
    elif start_of(own) != SHIPPED:
        return not is_new(config, role) and is_well_trained(_run.network_of(role, config, request))
    return True
