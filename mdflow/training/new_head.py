"""A refinement head that starts from random weights, and what it learns from.

Its last layers are zero, so it begins as a classical variational method. The pseudo-labels come from such a method too.
The head gets ahead of them on augmented views, whose pasted objects have exact motion boundaries and occlusions.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

import numpy as np
import torch

from mdflow.config import DEFAULT_MODEL, AugmentConfig
from mdflow.data.augment.head_crops import Example, PooledExample, head_crops
from mdflow.data.augment.samples import hard_views
from mdflow.data.batches import cut, either_way
from mdflow.data.sample import Sample
from mdflow.labels.entries import directions_of
from mdflow.networks.head import HEAD, Head
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import set_size, size_of
from mdflow.system import ranks
from mdflow.training.head import example_of
from teachers import load

MEASURED_PAIRS, MEASURED_CROPS = 3, 4  # the inputs' mean and deviation come from so many pairs, and crops of each
CPU = torch.device("cpu")
VIEWS = 3  # augmented views of each labelled pair
VIEW, VIEWED = (256, 320), (384, 512)  # the size of a view, and of the largest part of a frame that it shows


def add_default_head(network: FlowNetwork) -> None:
    """Give a FastFlowNet without a head the default's, with which the presets' other stages were trained."""
    with torch.random.fork_rng(devices=[]):
        cast(ScaledFastFlowNet, network)._set_head(
            True, cast(Head, load("fastflownet", DEFAULT_MODEL).get_submodule(HEAD))
        )
    network.options["head"] = True


def add_new_head(network: FlowNetwork, pairs: Sequence[Sample], seed: int) -> None:
    """Give a FastFlowNet without a head one from random weights, whose inputs are normalised on these pairs."""
    with torch.random.fork_rng(devices=[]):
        torch.default_generator.manual_seed(seed)
        head = Head()
    normalise_inputs(head, network.eval(), pairs[:MEASURED_PAIRS], np.random.default_rng(seed))
    head.load_state_dict(ranks.from_first(head.state_dict()))
    cast(ScaledFastFlowNet, network)._set_head(True, head)
    set_size(network, {"head": True})


def has_new_head(network: FlowNetwork) -> bool:
    """Whether it is a FastFlowNet whose head has not learned yet."""
    return bool(size_of(network).get("head")) and cast(Head, network.get_submodule(HEAD)).is_new()


def normalise_inputs(head: Head, network: FlowNetwork, pairs: Sequence[Sample], rng: np.random.Generator) -> None:
    """Set the mean and deviation of each step's inputs to those behind the network's flow of unlabelled pairs."""
    examples = []
    for pair in pairs:
        zero = np.zeros((*pair.image1.shape[:2], 2), np.float32)
        examples.append(PooledExample(example_of(network, replace(pair, flow12=zero), zero[..., 0]), CPU))
    with torch.random.fork_rng(devices=[]):
        torch.default_generator.manual_seed(int(rng.integers(2**31)))
        batch = head_crops(examples * MEASURED_CROPS, rng)
    head.normalise_for(batch["image1"], batch["image2"], *batch["start"].chunk(2, 1))


def views_of(network: FlowNetwork, pair: Sample, augment: AugmentConfig, rng: np.random.Generator) -> list[Example]:
    """What an untrained head learns beside a pair with masked pseudo-labels: augmented views of it."""
    height, width = np.minimum(VIEWED, pair.image1.shape[:2]).tolist()
    parts = [directions_of(either_way(cut(pair, (height, width), False, rng), rng), CPU)[0] for _ in range(VIEWS)]
    views = hard_views(parts, augment.model_copy(update={"crop": VIEW, "colour": 0}), rng)
    images = (views[name].mul(255).round().byte() for name in ("image1", "image2"))
    maps = (one.permute(0, 2, 3, 1).contiguous().numpy() for one in (*images, views["flow12"], views["valid1"] > 0))
    samples = (Sample("", one, two, flow, valid[..., 0]) for one, two, flow, valid in zip(*maps, strict=True))
    return [example_of(network, sample, np.ones(VIEW, np.float32)) for sample in samples]
