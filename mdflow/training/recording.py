"""A training step as one CUDA graph. Launched one by one, its thousands of small kernels leave a GPU waiting."""

import logging
from bisect import bisect
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import contextmanager

import torch

from mdflow.data.batches import Batch
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.step import Outcome

WARM_UP = 2  # plain steps before a recording, in which libraries choose their kernels and the optimiser makes its state

log = logging.getLogger(__name__)


def can_record(device: torch.device, network: FlowNetwork) -> bool:
    """Whether a network's step is recorded: on CUDA, in one process, and if the network is static."""
    return device.type == "cuda" and torch.cuda.is_initialized() and ranks.count() == 1 and network._is_static


class CudaGraphs:
    """Graphs that never run at once, and so share their stream and their memory."""

    def __init__(self, device: torch.device) -> None:
        self.device, self.stream, self.memory = device, torch.cuda.Stream(device), torch.cuda.graph_pool_handle()

    @contextmanager
    def warming_up(self) -> Iterator[None]:
        """Within, work runs on the stream of the recordings, and in its usual order with the work around it."""
        usual = torch.cuda.current_stream(self.device)
        self.stream.wait_stream(usual)
        with torch.cuda.stream(self.stream):
            yield
        usual.wait_stream(self.stream)

    def record(self, work: Callable[[], Outcome]) -> tuple[Callable[[], None], Outcome]:
        """What does the work each time that it is called, and the tensors into which it writes. Nothing runs yet."""
        graph = torch.cuda.CUDAGraph()
        with torch.cuda.graph(graph, self.memory, self.stream, capture_error_mode="thread_local"):  # others label
            outcome = work()
        return graph.replay, outcome


class Recorded:
    """Takes steps as `learn` does. It records one for each shape of batch, and anew from each share of `changes_at` on.

    A recorded step keeps the progress that it was recorded with, so `changes_at` must have all shares of the run at
    which the loss changes.
    """

    def __init__(
        self, learn: Callable[[Batch, float], Outcome], changes_at: Sequence[float], device: torch.device
    ) -> None:
        self.learn, self.changes_at, self.graphs = learn, sorted(changes_at), CudaGraphs(device)
        self.recordings: dict[Hashable, tuple[Batch, Callable[[], None], Outcome]] = {}
        self.taken, self.has_failed = Counter[Hashable](), False

    def __call__(self, batch: Batch, progress: float) -> Outcome:
        """The step's terms, which the next step overwrites, and whether the weights moved."""
        kind = bisect(self.changes_at, progress), *((name, one.shape) for name, one in batch.items())
        self.taken[kind] += 1
        if self.taken[kind] == WARM_UP + 1 and not self.has_failed:
            inputs = {name: one.clone() for name, one in batch.items()}
            try:
                self.recordings[kind] = inputs, *self.graphs.record(lambda: self.learn(inputs, progress))
            except torch.OutOfMemoryError:
                raise
            except RuntimeError as error:
                self.has_failed = True
                log.warning("the step could not be recorded as a CUDA graph, so it is slower: %s", error)
        if kind not in self.recordings:
            with self.graphs.warming_up():
                return self.learn(batch, progress)
        inputs, replay, (terms, moved) = self.recordings[kind]
        for name, one in inputs.items():
            one.copy_(batch[name])
        replay()
        return terms, moved.clone()
