"""A network's weights as its training goes on, taken from the checkpoints that the run overwrites."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import torch
from torch import Tensor

from mdflow.training.runs.folder import read_checkpoint

EVERY = 1000  # steps
PAUSE = 25.0  # seconds; a run saves every 30


def take_snapshots(run: Path) -> None:
    """Keep the averaged weights of each stage's checkpoint, if they are the first beyond a multiple of EVERY steps."""
    for file in run.glob("checkpoints/last_*"):
        with suppress(FileNotFoundError):  # the run is replacing it
            stage, state = file.name.removeprefix("last_"), None if file.suffix else read_checkpoint(file)
            if state and state["step"] // EVERY > max(steps_of(run, stage), default=0) // EVERY:
                torch.save(state["average"], run / f"{stage}_{state['step']}.pt")


def steps_of(run: Path, stage: str) -> list[int]:
    """The steps at which a stage of a run has snapshots, in order."""
    return sorted(int(file.stem.removeprefix(f"{stage}_")) for file in run.glob(f"{stage}_*.pt"))


def weights_at(run: Path, stage: str, step: int) -> dict[str, Tensor]:
    """The state dict of a snapshot."""
    return dict(torch.load(run / f"{stage}_{step}.pt", "cpu"))


@contextmanager
def taking_snapshots(run: Path) -> Iterator[None]:
    """Within, a thread takes the snapshots of a run."""
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(PAUSE):
            take_snapshots(run)
        take_snapshots(run)

    (thread := threading.Thread(target=watch)).start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
