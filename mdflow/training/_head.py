"""What FastFlowNet's head learns from: crops of labelled frames, each with the frozen network's flow as its start."""

from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from mdflow.data.batches import Batch, planes
from mdflow.data.sample import Sample
from mdflow.inference.predictor import image_tensor
from mdflow.networks._head import Head, trend_of
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import enlarge

CROP = 128, 192
EXPONENT = 0.8  # of the end-point error
FLOOR = 0.05  # added to a crop's error, so that a crop that is nearly exact does not decide a step
EARLIER = 0.3  # the weight of the flow before the last step
NOISY, NOISE = 0.3, 7.0  # the share of the crops that get noise, and its largest deviation in gray levels


class Example(NamedTuple):
    """Two frames (3,H,W) uint8, their labels (2,H,W) and each label's weight (1,H,W), and the network's flow.

    `start` (4,h,w) is that flow and its trend, on cells of H/h pixels.
    """

    image1: Tensor
    image2: Tensor
    flow12: Tensor
    weight: Tensor
    start: Tensor

    @property
    def cell(self) -> int:
        """The pixels a side of the start's cells."""
        return self.image1.shape[-1] // self.start.shape[-1]


@torch.no_grad()
def example_of(network: FlowNetwork, pair: Sample, weight: np.ndarray) -> Example:
    """A labelled pair with weights (H,W), cut to the network's stride, and with that network's flow."""
    assert pair.flow12 is not None  # it is labelled
    height, width = (side // network.stride * network.stride for side in weight.shape)
    labels, weight = np.where(pair.known1[..., None], pair.flow12, 0), (weight * pair.known1)[..., None]
    arrays = pair.image1, pair.image2, labels.astype(np.float32), weight.astype(np.float32)
    image1, image2, flow12, weights = (planes(one[:height, :width]) for one in arrays)
    flow = network(image_tensor(image1[None]), image_tensor(image2[None]))[-2].contiguous()
    return Example(image1, image2, flow12, weights, torch.cat([flow, trend_of(flow, width // flow.shape[-1])], 1)[0])


def crop_of(example: Example, rng: np.random.Generator) -> Batch:
    """A random part. The second frame's part follows the motion, or most pixels of a fast pair would leave it."""
    sides = np.array(example.image1.shape[1:])
    cell, size = example.cell, np.minimum(CROP, sides)
    room = sides - size
    first = rng.integers(-size // 4, room + size // 4).clip(0, room) // cell * cell  # or borders would be rare

    def part(maps: Tensor, corner: np.ndarray, size: np.ndarray) -> Tensor:
        return maps[:, corner[0] : corner[0] + size[0], corner[1] : corner[1] + size[1]]

    start = part(example.start, first // cell, size // cell)
    motion = cell * start[:2].flatten(1).median(1).values.nan_to_num(0, 0, 0).numpy()[::-1]
    second = (first + motion * rng.uniform(0.6, 1)).round().clip(0, room).astype(int)
    followed = torch.tensor((second - first)[::-1].tolist()).view(2, 1, 1)
    images = [part(example.image1, first, size), part(example.image2, second, size)]
    if rng.random() < NOISY:
        noise = rng.uniform(0, NOISE) * rng.standard_normal((2, *images[0].shape), np.float32)
        images = [
            (one + torch.from_numpy(own)).round().clamp(0, 255).byte() for one, own in zip(images, noise, strict=True)
        ]
    return {
        "image1": images[0],
        "image2": images[1],
        "flow12": part(example.flow12, first, size) - followed,
        "weight": part(example.weight, first, size),
        "start": start - followed.repeat(2, 1, 1) / cell,
    }


def head_loss(head: Head, batch: Batch) -> Tensor:
    """The error of the head's flow as a share of the network's error, in the mean over the crops."""
    image1, (start, trend) = batch["image1"], batch["start"].chunk(2, 1)
    width = image1.shape[-1]
    flows = head(image1, batch["image2"], start, trend, width // start.shape[-1])

    def error(flow: Tensor) -> Tensor:
        times = width // flow.shape[-1]
        squares = (enlarge(times * flow, times) - batch["flow12"]).square().sum(1, keepdim=True)
        return ((squares + 1e-3) ** (EXPONENT / 2) * batch["weight"]).mean((1, 2, 3)) + FLOOR

    return ((error(flows[-1]) + EARLIER * error([start, *flows][-2])) / error(start)).mean()
