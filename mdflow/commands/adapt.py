"""Adapt the presets to your own video without ground truth, and report on before and after."""

import argparse
import shlex
from pathlib import Path
from typing import Any

from mdflow.adaptation import Adaptation, adapt
from mdflow.adaptation._plan import plan_lines, turns_of
from mdflow.adaptation._request import LONGEST, MINUTES, Request, given_steps
from mdflow.commands import integer_flag
from mdflow.commands._unlabelled import open_labelled
from mdflow.commands.predictor import parse_size
from mdflow.commands.speed import add_speed_argument
from mdflow.errors import InputError
from mdflow.legacy import adapt_command as legacy
from mdflow.legacy._fine_tuning.adapting import _write_outcome
from mdflow.reports._adaptation import report

TEXTS = (
    "network",
    "speed",
    "init",
    "student",
    "student_init",
    "minutes",
    "steps",
    "rounds",
    "batch_size",
    "seed",
    "device",
)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow adapt`."""
    parser.add_argument("sources", nargs="+", metavar="VIDEO", help="videos, folders of frames, datasets")
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="RUN", help="the run folder")
    parser.add_argument("--minutes", type=parse_minutes, help=f"how long it takes (default {MINUTES:g})")
    parser.add_argument("--steps", type=int, help="training steps of each turn, in place of --minutes")
    add_speed_argument(parser, "spend the time on this preset (default: on all)")
    parser.add_argument("--network", metavar="NAME", help="fine-tune this network on pseudo-labels instead")
    parser.add_argument(
        "--init", metavar="FILE", help="initial weights: an earlier RUN, a network's file, or shipped (default)"
    )
    parser.add_argument("--batch-size", type=int, help="crops per step (default 4; 2 with --network)")
    parser.add_argument("--size", type=parse_size, metavar="HxW", help="training crop size (default 256x320)")
    parser.add_argument("--seed", type=int, help="random seed (default 0)")
    parser.add_argument("--device", help="for --network: cpu, cuda, or auto (default)")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="datasets with ground truth to evaluate on, not to train"
    )
    parser.add_argument(
        "--set", action="append", default=[], metavar="KEY.SUB=VALUE", help="a training setting, see docs/settings.md"
    )
    parser.add_argument("--resume", action="store_true", help="resume from the last checkpoint in the run folder")
    parser.add_argument("--overwrite", action="store_true", help="replace an existing run")
    parser.add_argument("--dry-run", action="store_true", help="print the plan, and train nothing")
    older = parser.add_argument_group("superseded by `mdflow pretrain` and `mdflow distill`, as is --init untrained")
    older.add_argument("--rounds", type=integer_flag, default=0, help="rounds of mutual distillation after pretraining")
    older.add_argument("--student", metavar="NAME", help="the second network for --rounds (default raft_small)")
    older.add_argument("--student-init", metavar="FILE", help="its initial weights: a file, shipped or untrained")


def run(arguments: argparse.Namespace) -> None:
    """Adapt, then write the report into the run folder and print its figures."""
    if getattr(arguments, "dry_run", False):
        print(_plan(arguments))
        return
    tests = {root: open_labelled(root) for root in arguments.judge}
    result: Adaptation
    if legacy.is_asked_for(arguments):
        result = legacy.run(arguments, tests)
    else:
        same = ("steps", "speed", "network", "init", "size", "batch_size", "seed", "device", "resume", "overwrite")
        flags = {name: getattr(arguments, name) for name in same}
        minutes = arguments.minutes or MINUTES
        result = adapt(arguments.sources, arguments.out, minutes, judge=tests, settings=arguments.set, **flags)
    command = command_of(arguments)
    print(_write_outcome(result, command) if isinstance(result, legacy.Adaptation) else report(result, command))
    clips = [Path(row[0]) for row in result.curated if not legacy.is_set(row[0])]
    print(f"Use it:  {use_of(arguments, clips)}")


def _plan(arguments: argparse.Namespace) -> str:
    """What a run with these flags would print as its plan."""
    same = ("sources", "out", "minutes", "speed", "network", "size", "resume", "overwrite")
    request = Request(
        steps=given_steps(arguments.steps, arguments.set),
        init=arguments.init and Path(arguments.init),
        flags={name: getattr(arguments, name) for name in ("batch_size", "seed", "device")},
        judges={},
        overrides=arguments.set,
        **{name: getattr(arguments, name) for name in same},
    )
    if legacy.is_asked_for(arguments) or request.asks_for_pseudo_labels():
        raise InputError("These flags fine-tune a network alone, which has no plan to print; leave out --dry-run.")
    return plan_lines(turns_of(config := request.config()), config)


def __getattr__(name: str) -> Any:
    """What programs of earlier releases import from here."""
    if name.startswith("_") or not hasattr(legacy, name):
        raise AttributeError(f"module '{__name__}' has no attribute '{name}'")
    return getattr(legacy, name)


def parse_minutes(text: str) -> float:
    """A number above 0, at most a day."""
    try:
        minutes = float(text)
    except ValueError:
        minutes = 0
    if not 0 < minutes <= LONGEST:
        raise argparse.ArgumentTypeError(f"'{text}' is no number of minutes; expected one from 1 to {LONGEST}")
    return minutes


def use_of(arguments: argparse.Namespace, clips: list[Path]) -> str:
    """The command that gives the flow of the first clip with what was learned."""
    speed = ["--speed", arguments.speed] if arguments.speed else []
    clip = str(clips[0]) if clips else "CLIP"
    return shlex.join(["mdflow", "predict", clip, "-o", "flow", "--checkpoint", str(arguments.out), *speed])


def command_of(arguments: argparse.Namespace) -> str:
    """The command line that does this again."""
    parts = ["mdflow", "adapt", *arguments.sources, "-o", str(arguments.out)]
    for name in TEXTS:
        if getattr(arguments, name) is not None:
            parts += [f"--{name.replace('_', '-')}", str(getattr(arguments, name))]
    if arguments.size:
        parts += ["--size", "x".join(map(str, arguments.size))]
    parts += ["--judge", *arguments.judge] if arguments.judge else []
    return shlex.join(parts + [part for setting in arguments.set for part in ("--set", setting)])
