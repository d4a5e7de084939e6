"""What `pretrain` and `distill` share: --minutes, --judge, the expected time, and the table at the end."""

import argparse
import math
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from mdflow.config import _LADDERFLOW, DistillConfig, PretrainConfig, RunConfig
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.reports._training import report
from mdflow.system import _local_ranks, ranks
from mdflow.system.settings import overlay, split_setting
from mdflow.training._clock import Clock, seconds_of_step
from mdflow.training.devices import pick_device
from mdflow.training.runs.folder import RunFolder
from teachers import known_name

FEW = 20  # steps, which are over before an estimate of their time would help
CONCLUDING = 3  # validations: as long takes what follows the last step, the report included


def add_unlabelled_arguments(parser: argparse.ArgumentParser) -> None:
    """--minutes and --judge."""
    parser.add_argument("--minutes", type=float, help="how long it takes by the clock, in place of --steps")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="labelled datasets to evaluate on; not used for training"
    )


def minutes_of(arguments: argparse.Namespace) -> float | None:
    """The flag, which a program's own namespace may lack; InputError if steps are given too."""
    minutes, keys = getattr(arguments, "minutes", None), {split_setting(one)[0] for one in arguments.set}
    if (minutes is not None or "minutes" in keys) and (arguments.steps is not None or "steps" in keys):
        raise InputError("Both minutes and steps were given for the length of the run; leave out one of them.")
    return minutes


def on_cores(config: PretrainConfig | DistillConfig, work: Callable[[], None]) -> None:
    """Do the work; by the clock on a processor in a process for each part of the batch."""
    on_processor = config.minutes and pick_device(config.device).type == "cpu"
    _local_ranks.run_on(math.gcd(config.batch_size, _local_ranks.usable()) if on_processor else 1, work)


def for_networks(defaults: dict[str, Any], *names: str) -> dict[str, Any]:
    """A command's defaults, with the optimiser that suits the networks that learn."""
    return overlay(defaults, _LADDERFLOW) if set(map(known_name, names)) == {"ladderflow"} else defaults


def for_device(defaults: dict[str, Any], config: PretrainConfig | DistillConfig) -> dict[str, Any]:
    """A command's defaults: a pair for each process `on_cores`; with a GPU or torchrun full batches and a loader."""
    if ranks.count() == 1 and pick_device(config.device).type == "cpu":
        return defaults | ({"batch_size": _local_ranks.usable()} if config.minutes else {})
    usual = RunConfig()
    return overlay(defaults, {"batch_size": usual.batch_size, "data": {"workers": usual.data.workers}})


def open_labelled(root: str) -> Dataset:
    """A dataset to measure on; InputError if it has no labels."""
    dataset = open_dataset(root)
    if not labelled_places(dataset):
        raise InputError(f"'{root}' has no ground truth to evaluate against; give a labelled dataset.")
    return dataset


def judges_of(arguments: argparse.Namespace) -> dict[str, Dataset]:
    """The sets of --judge."""
    return {root: open_labelled(root) for root in getattr(arguments, "judge", [])}


def say_time(
    folder: RunFolder, config: PretrainConfig | DistillConfig, work: Sequence[tuple[FlowNetwork, int]], passes: float
) -> None:
    """Say how long networks take for so many steps each; `passes`: what a step costs beside a supervised one."""
    if not folder.writes or config.minutes or sum(steps for _, steps in work) < FEW:
        return
    minutes = passes * sum(steps * seconds_of_step(network, config) for network, steps in work if steps) / 60
    about = f"{minutes / 60:.1f} hours" if minutes > 90 else f"{minutes:.0f} minutes" if minutes > 1.5 else "a minute"
    print(f"These steps take about {about} here; --minutes sets the time in their place.", flush=True)


def clock_of(
    config: PretrainConfig | DistillConfig,
    folder: RunFolder,
    began: float,
    validation: Validation,
    networks: Sequence[FlowNetwork],
) -> Clock | None:
    """The clock of a run by minutes; it leaves time to `conclude`, by how long these networks take to validate."""
    if not config.minutes:
        return None
    each = validation.seconds_of([*networks, create("dis")]) / (len(networks) + 1)
    return Clock(config.minutes - CONCLUDING * each / 60, folder, began)


def conclude(
    folder: RunFolder,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, FlowNetwork],
    validation: Validation,
    judges: Mapping[str, Dataset],
) -> None:
    """Print the table and the remarks, and write the report."""
    if folder.writes:
        print(f"\n{report(folder.path, lead, remarks, networks, validation, judges)}\n")
        print(*remarks, f"Wrote {folder.path / 'report.html'}.", sep="\n")
