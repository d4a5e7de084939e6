"""How long a run takes: minutes in place of steps, also over stops, or the time that its steps will need."""

import copy
import time
from collections import deque

import torch

from mdflow.config import RunConfig
from mdflow.kernels import core_library, native
from mdflow.networks.modes import for_training
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.devices import pick_device, precision
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.resuming import CLOCK, read_note, write_note

UNKNOWN = 10**12  # the steps of a stage before one has been timed: more than any checkpoint has
TIMED = 100  # the last steps, which say how long the next ones take
OVERHEAD = 0.2  # the largest share of the minutes that a slow start may take from training, and so may the end
ASSURED = 0.5  # the share of its planned time that a stage gets, however late those before it have ended


class Clock:
    """The time that a run has left. It is saved with each checkpoint, so only minutes whose steps were kept count.

    `began`: by time.monotonic(), if what came before is to count. `reserve`: seconds to leave after the last stage,
    and `judging` further ones for the true errors.
    Compiling does not count, nor does what a resumed run repeats before it trains again.
    """

    def __init__(
        self, minutes: float, folder: RunFolder, began: float | None = None, reserve: float = 0, judging: float = 0
    ) -> None:
        spent = 0 if began is None else min(time.monotonic() - began, OVERHEAD * 60 * minutes)
        compile_kernels()
        self.path = folder.path / CLOCK
        kept = ranks.from_first(read_note(self.path) if folder.writes else {})
        self.starts: dict[str, float] = kept.get("starts", {})
        self.ends: dict[str, float] = kept.get("ends", {})
        self.done: dict[str, int] = kept.get("done", {})
        self.added: float = kept.get("added", 0.0)  # seconds, by --resume with more minutes
        self.stopped_at: float | None = kept.get("seconds")
        self.zero = time.monotonic() - kept.get("seconds", spent)
        self.seconds = 60 * minutes - min(reserve, OVERHEAD * 60 * minutes) - judging
        folder._after_save = self._note

    def now(self) -> float:
        """The seconds that the run has taken so far."""
        return time.monotonic() - self.zero

    def allot(self, stage: str, share: float, reserve: float = 0) -> float:
        """Give a stage a share of what is left, unless it has its time; the seconds to go.

        Its steps end `reserve` seconds earlier, but have at least half of that share.
        """
        if stage not in self.ends:
            self._go_on()
            planned = self.seconds - sum(self.ends[one] - self.starts[one] for one in self.starts)
            self.starts[stage] = now = self.now()
            seconds = share * max(self.seconds - now, ASSURED * planned)
            self.ends[stage] = now + max(seconds - reserve, seconds / 2)
        elif self.added and stage == list(self.ends)[-1]:
            self.ends[stage] = max(self.ends[stage], self.stopped_at or 0) + share * self.added
            self.done.pop(stage, None)
            self.added = 0
        return self.ends[stage] - self.now()

    def plan(self, stage: str) -> tuple[int, Pace | None]:
        """The `steps` and `replan` of mdflow.training.loop.train for a stage that was allotted its time."""
        return (self.done[stage], None) if stage in self.done else (UNKNOWN, Pace(self, stage))

    def _go_on(self) -> None:
        if self.stopped_at is not None:
            self.zero, self.stopped_at = time.monotonic() - self.stopped_at, None

    def _note(self) -> None:
        stages = {"starts": self.starts, "ends": self.ends, "done": self.done}
        write_note(self.path, {"seconds": self.now(), "added": self.added, **stages})


class Pace:
    """Gives a stage's steps anew after each. `elapsed`: the share of its time that is over; `seconds`: of a step."""

    def __init__(self, clock: Clock, stage: str) -> None:
        self.clock, self.stage, self.seconds = clock, stage, 0.0
        self.times: deque[float] = deque(maxlen=TIMED)
        self.start = clock.starts.get(stage, 0) if clock.stopped_at else clock.now()
        self.elapsed = ranks.from_first(self.share_at(clock.stopped_at or self.start))

    def share_at(self, now: float) -> float:
        """How much of the stage is over at a time of the clock."""
        return min(max(now - self.start, 0) / max(self.clock.ends[self.stage] - self.start, 1e-9), 1)

    def __call__(self, finished: int) -> int:
        self.clock._go_on()  # not before, since the first step also starts the loader
        self.times.append(now := self.clock.now())
        left = max(self.clock.ends[self.stage] - now, 0)
        self.seconds = (now - self.times[0]) / max(len(self.times) - 1, 1)
        more = int(left / self.seconds) if self.seconds else UNKNOWN if left else 0
        steps, self.elapsed = ranks.from_first((finished + more, self.share_at(now)))
        if steps == finished:
            self.clock.done[self.stage] = steps
        return steps


def compile_kernels() -> None:
    """Compile what this machine lacks; the first rank goes ahead, so that the others find its libraries."""
    for is_due in (ranks.number() == 0, True):
        if is_due:
            native.native_library()
            core_library.library()
        ranks.any_of(False)  # they wait for each other


def seconds_of_step(network: FlowNetwork, config: RunConfig) -> float:
    """How long a copy of the network takes forward and backward with this rank's share of a batch."""
    network, device = for_training(copy.deepcopy(network)), pick_device(config.device)
    images = torch.full((len(ranks.share(config.batch_size)), 3, *config.augment.crop), 0.5, device=device)
    for _ in range(2):  # the first also finds its memory
        began = time.monotonic()
        with precision(config, device):
            loss = torch.stack([flow.float().mean() for flow in network(images, images)]).sum()
        loss.backward()
        loss.item()  # a GPU has ended
    return time.monotonic() - began
