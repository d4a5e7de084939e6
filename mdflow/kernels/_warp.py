"""Warping of feature maps in training, on a CPU in float32; the kernel is in cpp/warp.cpp.

PyTorch samples one channel at a time, and gives the channels first, where the cost volume wants them last.
"""

from typing import Any

import torch
from torch import Tensor
from torch.autograd.function import once_differentiable

from mdflow.kernels.native import PIECE, _learns, call, channels_last, require, require_multiple


def has_warp(maps: Tensor, flow: Tensor) -> bool:
    """Whether `Warp` gives what mdflow.ops.geometry.warp does, which never leaves a side of one pixel."""
    return _learns(maps, flow) and maps.shape[1] % PIECE == 0 and min(maps.shape[2:]) > 1


class Warp(torch.autograd.Function):
    """Maps (B,C,H,W) at x + flow(x), for a flow (B,2,H,W) in pixels; zero outside."""

    @staticmethod
    def forward(ctx: Any, maps: Tensor, flow: Tensor) -> Tensor:
        """The warped maps, with their channels last in memory."""
        batch, channels, height, width = maps.shape
        require("maps", maps, maps.shape, torch.float32)
        require("a flow", flow, (batch, 2, height, width), torch.float32)
        require_multiple("channels", channels, PIECE)
        maps, flow, ctx.sizes = channels_last(maps), flow.contiguous(), (batch, height, width, channels)
        ctx.save_for_backward(maps, flow)
        call("warp", [maps, flow, warped := torch.empty_like(maps)], ctx.sizes)
        return warped

    @staticmethod
    @once_differentiable
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, ...]:
        """The gradients of the maps and of the flow."""
        found = tuple(map(torch.empty_like, given := ctx.saved_tensors))
        call("warp_gradients", [*given, channels_last(gradients[0]), *found], ctx.sizes)
        return found
