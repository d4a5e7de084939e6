"""The matching loss, which trains an untrained RAFT's features directly.

Without it the features learn only through the update block, which cannot learn to read costs until the features match.
"""

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.geometry import inside_frame, target_points
from mdflow.ops.losses import labels_at, masked_mean

SHARPNESS = 12.0  # times the cosines, before the softmax


def matching_loss(features1: Tensor, features2: Tensor, flow12: Tensor, valid: Tensor) -> Tensor:
    """The cross-entropy of each cell's labelled match among all cells of frame 2.

    The features are (B,C,h,w), the labels (B,2,H,W) and their mask (B,1,H,W). A cell counts if most of its labels are
    valid, and its match lies in the frame.
    """
    height, width = features1.shape[-2:]
    with torch.autocast(flow12.device.type, enabled=False):
        labels, share = labels_at((height, width), flow12.where(valid > 0, 0), valid)
        one, two = (F.normalize(maps.float().flatten(2), dim=1) for maps in (features1, features2))
        logs = (SHARPNESS * one.mT @ two).log_softmax(2).unflatten(2, (height, width))
        columns, rows = target_points(labels).flatten(2).unbind(1)
        read = torch.einsum("bnyx,bnx,bny->bn", logs, bilinear_weights(columns, width), bilinear_weights(rows, height))
    return masked_mean(-read.reshape(share.shape), (share > 0.5) * inside_frame(labels))


def bilinear_weights(places: Tensor, length: int) -> Tensor:
    """The weights (...,length) that read a row at these places. On a GPU, grid_sample's gradient is not repeatable."""
    return (1 - (places[..., None] - torch.arange(length, device=places.device)).abs()).clamp(min=0)
