"""How likely a flow is right: calibrated, so that of the pixels with 0.9 nine in ten are right within a pixel.

A logistic regression on what tells a wrong vector without labels: how far the backward flow misses the start, and how
unlike the pixels are that the flow joins. It was fitted on synthetic scenes without drives, to the refiner in
inference/weights/0.1 (`python -m benchmarks.reliability --fit`); a preset has learned a confidence of its own.
core/src/pipeline/reliability.h has the same coefficients. What gives the same flow whatever the frames show agrees
with itself, and is trusted too much.
"""

import numpy as np
import torch
from torch import Tensor

from mdflow.ops.geometry import inside_frame, warp
from mdflow.ops.losses import census

RIGHT_WITHIN = 1.0  # pixels
CENSUS_RADIUS = 3
MISS_OFFSET, CENSUS_OFFSET, SPEED_OFFSET = 0.05, 0.5, 0.3  # keep the logarithms finite
INSIDE = (0.41, -1.651, -0.444)  # constant, log of the miss in pixels, log of the census distance
LEAVES = (3.576, -1.479)  # where the flow leaves the frame: constant, log of the speed in pixels


def evidence(image1: Tensor, image2: Tensor, flow12: Tensor, flow21: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """What speaks against flow12, each (B,1,H,W): logs of the miss, the census distance and the speed."""
    miss = torch.linalg.vector_norm(flow12 + warp(flow21, flow12), dim=1, keepdim=True)
    distance = census(image1, warp(image2, flow12, padding="border"), CENSUS_RADIUS)
    speed = torch.linalg.vector_norm(flow12, dim=1, keepdim=True)
    return (miss + MISS_OFFSET).log(), (distance + CENSUS_OFFSET).log(), (speed + SPEED_OFFSET).log()


@torch.no_grad()
def confidence(image1: Tensor, image2: Tensor, flow12: Tensor, flow21: Tensor) -> Tensor:
    """The chance (B,1,H,W) that flow12 (B,2,H,W) is right within a pixel; images (B,3,H,W) in [0,1]."""
    miss, distance, speed = evidence(image1, image2, flow12, flow21)
    inside = INSIDE[0] + INSIDE[1] * miss + INSIDE[2] * distance
    leaves = LEAVES[0] + LEAVES[1] * speed
    return torch.where(inside_frame(flow12) > 0, inside, leaves).sigmoid()


def confidence_of(
    image1: np.ndarray | Tensor, image2: np.ndarray | Tensor, flow12: np.ndarray | Tensor, flow21: np.ndarray | Tensor
) -> np.ndarray | Tensor:
    """`confidence` of tensors, or (H,W) of arrays: images (H,W,3) uint8, flows (H,W,2)."""
    if isinstance(flow12, Tensor):
        return confidence(image1, image2, flow12, flow21)
    images = [planes(image).float() / 255 for image in (image1, image2)]
    return confidence(*images, planes(flow12), planes(flow21))[0, 0].numpy()


def planes(array: np.ndarray) -> Tensor:
    """(H,W,C) as (1,C,H,W)."""
    return torch.from_numpy(np.ascontiguousarray(array)).permute(2, 0, 1)[None]
