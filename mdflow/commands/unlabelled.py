"""The flags that `pretrain` and `distill` share."""

import argparse
from dataclasses import replace
from pathlib import Path
from typing import Any

from mdflow.commands.training import flags_of
from mdflow.config import RunConfig
from mdflow.migrations.runs import read_record
from mdflow.system.settings import build
from mdflow.training.held_out import open_labelled
from mdflow.training.request import Request


def add_unlabelled_arguments(parser: argparse.ArgumentParser) -> None:
    """--minutes and --judge."""
    parser.add_argument("--minutes", type=float, help="how long it takes by the clock, in place of --steps")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="labelled datasets to measure at every validation"
    )


def request_of(arguments: argparse.Namespace, **flags: Any) -> Request:
    """What the command line asks for."""
    flags |= flags_of(arguments) | {"minutes": arguments.minutes, "judge": arguments.judge or None}
    request = Request(flags, arguments.recipe, arguments.config, arguments.set, arguments.resume, arguments.overwrite)
    return replace(request, judges={root: open_labelled(root) for root in judges_of(request)})


def judges_of(request: Request) -> list[str]:
    """The sets of --judge, or else those that the file or the resumed run names."""
    typed = request.typed()
    stored = read_record(Path(typed.get("out", RunConfig().out))) if request.resume else {}
    in_plan = typed.get("settings.judge", stored.get("judge", []))  # as a plan.yaml has it
    return build(RunConfig, {"judge": typed.get("judge", in_plan)}).judge
