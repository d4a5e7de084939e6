"""Training steps that overlap: each lane finds the gradient of a batch of its own, with a copy of the network.

A gradient is so a step or two old when it is applied, which is little beside the ten that momentum keeps. Steps cost
unequally, and none waits for another: their order is the clock's, and a run cannot be repeated bit for bit.
"""

import copy
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Executor, Future, wait
from contextlib import closing, contextmanager
from itertools import chain

import torch
from torch import Tensor

from mdflow.config import RunConfig
from mdflow.data.batches import Batch
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import LANES, opened
from mdflow.training.devices import pick_device, precision
from mdflow.training.optimiser import descend, put_back, statistics_of, total

Terms = dict[str, Tensor]
TwinStep = Callable[[FlowNetwork, Batch], Terms]  # the terms of the loss of any copy of the learner


class Overlap:
    """Steps under way. differentiate(network, batch) gives the terms of the loss, and leaves its gradient there."""

    def __init__(
        self,
        learner: FlowNetwork,
        differentiate: Callable[[FlowNetwork, Batch], Terms],
        batches: Iterator[Batch],
        pool: Executor,
    ) -> None:
        self.learner, self.differentiate, self.batches, self.pool = learner, differentiate, batches, pool
        self.reading = threading.Lock()
        self.idle = [copy.deepcopy(learner) for _ in range(LANES)]
        self.busy: dict[Future[tuple[Batch, Terms]], FlowNetwork] = {}

    @torch.no_grad()
    def take(self) -> tuple[Batch, Terms]:
        """The batch and terms of the step that ends first; the learner gets its gradient and its buffers."""
        while self.idle:
            twin = self.idle.pop()
            for own, current in zip(state_of(twin), state_of(self.learner), strict=True):
                own.copy_(current)
            self.busy[self.pool.submit(self.work, twin)] = twin
        wait(self.busy, return_when=FIRST_COMPLETED)
        ended = next(step for step in self.busy if step.done())
        twin = self.busy.pop(ended)
        self.idle.append(twin)
        for weight, own in zip(self.learner.parameters(), twin.parameters(), strict=True):
            weight.grad, own.grad = own.grad, None
        for buffer, own in zip(self.learner.buffers(), twin.buffers(), strict=True):
            buffer.copy_(own)
        return ended.result()

    def work(self, twin: FlowNetwork) -> tuple[Batch, Terms]:
        """One step but for the optimiser, in a lane."""
        with self.reading:
            batch = next(self.batches)
        return batch, self.differentiate(twin, batch)

    def close(self) -> None:
        """Let the steps that are under way end unused."""
        wait(self.busy)


def state_of(network: FlowNetwork) -> Iterator[Tensor]:
    """Its weights and buffers."""
    return chain(network.parameters(), network.buffers())


@contextmanager
def overlapping(
    learner: FlowNetwork, twin_step: TwinStep | None, batches: Iterator[Batch], config: RunConfig
) -> Iterator[Overlap | None]:
    """Steps in the lanes; None without such a step, or without lanes."""
    pool = opened.get()
    if pool is None or twin_step is None:
        yield None
        return

    def differentiate(twin: FlowNetwork, batch: Batch) -> Terms:
        with precision(config, pick_device(config.device)):
            terms = twin_step(twin, batch)
        total(terms).backward()
        return terms

    torch.manual_seed(config.seed)
    with closing(Overlap(learner, differentiate, batches, pool)) as overlap:
        yield overlap


def learn_overlapped(overlap: Overlap, optimiser: torch.optim.Optimizer, clip: float) -> tuple[Batch, Terms, bool]:
    """As the loop's `learn`, by the step that ends first; its batch too."""
    statistics = statistics_of(overlap.learner)
    batch, terms = overlap.take()
    moved = descend(overlap.learner, total(terms), optimiser, clip)
    if not moved:
        put_back(statistics)
    return batch, terms, moved
