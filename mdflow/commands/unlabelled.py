"""The flags that `pretrain` and `distill` share."""

import argparse
from typing import Any

from mdflow.commands.training import flags_of
from mdflow.training.held_out import open_labelled
from mdflow.training.request import Request


def add_unlabelled_arguments(parser: argparse.ArgumentParser) -> None:
    """--minutes and --judge."""
    parser.add_argument("--minutes", type=float, help="how long it takes by the clock, in place of --steps")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="labelled datasets to evaluate on; not used for training"
    )


def request_of(arguments: argparse.Namespace, **flags: Any) -> Request:
    """What the command line asks for."""
    flags |= flags_of(arguments) | {"minutes": arguments.minutes}
    judges = {root: open_labelled(root) for root in arguments.judge}
    recipe = arguments.recipe
    return Request(flags, recipe, arguments.config, arguments.set, arguments.resume, arguments.overwrite, judges)
