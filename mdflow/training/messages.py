"""What a training says on its way, and how it writes its results."""

import sys
from collections.abc import Mapping, Sequence

from tqdm import tqdm

from mdflow.config import NetworkConfig, RunConfig
from mdflow.data.sample import Dataset
from mdflow.data.tolerant import left_out_of
from mdflow.data.training_sets import what_is_read
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole
from mdflow.system.text import printable
from mdflow.training.clock import seconds_of_step
from mdflow.training.request import Request
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.kept import set_aside
from mdflow.training.start import (
    origin_of,
    warn_of_slow_start,
)

FEW = 20  # steps, which are over before an estimate of their time would help


def say(sentence: str) -> None:
    """Print it once, however many ranks there are, and above a progress bar."""
    if ranks.number() == 0:
        with tqdm.external_write_mode():
            print(sentence, flush=True)


def warn(sentence: str) -> None:
    """Print it once, among the errors."""
    if ranks.number() == 0:
        print(f"Warning: {sentence}", file=sys.stderr, flush=True)


def announce(folder: RunFolder, config: RunConfig, learners: Sequence[tuple[NetworkConfig, int]]) -> str:
    """Say what learns, from which start, for how long, from which data, into which folder; that sentence."""
    if minutes := getattr(config, "minutes", None):
        each = ", and ".join(f"{one.name}, {origin_of(one)}" for one, _ in learners) + f", for {minutes:g} minutes"
    else:
        each = " and ".join(f"{one.name}, {origin_of(one)}, for {steps} steps" for one, steps in learners)
    for one, _ in learners:
        warn_of_slow_start(one, config)
    sentence = f"Training {each}, on {', '.join(config.data.sources)}, into {config.out}."
    if folder.writes:
        print(sentence, flush=True)
    return sentence


def list_left_out(folder: RunFolder, dataset: Dataset) -> None:
    """Write what could not be read to left_out.txt in the run folder, if there is anything."""
    sentences = left_out_of(dataset)
    if sentences and folder.writes:
        path = folder.path / "left_out.txt"
        write_whole(path, "".join(f"{printable(sentence)}.\n" for sentence in sentences).encode())
        print(f"{len(sentences)} files or pairs could not be read and were left out; '{path}' lists them.")


def write_result(folder: RunFolder, name: str, network: FlowNetwork) -> None:
    """Write trained weights into the run folder, and say so once."""
    folder.settle()
    path = folder.save_network(name, network)
    if folder.writes:
        print(f"Wrote {path}.")


def write_results(folder: RunFolder, networks: Mapping[str, FlowNetwork], request: Request) -> None:
    """The same of each network. A run that was resumed for longer does not lose its earlier results."""
    for name, network in reversed(list(networks.items())):
        if request.resume:
            set_aside(folder, folder.path / f"{name}.safetensors", network)
        write_result(folder, name, network)


def say_data(dataset: Dataset) -> None:
    """Say what is read."""
    say("\n".join(what_is_read(dataset)))


def say_time(folder: RunFolder, work: Sequence[tuple[FlowNetwork, RunConfig, int]], passes: float) -> None:
    """Say how long networks take, each with its settings and steps; `passes`: a step's cost in supervised steps."""
    if not folder.writes or sum(steps for *_, steps in work) < FEW:
        return
    minutes = passes * sum(steps * seconds_of_step(network, config) for network, config, steps in work) / 60
    about = f"{minutes / 60:.1f} hours" if minutes > 90 else f"{minutes:.0f} minutes" if minutes > 1.5 else "a minute"
    what = "These steps, if no turn is left out," if len(work) > 1 else "These steps"
    print(f"{what} take about {about} here; --minutes sets the time in their place.", flush=True)
