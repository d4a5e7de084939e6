"""The networks of a distillation, and the weights that they start from."""

import copy
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from mdflow.config import _CLASSICAL, _FROM_TEACHER, _ROADS, AUTO, SHIPPED, UNTRAINED, DistillConfig
from mdflow.distillation.recipe import OTHER, steps_of
from mdflow.distillation.stored_plan import stored_turns
from mdflow.distillation.turn import Turn
from mdflow.errors import InputError
from mdflow.networks import NETWORKS, create
from mdflow.networks._own import is_code
from mdflow.networks.network import FlowNetwork
from mdflow.training._start import start_of
from mdflow.training.request import Request, network_of
from teachers import _KNOW_ROADS, _fits_shipped, _is_published, _published

STUDENTS = "raft", "pwcnet", "lightflow"  # the paper trains them from nothing, and so do options that spoil weights
DEEPER = {"coarse_steps": 1, "finest_steps": 1, "coarse_passes": 1, "iterations": 4}  # of a student than its teacher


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


def on_roads(
    asked: DistillConfig, request: Request, turns: Sequence[Turn], networks: Mapping[str, FlowNetwork]
) -> tuple[DistillConfig, tuple[Turn, ...], dict[str, FlowNetwork]]:
    """The `resolved` config, the turns and the networks of a drive: the weights for roads replace the usual ones."""
    config = resolved(asked, request)

    def takes_them(role: str) -> bool:
        own = getattr(config, role)
        options = {name: value for name, value in own.options.items() if name not in ("shrink", "binning")}
        is_open = str(getattr(asked, role).init) == AUTO and str(own.init) == SHIPPED and role not in request.modules
        cameras = {turn.camera for turn in turns if turn.role == role}
        return is_open and own.name in _KNOW_ROADS and _fits_shipped(own.name, options) and cameras <= {AUTO, "travels"}

    if not (roles := [role for role in networks if config.road_weights and config.refiner and takes_them(role)]):
        return config, tuple(turns), dict(networks)
    starts = {role: getattr(config, role).model_copy(update={"init": Path(_ROADS)}) for role in roles}
    config = config.model_copy(update=starts)
    turns = [turn.model_copy(update={"start": _ROADS}) if turn.role in roles else turn for turn in turns]
    roles += ["student"] * ("teacher" in roles and start_of(config.student) == _FROM_TEACHER)
    started = {role: network for role, network in networks_of(config, request).items() if role in roles}
    return config, tuple(turns), {**networks, **started}


def roles_of(config: DistillConfig) -> list[str]:
    """The networks that take part: both, but with labels from files only those that learn.

    Without shipped weights, a student that keeps its random ones has nothing to teach.
    """
    is_idle = start_of(config.student) == UNTRAINED and list(steps_of(config)) == ["teacher"]
    if is_idle and config.offline and config.reference_flow == _CLASSICAL and not is_code(config.student.name):
        return ["teacher"]
    return list((config.label_folder and steps_of(config)) or OTHER)


def networks_of(config: DistillConfig, request: Request, download: bool = True) -> dict[str, FlowNetwork]:
    """The networks by their roles, in the order of their turns. Without `download`, published weights are left out."""
    for role in () if download else OTHER:
        own = getattr(config, role)
        if _published.is_asked_for(own.init) or (_is_published(own.name) and start_of(own) != _FROM_TEACHER):
            config = config.model_copy(update={role: own.model_copy(update={"init": Path(UNTRAINED)})})
    if start_of(config.student) != _FROM_TEACHER:
        return {role: network_of(role, config, request) for role in roles_of(config)}
    teacher = network_of("teacher", config, request)
    return {"student": student_from(teacher, config), "teacher": teacher}


def student_from(teacher: FlowNetwork, config: DistillConfig) -> FlowNetwork:
    """The teacher with more iterations; a copy of a user's own network."""
    if config.student.name != config.teacher.name:
        raise InputError(
            f"The student {config.student.name} cannot start from the weights of the teacher {config.teacher.name}; "
            f"give --student {config.teacher.name}, or another --student-init."
        )
    if getattr(teacher, "name", None) not in NETWORKS:
        return copy.deepcopy(teacher)
    own: dict[str, Any] = teacher.options
    deeper = {name: (own[name] or 0) + more for name, more in DEEPER.items() if name in own}
    student = create(teacher.name, **(own | deeper | config.student.options))
    try:
        student.load_state_dict(teacher.state_dict())
    except RuntimeError as error:
        raise InputError(
            f"With the options {config.student.options} the teacher's weights do not fit the student; leave these out, "
            "or give another --student-init."
        ) from error
    return student.to(next(teacher.parameters()).device)
