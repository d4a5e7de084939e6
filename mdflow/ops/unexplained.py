"""How much of a frame a flow leaves unexplained."""

from torch import Tensor

from mdflow.ops.geometry import warp
from mdflow.ops.losses import census_of_grays, gray255

CENSUS_RADIUS = 3


def unexplained(image1: Tensor, image2: Tensor, flow12: Tensor) -> Tensor:
    """The census distance (B,1,H,W), 7×7, that each pixel of image1 (B,3,H,W) keeps from where its flow leads."""
    return census_of_grays(gray255(image1), warp(gray255(image2), flow12, padding="border"), CENSUS_RADIUS)
