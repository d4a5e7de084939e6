"""The networks of a distillation, and the weights that they start from."""

import copy
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from mdflow.config import (
    AUTO,
    CLASSICAL,
    DEFAULT_MODEL,
    FROM_TEACHER,
    OLDER,
    SHIPPED,
    UNTRAINED,
    DistillConfig,
    NetworkConfig,
)
from mdflow.distillation.asked import Asked
from mdflow.distillation.recipe import OTHER, steps_of
from mdflow.errors import InputError
from mdflow.networks import NETWORKS, create
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import is_code
from mdflow.training.request import Request, network_of
from mdflow.training.start import start_of
from teachers import FURTHER_WEIGHTS, fits_shipped, has_publisher, published_weights

STUDENTS = "raft", "pwcnet", "lightflow"  # the paper trains them from nothing, and so do options that spoil weights
DEEPER = {"coarse_steps": 1, "finest_steps": 1, "coarse_passes": 1, "iterations": 4}  # of a student than its teacher


def starts_for(asked: Asked) -> dict[str, dict[str, Any]]:
    """For each role its network's name as mdflow writes it, and its starting weights in place of `auto`."""
    config, starts = asked.config, {}
    may_ship = config.offline and asked.resumed != []  # a run without a plan has begun with a random student
    for role in OTHER:
        own, name = getattr(config, role), asked.request.name_of(role, config)
        start = str(own.init) if is_code(name) else start_of(own)
        if str(own.init) == AUTO and start == SHIPPED:
            if name in STUDENTS and not (may_ship and fits_shipped(name, own.options)):
                start = UNTRAINED
            elif name == "fastflownet":
                start = OLDER if config.offline and not config.from_default else DEFAULT_MODEL
            start = next((turn.start for turn in asked.resumed or () if turn.role == role), start)
        starts[role] = {"name": name, "init": Path(start)}
    return starts


def with_starts(config: DistillConfig, starts: Mapping[str, Mapping[str, Any]]) -> DistillConfig:
    """The config with what `starts_for` gave."""
    return config.model_copy(update={role: getattr(config, role).model_copy(update=starts[role]) for role in starts})


def is_downloaded(own: NetworkConfig) -> bool:
    """Whether the starting weights come from their publisher."""
    return published_weights.is_asked_for(own.init) or (has_publisher(own.name) and start_of(own) == SHIPPED)


def is_brought(own: NetworkConfig) -> bool:
    """Whether the starting weights come from the user or a publisher, so that nothing is known of their flow."""
    known = SHIPPED, UNTRAINED, FROM_TEACHER, *FURTHER_WEIGHTS
    return is_code(own.name) or is_downloaded(own) or start_of(own) not in known


def roles_of(config: DistillConfig) -> list[str]:
    """The networks that take part: both, but with labels from files only those that learn.

    Without shipped weights, a student that keeps its random ones has nothing to teach.
    """
    is_idle = start_of(config.student) == UNTRAINED and list(steps_of(config)) == ["teacher"]
    if is_idle and config.offline and config.reference_flow == CLASSICAL and not is_code(config.student.name):
        return ["teacher"]
    return list((config.label_folder and steps_of(config)) or OTHER)


def networks_of(config: DistillConfig, request: Request, download: bool = True) -> dict[str, FlowNetwork]:
    """The networks by their roles, in the order of their turns. Without `download`, published weights are left out."""
    for role in () if download else OTHER:
        if is_downloaded(own := getattr(config, role)):
            config = config.model_copy(update={role: own.model_copy(update={"init": Path(UNTRAINED)})})
    if start_of(config.student) != FROM_TEACHER:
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
