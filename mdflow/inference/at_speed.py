"""A preset in the form of a network, for the code that validates and times networks."""

import numpy as np
import torch
from torch import Tensor

from mdflow.inference.predictor import Predictor, rgb_batch
from mdflow.networks.network import Features, FlowNetwork


class AtSpeed(FlowNetwork):
    """The flow that `mdflow predict --speed` gives, at any size and without gradient."""

    stride = 1

    def __init__(self, speed: str) -> None:
        super().__init__()
        self.name = self.speed = speed

    def predictor(self) -> Predictor:
        """The preset itself."""
        return Predictor(speed=self.speed)

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """The images."""
        return [image1], [image2]

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """One flow at full resolution. By way of arrays, which are shrunk as a video's frames are."""
        predict = self.predictor()
        pairs = zip(rgb_batch(features1[0]), rgb_batch(features2[0]), strict=True)
        flows = np.stack([np.asarray(predict(*pair)) for pair in pairs])
        return [torch.from_numpy(flows).permute(0, 3, 1, 2).to(features1[0])]
