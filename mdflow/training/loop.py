"""The training loop of all commands."""

import math
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from typing import Any

import torch
from torch import Tensor
from tqdm.contrib.logging import logging_redirect_tqdm

from mdflow.config import RunConfig
from mdflow.data.batches import Batch
from mdflow.data.pool import seeded
from mdflow.errors import InputError
from mdflow.evaluation.examine import Examination
from mdflow.networks.modes import start_training
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.stopping import Stopped, stop_signal
from mdflow.training.bar import Bar, progress_bar
from mdflow.training.clock import UNKNOWN, Pace
from mdflow.training.devices import advice_on_memory, same_bits, training_modes
from mdflow.training.optimiser import make_optimiser, prepare_step, set_recorded
from mdflow.training.recording import Recorded, can_record
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.history import loss_in
from mdflow.training.runs.watch import Watch
from mdflow.training.step import Average, Learning, Step
from mdflow.training.unsupervised import PHOTOMETRIC

LOG_EVERY = 20  # steps; only then does the host wait for a GPU
_FIRST_RATE = 0.1  # the share of the rate at which a warm-up by the clock begins
_SAVE_EVERY = 30.0  # seconds, unless saving would then take more than ...
_SAVING = 0.05  # ... this share of the time

Stream = Callable[[int], Generator[Batch]]  # the batches on the run's device, from a step on
Examine = Callable[[FlowNetwork], Examination]


@training_modes()
def train(
    learner: FlowNetwork,
    step: Step,
    stream: Stream,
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
    changes_at: Sequence[float] = (),  # the shares of the run at which `step` computes another loss
    may_record: bool = True,  # whether all that `step` runs beside the learner can be recorded
) -> None:
    """Train `learner` for `steps` steps; it leaves with the averaged weights (EMA).

    A checkpoint of the same stage in the folder is resumed: with the same config it ends with the same weights as a run
    that was never stopped. Where `can_record` allows it, the whole step is a CUDA graph.
    A step whose loss or gradient is not finite moves no weight; many in a row raise InputError. SIGTERM, SIGHUP or
    Ctrl+C saves after the step at hand and raises mdflow.system.stopping.Stopped.
    replan(finished) gives the number of steps anew after each; the learning rate follows them, or a clock's time.
    An `optimiser` takes the place of the config's kind; the rate is still the config's.
    """
    optimiser = optimiser or make_optimiser(learner, config.optimiser)
    learning = Learning(learner, step, optimiser, config)
    state = Progress(learner, learning.average, optimiser, folder, stage)
    watch = Watch(folder, stage, steps, learning.average.network)
    start = state.resume()
    start_training(learner)
    set_recorded(optimiser, is_recorded := may_record and can_record(learning.device, learner))
    learn = Recorded(learning, changes_at, learning.device) if is_recorded else learning
    bar = progress_bar(stage, start, None if replan else steps, shown=folder.writes)
    with (
        stop_signal() as asked_to_stop,
        advice_on_memory(config),
        same_bits(config.deterministic),
        bar,
        logging_redirect_tqdm(),
        closing(stream(start)) as batches,
    ):
        finished = start
        while finished < steps:
            number, progress, done = finished, finished / steps, (finished + 1) / steps
            if isinstance(replan, Pace):
                progress, done = replan.elapsed, max(replan.elapsed, _FIRST_RATE * config.optimiser.warm_up)
                bar.pace = replan.seconds
            most = (number + 1) / warm_up_steps if config.optimiser.warm_up else 1
            batch = next(batches)  # before the seed: a loader that starts draws a number
            seeded(learning.device, config.seed, number)  # a user's network may draw, as dropout does
            rate = prepare_step(optimiser, config.optimiser, done, most)
            learning.number.fill_(number)
            terms, moved = learn(batch, progress)
            watch.step(number, moved, batch)
            bar.update()

            finished = number + 1
            if replan:
                steps = watch.steps = replan(finished)
                bar.total = None if steps == finished + UNKNOWN else steps
            if number % LOG_EVERY == 0 or finished == steps:
                watch.look()
                report(bar, folder, stage, number, terms, rate, config.batch_size)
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
    learner.load_state_dict(learning.average.network.state_dict())
    learner.zero_grad()  # the gradients would keep a graph's memory
    learner.eval()


def is_due(every: int, finished: int, steps: int) -> bool:
    """Whether what happens every so many steps happens now; it always does at the end."""
    return finished % every == 0 or finished == steps


def report(
    bar: Bar, folder: RunFolder, stage: str, number: int, terms: dict[str, Tensor], rate: float, size: int
) -> None:
    """The terms of a step and its rate to the log; their sum and the pairs a second to the progress bar."""
    values = ranks.mean(torch.stack([value.float().reshape(()) for value in terms.values()])).tolist()
    figures = dict(zip(terms, values, strict=True))
    bar.set_postfix_str(f"loss={loss_in(figures):.3f}, {size * bar.steps_a_second():.1f} pairs/s", refresh=False)
    folder.log(stage, number, figures | {"learning_rate": rate})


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
            # Groups that an edited plan has added, as the head's for noisy video, come last and start anew.
            groups = state["optimiser"]["param_groups"]
            groups = groups + self.optimiser.state_dict()["param_groups"][len(groups) :]
            self.optimiser.load_state_dict(state["optimiser"] | {"param_groups": groups})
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
