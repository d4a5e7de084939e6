"""The flags that `pretrain` and `distill` share."""

import argparse
from typing import Any

from mdflow.commands.training import flags_of
from mdflow.training.request import Request


def add_unlabelled_arguments(parser: argparse.ArgumentParser) -> None:
    """--minutes and --judge."""
    parser.add_argument("--minutes", type=float, help="how long it takes by the clock, in place of --steps")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="labelled datasets to measure, and never train on"
    )


def request_of(arguments: argparse.Namespace, **flags: Any) -> Request:
    """What the command line asks for."""
    flags |= flags_of(arguments) | {"minutes": arguments.minutes, "judge": arguments.judge or None}
    return Request(flags, arguments.recipe, arguments.config, arguments.set, arguments.resume, arguments.overwrite)
