"""How long a run takes: minutes in place of steps, also over stops, or the time that its steps will need."""

import copy
import json
import time
from collections import deque
from collections.abc import Callable

import torch

from mdflow.config import RunConfig
from mdflow.errors import InputError
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole
from mdflow.training.deadline import _steps_until
from mdflow.training.devices import pick_device, precision
from mdflow.training.runs.folder import RunFolder

UNKNOWN = 10**6  # the steps of a stage before one has been timed
TIMED = 100  # the last steps, which say how long the next ones take
NOTED_EVERY = 10.0  # seconds


class Clock:
    """The time that a run has left; checkpoints/clock.json keeps it, when each stage ends, and the steps of those done.

    `began`: by time.monotonic(), if what came before the first stage is to count.
    """

    def __init__(self, minutes: float, folder: RunFolder, began: float | None = None) -> None:
        self.folder, self.path = folder, folder.path / "checkpoints" / "clock.json"
        try:
            kept = json.loads(self.path.read_bytes()) if folder.writes and self.path.exists() else {}
        except ValueError as error:
            raise InputError(f"'{self.path}' is damaged; remove it to give the run its minutes anew.") from error
        kept = ranks.from_first(kept)
        self.ends: dict[str, float] = kept.get("ends", {})
        self.done: dict[str, int] = kept.get("done", {})
        self.zero = (time.monotonic() if began is None else began) - kept.get("seconds", 0.0)
        self.seconds, self.noted = 60 * minutes, 0.0

    def now(self) -> float:
        """The seconds that the run has taken so far."""
        return time.monotonic() - self.zero

    def allot(self, stage: str, share: float) -> float:
        """Give a stage a share of what is left, unless it has its time; the seconds to go."""
        now = self.now()
        return self.ends.setdefault(stage, now + share * (self.seconds - now)) - now

    def plan(self, stage: str) -> tuple[int, Callable[[int], int] | None]:
        """The `steps` and `replan` of mdflow.training.loop.train for a stage that was allotted its time."""
        if stage in self.done:
            return self.done[stage], None
        times: deque[float] = deque([self.now()], maxlen=TIMED)

        def replan(finished: int) -> int:
            times.append(now := self.now())
            steps = ranks.from_first(finished + _steps_until(self.ends[stage], times))
            if steps == finished:
                self.done[stage] = steps
            if steps == finished or now > self.noted + NOTED_EVERY:
                self._note()
            return steps

        return UNKNOWN, replan

    def _note(self) -> None:
        self.noted = self.now()
        if self.folder.writes:
            write_whole(self.path, json.dumps({"seconds": self.noted, "ends": self.ends, "done": self.done}).encode())


def seconds_of_step(network: FlowNetwork, config: RunConfig) -> float:
    """How long a copy of the network takes forward and backward with this rank's share of a batch."""
    network, device = copy.deepcopy(network).train(), pick_device(config.device)
    images = torch.full((len(ranks.share(config.batch_size)), 3, *config.augment.crop), 0.5, device=device)
    for _ in range(2):  # the first also finds its memory
        began = time.monotonic()
        with precision(config, device):
            loss = torch.stack([flow.float().mean() for flow in network(images, images)]).sum()
        loss.backward()
        loss.item()  # a GPU has ended
    return time.monotonic() - began
