"""On Apple's GPUs no map with its channels last reaches an operation that fails on it; a CPU takes their place here."""

from collections.abc import Iterator
from typing import Any

import numpy as np
import pytest
import torch
from torch.utils._python_dispatch import TorchDispatchMode

import mdflow
from mdflow.config import UnsupervisedConfig
from mdflow.kernels.native import without_kernels
from mdflow.networks import NETWORKS, create
from mdflow.ops.correlation import backend
from mdflow.training.unsupervised import Crops, unsupervised_loss

FAULTY = "convolution", "batch_norm", "pool2d", "grid_sampler"
OPTIONS = {name: {"iterations": 1} for name in ("raft", "raft_small", "gma", "deqflow")}


class Layouts(TorchDispatchMode):
    """`last`: the faulty operations that got a map with its channels last, and its shape; `count`: all their calls."""

    def __init__(self) -> None:
        super().__init__()
        self.last: set[tuple[str, torch.Size]] = set()
        self.count = 0

    def __torch_dispatch__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        if any(name in function.__name__ for name in FAULTY):
            self.count += 1
            maps = args[: 1 + ("backward" in function.__name__)]
            wide = [one for one in maps if one.dim() == 4 and one.shape[1] > 1 and not one.is_contiguous()]
            self.last |= {(function.__name__, one.shape) for one in wide if one.stride(1) == 1}
        return function(*args, **kwargs or {})


@pytest.fixture
def layouts(monkeypatch: pytest.MonkeyPatch) -> Iterator[Layouts]:
    monkeypatch.setattr("mdflow.ops.geometry.CHANNELS_FIRST", ("cpu",))
    with without_kernels(), backend("plain"), Layouts() as seen:
        yield seen


@pytest.mark.parametrize("name", [name for name in NETWORKS if not name.startswith(("zero", "dis", "deqflow_"))])
def test_a_training_step_keeps_the_channels_first(name: str, layouts: Layouts) -> None:
    network, images = create(name, **OPTIONS.get(name, {})).train(), torch.rand(2, 1, 3, 64, 128)
    terms, _ = unsupervised_loss(Crops.whole(*images), *network.both_directions(*images), UnsupervisedConfig())
    torch.stack(list(terms.values())).sum().backward()
    assert layouts.count and not layouts.last


def test_a_prediction_keeps_the_channels_first(layouts: Layouts) -> None:
    network = create("fastflownet", head=True, fine_iterations=1, binning=2)
    frames = np.random.default_rng(0).integers(0, 255, (2, 100, 120, 3), np.uint8)
    mdflow.Predictor(network, "own").both(*frames)
    assert layouts.count and not layouts.last
