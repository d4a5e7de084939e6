"""Train a teacher and a student network on each other's flow, on unlabelled video (stages 2 and 3 of MDFlow)."""

import argparse
import copy
import time
from functools import partial
from pathlib import Path
from typing import Any

from mdflow.commands import _unlabelled
from mdflow.commands.training import (
    add_training_arguments,
    announce,
    build_config,
    list_left_out,
    make_network,
    open_held_out,
    open_training_data,
    start_of,
    write_result,
)
from mdflow.config import _FROM_TEACHER, _OFFLINE, SHIPPED, DistillConfig, PartnerConfig
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.settings import build, split_setting
from mdflow.training import distill
from mdflow.training.runs.folder import open_run
from teachers import known_name

_PASSES = {True: 1.3, False: 3.0}  # offline: samples and labels; online: both directions, and the other network
_DEEPER = {"coarse_steps": 1, "finest_steps": 1, "coarse_passes": 1, "iterations": 4}  # of a student than its teacher
# The shipped RAFT (small) also looks at enlarged frames, in twenty times the time; the refinement does that job here.
_PLAIN = {"raft_small": {"fine_iterations": 0, "finest_iterations": 0, "fine_training": False}}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow distill`."""
    parser.add_argument(
        "--teacher", metavar="NAME", help="the light network, which starts as the teacher (default fastflownet)"
    )
    parser.add_argument("--student", metavar="NAME", help="the strong network (default raft_small)")
    parser.add_argument(
        "--student-init",
        type=Path,
        metavar="FILE",
        help="initial weights of the student, as --init; or teacher: the teacher's, with more iterations",
    )
    parser.add_argument("--rounds", type=int, help="most rounds; both networks train in each (default 1)")
    add_training_arguments(parser, DistillConfig, "shipped where there are such", build(DistillConfig, base=_OFFLINE))
    _unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train both, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    began = time.monotonic()
    ranks.join()
    config = _config_of(arguments)
    _unlabelled.on_cores(config, partial(_train, config, arguments, began))


def _train(config: DistillConfig, arguments: argparse.Namespace, began: float) -> None:
    """What each rank does."""
    teacher = make_network(config.teacher, config)
    student = _student_of(config, teacher)
    dataset, held_out, judges = open_training_data(config), open_held_out(config), _unlabelled.judges_of(arguments)
    folder = open_run(config, arguments.resume, arguments.overwrite)
    learners = learners_of(config)
    lead = announce(folder, config, learners)
    teacher, student = folder.keep_start(teacher=teacher, student=student)
    work = [(network, steps) for network, (_, steps) in zip((student, teacher), learners, strict=True)]
    _unlabelled.say_time(folder, config, work, _PASSES[config.offline])
    shown = {"teacher at the start": copy.deepcopy(teacher), "student": student, "teacher": teacher}
    validation = Validation(held_out, config.score_pairs, config.data.frame)
    clock = _unlabelled.clock_of(config, folder, began, validation, [teacher, student])
    try:
        remarks = distill.run(config, teacher, student, dataset, held_out, folder, clock, validation)
    finally:
        list_left_out(folder, dataset)
    for name, network in (("teacher", teacher), ("student", student)):
        write_result(folder, name, network)
    _unlabelled.conclude(folder, lead, remarks, shown, validation, judges)


def learners_of(config: DistillConfig) -> list[tuple[PartnerConfig, int]]:
    """Both networks in the order of their turns, each with its steps in all rounds."""
    turns = zip((config.student, config.teacher), config.turns(), strict=True)
    return [(learner, config.rounds * steps) for learner, steps in turns]


def _config_of(arguments: argparse.Namespace) -> DistillConfig:
    """The settings: offline, unless a file of settings, torchrun or a setting of the paper's way asks for that."""
    flags = {"teacher__name": arguments.teacher, "teacher__init": arguments.init, "rounds": arguments.rounds}
    flags |= {"student__name": arguments.student, "student__init": arguments.student_init}
    flags["minutes"] = _unlabelled.minutes_of(arguments)
    typed = build_config(DistillConfig, arguments, **flags)
    keys = [split_setting(one)[0] for one in arguments.set]
    online = arguments.config or ranks.count() > 1 or any(map(distill._only_online, keys))
    base: dict[str, Any] = {"never_worse": True}
    if typed.offline or not (online or "offline" in keys):
        student = typed.teacher if start_of(typed.student) == _FROM_TEACHER else typed.student
        base |= _unlabelled.for_device(_unlabelled.for_networks(_OFFLINE, typed.teacher.name, student.name), typed)
        if start_of(typed.student) == SHIPPED:
            base["student"] = {"options": _PLAIN.get(known_name(typed.student.name), {})}
    if start_of(typed.student) == _FROM_TEACHER:
        base["student"] = {"name": typed.teacher.name}
    config = build_config(DistillConfig, arguments, base, **flags)
    distill._check(config)  # before a folder is made
    return config


def _student_of(config: DistillConfig, teacher: FlowNetwork) -> FlowNetwork:
    """The student: from its own start, or the teacher with more iterations."""
    if start_of(config.student) != _FROM_TEACHER:
        return make_network(config.student, config)
    if known_name(config.student.name) != known_name(config.teacher.name):
        raise InputError(
            f"The student {config.student.name} cannot start from the weights of the teacher {config.teacher.name}; "
            f"give --student {config.teacher.name}, or another --student-init."
        )
    own: dict[str, Any] = teacher.options
    deeper = {name: (own[name] or 0) + more for name, more in _DEEPER.items() if name in own}
    student = create(teacher.name, **(own | deeper | config.student.options))
    try:
        student.load_state_dict(teacher.state_dict())
    except RuntimeError as error:
        raise InputError(
            f"With the options {config.student.options} the teacher's weights do not fit the student; leave these out, "
            "or give another --student-init."
        ) from error
    return student.to(next(teacher.parameters()).device)
