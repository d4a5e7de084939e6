"""From what was asked of `distill` to its settings and its plan."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from mdflow.config import _FROM_TEACHER, AUTO, SHIPPED, UNTRAINED, DistillConfig
from mdflow.networks._own import is_code
from mdflow.system.settings import build, overlay
from mdflow.training import distill
from mdflow.training._plan import OTHER, is_new, plan_of, row_of, steps_of
from mdflow.training._start import is_trained, start_of
from mdflow.training._turn import Turn, nested
from mdflow.training.runs._planned import resumed_turns, stored_turns
from mdflow.training.runs.folder import flat
from mdflow.workflows import _entrance, _run
from mdflow.workflows._request import Request, for_device
from teachers import _fits_shipped, _published, _published_weights

STUDENTS = "raft", "pwcnet", "lightflow"  # the paper trains them from nothing, and so do options that spoil weights


def planned(request: Request) -> tuple[DistillConfig, tuple[Turn, ...]]:
    """The settings and the turns. Those of the last role that learns stand at the top; the other's are its own."""
    request, base, given = _entrance.translated(request)
    asked = resolved(request.config(DistillConfig, base), request)
    trained = [role for role in steps_of(asked) if starts_trained(role, asked, request)]
    usual = [overlay(defaults_of(asked, role, trained, request), base) for role in steps_of(asked) or ["teacher"]]
    first = _entrance.without_defaults(request, usual[-1]).config(DistillConfig, usual[0])
    config = _entrance.without_unused(request.config(DistillConfig, usual[-1]), request)
    distill._check(config)  # before a folder is made
    if request.goes_on(config):
        return config, resumed_turns(config.out, plan_of(resolved(config, request), trained))
    own, shared = (plan_of(resolved(one, request), trained)[:1] for one in (first, config))
    for turn, other in zip(own, shared, strict=True) if len(usual) > 1 else ():
        differs = {key: value for key, value in flat(turn.settings).items() if flat(other.settings)[key] != value}
        config = config.model_copy(update={"student_turn": overlay(config.student_turn, nested(differs))})
    turns = plan_of(resolved(config, request), trained)
    return config, _entrance.as_given(turns, given, replace(request, file=None).typed())


def defaults_of(asked: DistillConfig, role: str, trained: list[str], request: Request) -> dict[str, Any]:
    """All settings of a role on this device where nothing is typed, with the options and steps of both."""
    row, typed = row_of(asked, role, role in trained), request.typed()
    found = build(DistillConfig, base=overlay(row["settings"], for_device(asked, asked.offline))).model_dump(
        mode="json"
    )
    found["batch_size"] *= row.get("batch_factor", 1)
    found["renew"] &= "pairs" not in typed
    for one in OTHER:
        start = start_of(getattr(asked, one))
        row = row_of(asked, one, one in trained or start == SHIPPED)
        found[one]["options"] = (
            row.get(f"{one}_options", row.get("options", {})) if start in (SHIPPED, UNTRAINED) else {}
        )
        found[f"{one}_steps"] = None if asked.minutes or "steps" in typed else row.get("default_steps")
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


def starts_trained(role: str, config: DistillConfig, request: Request) -> bool:
    """Whether a network is only fine-tuned."""
    role = "teacher" if start_of(getattr(config, role)) == _FROM_TEACHER else role
    own = getattr(config, role)
    if _published.is_asked_for(own.init):
        _published_weights(own.name, own.init)  # refuses a name without any
    elif start_of(own) != SHIPPED:
        return not is_new(config, role) and is_trained(_run.network_of(role, config, request))
    return True
