"""A refinement head that starts from random weights, and what it learns from.

Its last layers are zero, so it begins as a classical variational method. The pseudo-labels come from such a method too.
The head gets ahead of them on augmented views, whose pasted objects have exact motion boundaries and occlusions.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

import numpy as np
import torch
from torch.utils.data import default_collate

from mdflow.config import DEFAULT_MODEL, AugmentConfig
from mdflow.data.augment.copy_paste import outlines_of
from mdflow.data.augment.hard_views import HardViews
from mdflow.data.augment.head_crops import Example, crop_of
from mdflow.data.sample import PairList, Sample
from mdflow.labels.samples import shrunk_part
from mdflow.networks.head import HEAD, Head
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import set_size, size_of
from mdflow.system import ranks
from mdflow.training.devices import to_device
from mdflow.training.head import example_of
from teachers import load

MEASURED_PAIRS, MEASURED_CROPS = 3, 4  # the inputs' mean and deviation come from so many pairs, and crops of each
VIEWS = 3  # augmented views of each labelled pair
VIEW, VIEWED = (256, 320), (384, 512)  # the size of a view, and of the largest part of a frame that it shows


class _Views(HardViews):
    """Augmented views with one set of outlines for all seeds: each pair has a seed, and a set takes a second."""

    @property
    def outlines(self) -> np.ndarray:
        """The masks of the pasted things."""
        return outlines_of(0)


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
    crops = []
    for pair in pairs:
        zero = np.zeros((*pair.image1.shape[:2], 2), np.float32)
        example = example_of(network, replace(pair, flow12=zero), zero[..., 0])
        crops += [crop_of(example, rng) for _ in range(MEASURED_CROPS)]
    batch = to_device(default_collate(crops), torch.device("cpu"))
    head.normalise_for(batch["image1"], batch["image2"], *batch["start"].chunk(2, 1))


def views_of(network: FlowNetwork, pair: Sample, augment: AugmentConfig, rng: np.random.Generator) -> list[Example]:
    """What an untrained head learns beside a pair with masked pseudo-labels: augmented views of it."""
    parts = PairList(shrunk_part(pair, VIEWED, 1, rng) for _ in range(VIEWS))
    flips = augment.flip_horizontal, augment.flip_vertical
    views = _Views(parts, VIEW, int(rng.integers(2**31)), colour=0, flips=flips)
    return [example_of(network, views.sample(number), np.ones(VIEW, np.float32)) for number in range(VIEWS)]
