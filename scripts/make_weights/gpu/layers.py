"""Convolutions as functions of a network's tensors. Tensor cores want channels last, and in multiples of 8."""

from collections.abc import Mapping

import torch
import torch.nn.functional as F
from torch import Tensor

Weights = Mapping[str, Tensor]  # by the keys of the network's state dict
Kernel = tuple[Tensor, Tensor | None]  # a convolution's weight and bias


def to_nhwc(maps: Tensor) -> Tensor:
    """A view (B,H,W,C) of maps (B,C,H,W)."""
    return maps.permute(0, 2, 3, 1)


def to_nchw(maps: Tensor) -> Tensor:
    """A view (B,C,H,W) of maps (B,H,W,C)."""
    return maps.permute(0, 3, 1, 2)


def channels_last(maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) with their channels last in memory."""
    return maps.contiguous(memory_format=torch.channels_last)


def concatenate(*maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) joined along their channels."""
    return to_nchw(torch.cat([to_nhwc(one) for one in maps], 3))


def pad_to_eight(maps: Tensor, dtype: torch.dtype) -> Tensor:
    """Maps (B,H,W,C) of a few channels as the input (B,8,H,W) of a convolution."""
    return channels_last(to_nchw(F.pad(maps.to(dtype), (0, 8 - maps.shape[3]))))


def kernel_of(weights: Weights, name: str) -> Kernel:
    """A layer's kernel, with zeros that make its inputs and outputs multiples of 8."""
    weight, bias = weights[f"{name}.weight"], weights.get(f"{name}.bias")
    outputs, inputs = (-count % 8 for count in weight.shape[:2])
    if outputs or inputs:
        weight = F.pad(weight, (0, 0, 0, 0, 0, inputs, 0, outputs))
        bias = None if bias is None else F.pad(bias, (0, outputs))
    return channels_last(weight), bias


def convolve(maps: Tensor, kernel: Kernel, stride: int = 1) -> Tensor:
    """A convolution that keeps the size, but for its stride."""
    height, width = kernel[0].shape[2:]
    return F.conv2d(maps, *kernel, stride, (height // 2, width // 2))


def pair_errors(flow: Tensor, truth: Tensor) -> Tensor:
    """Each pair's weighted end-point error (B) of a flow (B,2,h,w), which is in the images' pixels.

    `truth` (B,3,H,W) has the true flow times its weight, and then that weight. It is averaged over the flow's cells.
    """
    if truth.shape[2:] != flow.shape[2:]:
        truth = F.adaptive_avg_pool2d(truth, (flow.shape[2], flow.shape[3]))
    weight = truth[:, 2]
    error = ((flow - truth[:, :2] / (weight[:, None] + 1e-6)).square().sum(1) + 4e-4).sqrt()
    return (error * weight).mean((1, 2)) / (weight.mean((1, 2)) + 0.01)
