"""A network's weights as its training goes on, taken from the checkpoints that the run overwrites."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import torch
from torch import Tensor

from mdflow.training.runs.folder import read_checkpoint

EVERY = 300  # steps
PAUSE = 25.0  # seconds; a run saves every 30


def take_snapshot(run: Path) -> None:
    """Keep the averaged weights of a run's checkpoint, if they are the first beyond a multiple of EVERY steps."""
    for file in run.glob("checkpoints/last_*"):
        with suppress(FileNotFoundError):  # the run is replacing it
            state = None if file.suffix else read_checkpoint(file)
            if state and state["step"] // EVERY > max(steps_of(run), default=0) // EVERY:
                torch.save(state["average"], run / f"step_{state['step']}.pt")


def steps_of(run: Path) -> list[int]:
    """The steps at which a run has snapshots, in order."""
    return sorted(int(file.stem.removeprefix("step_")) for file in run.glob("step_*.pt"))


def weights_at(run: Path, step: int) -> dict[str, Tensor]:
    """The state dict of a snapshot."""
    return dict(torch.load(run / f"step_{step}.pt", "cpu"))


@contextmanager
def taking_snapshots(run: Path) -> Iterator[None]:
    """Within, a thread takes the snapshots of a run that has one stage."""
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(PAUSE):
            take_snapshot(run)
        take_snapshot(run)

    (thread := threading.Thread(target=watch)).start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
