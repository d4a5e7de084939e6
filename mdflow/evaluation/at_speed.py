"""A network as a speed uses it, for all that judges networks: what a review mends anyway is no gain."""

from collections.abc import Callable
from dataclasses import dataclass, replace

import numpy as np
import torch
from torch import Tensor

from mdflow.data.sample import Dataset, spread
from mdflow.evaluation.examine import Examination, errors_of, image_planes
from mdflow.inference.predictor import Predictor, rgb_batch
from mdflow.networks.network import Features, FlowNetwork

FROM_LABELS = "from_labels"  # the figure's name


class AtSpeed(FlowNetwork):
    """The flow that `mdflow predict --speed` gives with this network, of frames of any size; without gradient."""

    stride = 1

    def __init__(self, network: FlowNetwork, speed: str) -> None:
        super().__init__()
        self.network, self.speed, self.name = network, speed, network.name

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """The images."""
        return [image1], [image2]

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """One flow at full resolution. By way of arrays, which are shrunk as the frames of a film are."""
        predict = Predictor(self.network, speed=self.speed)
        pairs = zip(rgb_batch(features1[0]), rgb_batch(features2[0]), strict=True)
        return [torch.cat([image_planes(np.asarray(predict(*pair))) for pair in pairs]).to(features1[0])]


@dataclass(frozen=True)
class FromLabels:
    """An examination that says too how far a network is from the labels of up to `pairs` pairs, in pixels."""

    examine: Callable[[FlowNetwork], Examination]
    labelled: Dataset
    pairs: int

    def __call__(self, network: FlowNetwork) -> Examination:
        """The examination, with one more figure: 0 if no label is confirmed."""
        distances = errors_of(network, spread(self.labelled, self.pairs))
        errors = [(distance * pair.known1).sum() / max(pair.known1.sum(), 1) for pair, distance in distances]
        found = self.examine(network)
        return replace(found, figures=found.figures | {FROM_LABELS: float(np.mean(errors))})
