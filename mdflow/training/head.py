"""How FastFlowNet's head learns: from labels, starting at flows that the network gave before it learned.

The network's flow of a whole pair is computed once. The head is local, so it can then learn on small crops.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import cast

import cv2
import numpy as np
import torch
from torch import Tensor

from mdflow.data.augment.head_crops import Example
from mdflow.data.augment.small_objects import with_small_objects
from mdflow.data.batches import Batch, planes
from mdflow.data.sample import Sample, added_in
from mdflow.inference.predictor import image_tensor
from mdflow.networks.head import HEAD, Head, trend_of
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import size_of
from mdflow.ops.geometry import enlarge
from mdflow.ops.losses import power
from mdflow.ops.motion_weights import motion_weights

EXPONENT = 0.8  # of the end-point error
FLOOR = 0.05  # added to a crop's error, so that a crop that is nearly exact does not decide a step
EARLIER = 0.3  # the weight of the flow before the last step
PIXELS_PER_OBJECT = 8000  # of a fixed camera's pair, for each small object that is pasted


@torch.no_grad()
def example_of(network: FlowNetwork, pair: Sample, weight: np.ndarray) -> Example:
    """A labelled pair with weights (H,W), padded to the network's stride, with the network's flow before its head."""
    assert pair.flow12 is not None  # it is labelled
    margins = *((0, -side % network.stride) for side in weight.shape), (0, 0)
    labels = np.where(pair.known1[..., None], pair.flow12, 0), (weight * pair.known1)[..., None]
    flow12, weights = (np.pad(one.astype(np.float32), margins) for one in labels)
    images = [np.pad(one, margins, "edge") for one in (pair.image1, pair.image2)]
    device = next(network.parameters()).device
    flow, cell = cast(ScaledFastFlowNet, network).flow_before_head(*(image_tensor(one).to(device) for one in images))
    start = torch.cat([flow, trend_of(flow, cell)], 1)
    return Example(start[0].permute(1, 2, 0).contiguous().cpu().numpy(), flow12, weights, *images)


def camera_example(network: FlowNetwork, pair: Sample, fixed: bool, rng: np.random.Generator) -> Example:
    """What the head of a network learns from a pair of the user's video.

    What moves against its surroundings counts more. A `fixed` camera's pair also gets small objects with exact flow,
    since pseudo-labels blur the real ones.
    """
    assert pair.flow12 is not None  # it is labelled
    flow = np.where(pair.known1[..., None], pair.flow12, np.float32(0))
    added, labels = added_in(pair), pair.flow12
    pair = Sample(pair.name, pair.image1, pair.image2, flow, pair.known1)
    if fixed:
        pair, _ = with_small_objects(pair, pair.known1.size // PIXELS_PER_OBJECT, rng)
    example = example_of(network, pair, motion_weights(np.asarray(pair.flow12)))
    return as_if_learned(example, labels, added) if added.any() else example


def as_if_learned(example: Example, labels: np.ndarray, added: np.ndarray) -> Example:
    """The example with blurred labels (H,W,2) as its start where the video has `added` them.

    The network has yet to learn those. The head must keep them once it has, although the frames speak against them.
    """
    (height, width), cell = example.start.shape[:2], example.cell
    margins = (0, cell * height - added.shape[0]), (0, cell * width - added.shape[1]), (0, 0)
    whole = np.pad(np.dstack([labels / cell, added]).astype(np.float32), margins, "edge")
    blurred = cv2.GaussianBlur(cv2.resize(whole, (width, height), interpolation=cv2.INTER_AREA), (0, 0), 1)
    share = (2 * blurred[..., 2:]).clip(max=1)
    flow = planes(share * blurred[..., :2] + (1 - share) * example.start[..., :2])[None]
    return example._replace(start=torch.cat([flow, trend_of(flow, cell)], 1)[0].permute(1, 2, 0).contiguous().numpy())


def head_loss(head: torch.nn.Module, batch: Batch) -> Tensor:
    """The error of the head's flow as a share of the network's error, in the mean over a batch of `head_crops`."""
    image1, (start, trend) = batch["image1"], batch["start"].chunk(2, 1)
    width = image1.shape[-1]
    flows = [start, start, *head(image1, batch["image2"], start, trend, width // start.shape[-1])]

    def error(flow: Tensor) -> Tensor:
        times = width // flow.shape[-1]
        squares = (enlarge(times * flow, times) - batch["flow12"]).square().sum(1, keepdim=True)
        return (power(squares + 1e-3, EXPONENT / 2) * batch["weight"]).mean((1, 2, 3)) + FLOOR

    return ((error(flows[-1]) + EARLIER * error(flows[-2])) / error(start)).mean()


def set_holding(network: FlowNetwork, factor: float) -> None:
    """Give the network's head, if it has one, a turn's `held_still`."""
    if factor < 1 and size_of(network).get("head"):
        cast(Head, network.get_submodule(HEAD)).hold_less(factor)


@contextmanager
def learning_head(network: FlowNetwork) -> Iterator[None]:
    """Within, the variational steps of the network's head are not frozen."""
    head = network.get_submodule(f"{HEAD}.steps").requires_grad_()
    try:
        yield
    finally:
        head.requires_grad_(False)
