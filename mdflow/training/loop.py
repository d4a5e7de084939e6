"""The training loop of all commands."""

import copy
import math
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import torch
from torch import Tensor
from tqdm import tqdm
from tqdm.contrib.logging import logging_redirect_tqdm

from mdflow.config import RunConfig
from mdflow.data.batches import Batch
from mdflow.errors import InputError
from mdflow.evaluation.examine import Examination
from mdflow.networks.modes import start_training
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import OneDecoder, copies
from mdflow.system import ranks
from mdflow.system.stopping import Stopped, stop_signal
from mdflow.training.bar import progress_bar
from mdflow.training.clock import UNKNOWN, Pace
from mdflow.training.devices import advice_on_memory, pick_device, precision, same_bits, to_device, training_modes
from mdflow.training.optimiser import (
    make_optimiser,
    put_back,
    set_rate,
    statistics_of,
    total,
    update,
)
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.history import loss_in
from mdflow.training.runs.watch import Watch
from mdflow.training.unsupervised import PHOTOMETRIC

LOG_EVERY = 20
_FIRST_RATE = 0.1  # the share of the rate at which a warm-up by the clock begins
_SAVE_EVERY = 30.0  # seconds, unless saving would then take more than ...
_SAVING = 0.05  # ... this share of the time

# One training step: the batch (images float32 in [0,1]) and the share of the steps done -> the loss terms by name,
# and perhaps figures of NO_LOSS.
Step = Callable[[Batch, float], dict[str, Tensor]]
Examine = Callable[[FlowNetwork], Examination]


@training_modes()
def train(
    learner: FlowNetwork,
    step: Step,
    stream: Callable[[int], Iterator[Batch]],
    examine: Examine,
    config: RunConfig,
    steps: int,
    folder: RunFolder,
    stage: str,
    replan: Callable[[int], int] | None = None,
    optimiser: torch.optim.Optimizer | None = None,
    *,
    warns: bool = True,  # of collapsed flow, which is no news of an untrained network with a few steps
    warm_up_steps: int = 1,  # the fewest in which the rate rises, unless the config has no warm-up
) -> None:
    """Train `learner` for `steps` steps; it leaves with the averaged weights (EMA).

    stream(start) gives the batches from a step on. A checkpoint of the same stage in the folder is resumed:
    with the same config it ends with the same weights as a run that was never stopped.
    A step whose loss or gradient is not finite changes nothing; many in a row raise InputError. SIGTERM, SIGHUP or
    Ctrl+C saves after the step at hand and raises mdflow.system.stopping.Stopped.
    replan(finished) gives the number of steps anew after each; the learning rate follows them, or a clock's time.
    An `optimiser` takes the place of the config's kind; the rate is still the config's.
    """
    device = pick_device(config.device)
    optimiser = optimiser or make_optimiser(learner, config.optimiser)
    average = Average(learner, config.optimiser.ema)
    state = Progress(learner, average, optimiser, folder, stage)
    watch = Watch(folder, stage, steps)
    start = state.resume()
    start_training(learner)
    batches = (to_device(batch, device) for batch in stream(start))
    bar = progress_bar(stage, start, None if replan else steps, shown=folder.writes)
    with (
        stop_signal() as asked_to_stop,
        advice_on_memory(config),
        same_bits(config.deterministic),
        bar,
        logging_redirect_tqdm(),
    ):
        finished = start
        while finished < steps:
            number, progress, done = finished, finished / steps, (finished + 1) / steps
            if isinstance(replan, Pace):
                progress, done = replan.elapsed, max(replan.elapsed, _FIRST_RATE * config.optimiser.warm_up)
                bar.pace = replan.seconds
            most = (number + 1) / warm_up_steps if config.optimiser.warm_up else 1
            set_rate(optimiser, config.optimiser, done, most)
            batch = next(batches)  # before the seed: a loader that starts draws a number
            torch.manual_seed(config.seed * 1_000_003 + number)
            terms, learned = learn(learner, partial(step, batch, progress), optimiser, config, device)
            if learned:
                average.update(learner, number)
            watch.step(number, learned, batch, average.network)
            bar.update()

            finished = number + 1
            if replan:
                steps = watch.steps = replan(finished)
                bar.total = None if steps == finished + UNKNOWN else steps
            if number % LOG_EVERY == 0 or finished == steps:
                rate = torch.tensor(float(optimiser.param_groups[0]["lr"]), dtype=torch.float64)
                report(bar, folder, stage, number, terms | {"learning_rate": rate})
            if is_due(config.score_every, finished, steps):
                figures = state.judge(examine, finished, picture=is_due(config.panel_every, finished, steps))
                if warns:
                    watch.examined(finished, figures, photometric=not PHOTOMETRIC.keys().isdisjoint(terms))
            urgent = ranks.any_of(asked_to_stop() or (folder.writes and time.monotonic() > state._due))
            if urgent or is_due(config.checkpoint_every, finished, steps):
                state.save(finished)
            if urgent and ranks.any_of(asked_to_stop()):
                of = f" of {bar.total}" if bar.total else ""
                raise Stopped(f"Stopped after step {finished}{of} of {stage}, and saved in '{folder.path}'.")
    learner.load_state_dict(average.network.state_dict())
    learner.eval()


def is_due(every: int, finished: int, steps: int) -> bool:
    """Whether what happens every so many steps happens now; it always does at the end."""
    return finished % every == 0 or finished == steps


def learn(
    learner: FlowNetwork,
    step: Callable[[], dict[str, Tensor]],
    optimiser: torch.optim.Optimizer,
    config: RunConfig,
    device: torch.device,
) -> tuple[dict[str, Tensor], bool]:
    """Forward, backward and one step of the optimiser: the terms of the loss, and whether the weights moved.

    They do not if anything is not finite; then batch normalisation's statistics stay too.
    """
    statistics = statistics_of(learner)
    with precision(config, device):
        terms = step()
    moved = update(learner, total(terms), optimiser, config.optimiser.clip)
    if not moved:
        put_back(statistics)
    return terms, moved


def report(bar: tqdm, folder: RunFolder, stage: str, number: int, terms: dict[str, Tensor]) -> None:
    """The terms of a step and its rate to the log, the terms' sum to the progress bar."""
    figures = {name: float(ranks.mean(value.detach())) for name, value in terms.items()}
    bar.set_postfix(loss=f"{loss_in(figures):.3f}", refresh=False)
    folder.log(stage, number, figures)


class Average:
    """The exponential moving average of a network's weights, as a network in evaluation mode.

    It forgets the untrained start: the decay grows as (1 + n)/(10 + n) up to `decay`.
    """

    def __init__(self, learner: FlowNetwork, decay: float) -> None:
        self.network, self.decay = copy.deepcopy(learner).eval().requires_grad_(False), decay
        self._kept: tuple[list[int], list[tuple[Tensor, Tensor]]] | None = None

    @torch.no_grad()
    def update(self, learner: FlowNetwork, number: int) -> None:
        """Move towards the learner after step `number`."""
        share = 1 - min(self.decay, (1 + number) / (10 + number))
        for value, new in self._paired(learner):
            if not value.is_floating_point():
                value.copy_(new)
            elif new.requires_grad:
                value.lerp_(new, share)
            else:  # it may be infinite, as an attention mask is
                mean = value.lerp(new, share)
                value.copy_(mean.where(mean.isfinite(), new))

    def _paired(self, learner: FlowNetwork) -> list[tuple[Tensor, Tensor]]:
        """Each tensor of the average with the learner's. State dicts are slow, so they are read only for new ones."""
        parts = *learner.modules(), *self.network.modules()
        own = [id(one) for part in parts for one in (*part._parameters.values(), *part._buffers.values())]
        if self._kept and self._kept[0] == own:
            return self._kept[1]
        current = learner.state_dict(keep_vars=True)
        once = {value: name for name, value in self.network.state_dict(keep_vars=True).items()}  # of tied weights
        derived = dict(copies(self.network)) if type(self.network) is OneDecoder else {}
        pairs = [(value, current[name]) for value, name in once.items() if value not in derived]
        self._kept = (own, pairs) if set(own).issuperset(map(id, current.values())) else None
        return pairs


class Progress:
    """What a stopped run needs to go on: weights, their average, the optimiser, the best score."""

    def __init__(
        self,
        learner: FlowNetwork,
        average: Average,
        optimiser: torch.optim.Optimizer,
        folder: RunFolder,
        stage: str,
    ) -> None:
        self.learner, self.average, self.optimiser = learner, average, optimiser
        self.folder, self.stage, self.best = folder, stage, math.inf
        self._due = time.monotonic() + _SAVE_EVERY

    def resume(self) -> int:
        """Load the stage's last checkpoint, if there is one; the number of steps it had done."""
        state = self.folder.restore(f"last_{self.stage}")
        step = 0 if state is None else self.load(state)
        self.folder.forget(self.stage, step)
        return step

    def load(self, state: dict[str, Any]) -> int:
        """Take over a checkpoint; its step. Raises InputError if it is none of this network."""
        try:
            self.learner.load_state_dict(state["learner"])
            self.average.network.load_state_dict(state["average"])
            self.optimiser.load_state_dict(state["optimiser"])
            self.best, step = state["best"], state["step"]
        except (KeyError, ValueError, RuntimeError, TypeError, AttributeError) as error:
            raise InputError(
                f"The checkpoint of {self.stage} in '{self.folder.path}' does not fit this network: "
                f"{' '.join(str(error).split())[:200]}; use --overwrite to start over."
            ) from error
        return step

    def save(self, step: int) -> None:
        """Write the stage's last checkpoint."""
        began = time.monotonic()
        self.folder.save(
            {
                "step": step,
                "learner": self.learner.state_dict(),
                "average": self.average.network.state_dict(),
                "optimiser": self.optimiser.state_dict(),
                "best": self.best,
            },
            f"last_{self.stage}",
        )
        self._due = began + max(_SAVE_EVERY, (time.monotonic() - began) / _SAVING)

    def judge(self, examine: Examine, step: int, picture: bool) -> dict[str, float]:
        """Examine the averaged network, and keep it if it is the best so far; its figures."""
        with torch.no_grad():
            result = examine(self.average.network)
            errors = self.folder.judges.measure_curves(self.average.network)
        self.folder.log(f"{self.stage}/held-out", step, result.figures | errors)
        if picture:
            self.folder.picture(self.stage, step, result.panel)
        if result.score < self.best:
            self.best = result.score
            self.folder.save_network(f"checkpoints/best_{self.stage}", self.average.network)
        return result.figures
