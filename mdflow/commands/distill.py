"""Train a teacher and a student network on each other's flow, on unlabelled video (stages 2 and 3 of MDFlow)."""

import argparse
from pathlib import Path

from mdflow.commands import unlabelled
from mdflow.commands.training import add_training_arguments
from mdflow.config import DistillConfig, recipes_of
from mdflow.distillation import distill
from mdflow.training.request import Request


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow distill`."""
    parser.add_argument("--teacher", metavar="NAME", help="the small network that you keep (default fastflownet)")
    parser.add_argument(
        "--student", metavar="NAME", help="the larger network, used only in training (default raft_small)"
    )
    parser.add_argument(
        "--student-init",
        type=Path,
        metavar="FILE",
        help="initial weights of the student, as --init; or teacher: the teacher's, with more iterations",
    )
    parser.add_argument("--rounds", type=int, help="most rounds; both networks train in each (default 1)")
    parser.add_argument(
        "--recipe",
        choices=list(recipes_of("distill")),
        help="offline (default): pseudo-labels once for each pair; paper: for each batch",
    )
    parser.add_argument(
        "--labels",
        type=Path,
        metavar="FOLDER",
        help="flow files, named as the frames, for the network that you name to learn",
    )
    parser.add_argument(
        "--dry-run",
        action="store_true",
        help="look at the video and print the plan; --set student_turn.KEY=VALUE or teacher_turn.KEY=VALUE changes it",
    )
    add_training_arguments(parser, DistillConfig, "shipped where there are such")
    unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train both, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    (distill.dry_run if arguments.dry_run else distill.run_distillation)(_request_of(arguments))


def _request_of(arguments: argparse.Namespace) -> Request:
    flags = {"teacher__name": arguments.teacher, "teacher__init": arguments.init, "rounds": arguments.rounds}
    flags |= {"student__name": arguments.student, "student__init": arguments.student_init}
    return unlabelled.request_of(arguments, **flags, label_folder=arguments.labels)
