"""One network's training. On a GPU each step is one CUDA graph, from rendering the batch to moving the weights."""

from collections import deque
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from mdflow.networks.checkpoint import load_network, save_network
from scripts.make_weights.gpu.native import CUDA, DEVICE, PRECISION
from scripts.make_weights.gpu.optimiser import FlatWeights
from scripts.make_weights.gpu.pool import Pool, Source
from scripts.make_weights.gpu.workers import choose

Size = tuple[int, int, int]  # a batch's pairs, height and width
WARM_UP_STEPS, QUEUED_STEPS = 150 if CUDA else 30, 5


class Recipe(NamedTuple):
    """How a network is trained."""

    make_loss: Callable
    frozen: tuple[str, ...]  # how the keys of the parameters begin that do not learn
    rate: float
    weight_decay: float
    sizes: dict[Size, int]  # with their share of the steps
    shares: tuple[float, float, float, float]  # as `Pool.render` takes them


class Learner:
    """Trains the network of a file on a CUDA stream of its own, so that two networks fill each other's gaps."""

    def __init__(self, recipe: Recipe, start: Path, pool: Pool, seed: int) -> None:
        self.recipe, self.network, self.pool = recipe, load_network(start), pool
        parameters = {key: one for key, one in self.network.named_parameters() if not key.startswith(recipe.frozen)}
        self.weights = FlatWeights(parameters, recipe.weight_decay)
        self.constants = {
            key: one.to(DEVICE, torch.float32 if "running" in key else PRECISION)
            for key, one in self.network.state_dict().items()
            if key not in parameters
        }
        self.seed, self.rng = torch.tensor([seed << 20], device=DEVICE), np.random.default_rng(seed)
        self.shares = torch.tensor(recipe.shares, device=DEVICE)
        self.sums = torch.zeros(2, len(Source), device=DEVICE)  # for each source, of the errors' logarithms and of 1
        self.steps = self.pairs = 0
        self.stream, self.queued = torch.cuda.Stream() if CUDA else None, deque[torch.cuda.Event]()
        self.memory = torch.cuda.graph_pool_handle() if CUDA else None  # its graphs never run at once, and share it
        loss = recipe.make_loss(lambda function: function)
        self.runs: dict[Size, Callable[[], None]] = {size: partial(self.step, loss, size) for size in recipe.sizes}

    def on_stream(self) -> AbstractContextManager:
        """A context whose work is queued behind this network's steps."""
        return torch.cuda.stream(self.stream)

    def tensors(self, flat: Tensor) -> dict[str, Tensor]:
        """What the network's functions take, from its present weights or from their average."""
        return self.weights.split(flat.to(PRECISION)) | self.constants

    def step(self, loss_of: Callable, size: Size) -> None:
        """Render a batch, and learn from it."""
        images, flows, sources = self.pool.render(self.seed.add_(1), self.shares, *size)
        flows[:, :2] *= flows[:, 2:]
        loss, errors = loss_of(self.tensors(self.weights.flat), images, flows)
        self.weights.descend(*torch.autograd.grad(loss, self.weights.flat))
        belongs = sources[:, None] == torch.arange(len(Source), device=DEVICE)
        self.sums += torch.stack([(belongs * (errors.nan_to_num(1e3) + 0.02).log()[:, None]).sum(0), belongs.sum(0)])

    def record(self, size: Size, compiled: bool) -> None:
        """Make a CUDA graph of the step of a size. Its trial steps move no weight, since the rate is still zero."""
        compiler = partial(torch.compile, dynamic=False, fullgraph=True, disable=not compiled)
        step = partial(self.step, self.recipe.make_loss(compiler), size)
        torch.cuda.synchronize()
        with self.on_stream():
            step()
            step()
        with torch.cuda.graph(graph := torch.cuda.CUDAGraph(), self.memory, self.stream):
            step()
        self.runs[size] = graph.replay

    def queue_step(self, rate_share: float) -> None:
        """Queue a step at this share of the learning rate, unless enough are waiting."""
        while self.queued and self.queued[0].query():
            self.queued.popleft()
        if len(self.queued) >= QUEUED_STEPS:
            return
        size = choose(self.recipe.sizes, self.rng)
        self.steps, self.pairs = self.steps + 1, self.pairs + size[0]
        with self.on_stream():
            self.weights.rate.fill_(self.recipe.rate * min(rate_share, self.steps / WARM_UP_STEPS))
            self.runs[size]()
        if self.stream:
            self.queued.append(self.stream.record_event())

    def report(self) -> str:
        """The pairs seen, and the geometric mean of each source's error since the last report."""
        with self.on_stream():
            logs, counts = self.sums.tolist()
            self.sums.zero_()
        errors = [f"{one.name.lower()} {np.exp(logs[one] / counts[one]):.3f}" for one in Source if counts[one]]
        return f"{self.steps} steps, {self.pairs} pairs; px on {', '.join(errors)}"

    def save(self, file: Path) -> None:
        """Write the network with the running average of its weights."""
        with self.on_stream():
            average = self.weights.split(self.weights.average.cpu())
        self.network.load_state_dict(self.network.state_dict() | average)
        save_network(file, self.network, half=True)
