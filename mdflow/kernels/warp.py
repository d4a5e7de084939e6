"""Warping of feature maps in training, on a CPU in float32; the kernel is in cpp/warp.cpp.

PyTorch samples one channel at a time, and gives the channels first, where the cost volume wants them last.
"""

from typing import Any

import torch
from torch import Tensor

from mdflow.kernels.native import PIECE, call, channels_last, is_training_step, require, require_multiple
from mdflow.kernels.twice import recorded_gradients, sampled


def has_warp(maps: Tensor, flow: Tensor) -> bool:
    """Whether `Warp` gives what mdflow.ops.geometry.warp does, which never leaves a side of one pixel."""
    return is_training_step(maps, flow) and maps.shape[1] % PIECE == 0 and min(maps.shape[2:]) > 1


class Warp(torch.autograd.Function):
    """Maps (B,C,H,W) at x + flow(x), for a flow (B,2,H,W) in pixels; zero outside."""

    @staticmethod
    def forward(ctx: Any, maps: Tensor, flow: Tensor) -> Tensor:
        """The warped maps, with their channels last in memory."""
        batch, channels, height, width = maps.shape
        require("maps", maps, maps.shape, torch.float32)
        require("a flow", flow, (batch, 2, height, width), torch.float32)
        require_multiple("channels", channels, PIECE)
        ctx.save_for_backward(maps, flow)
        maps, flow, ctx.sizes = channels_last(maps), flow.contiguous(), (batch, height, width, channels)
        call("warp", [maps, flow, warped := torch.empty_like(maps)], ctx.sizes)
        return warped

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, ...]:
        """The gradients of the maps and of the flow."""
        maps, flow = ctx.saved_tensors
        if torch.is_grad_enabled():
            return recorded_gradients(plain_warp, (maps, flow), gradients)
        found = tuple(map(torch.empty_like, given := (channels_last(maps), flow.contiguous())))
        call("warp_gradients", [*given, channels_last(gradients[0]), *found], ctx.sizes)
        return found


def plain_warp(maps: Tensor, flow: Tensor) -> Tensor:
    """`Warp` in PyTorch's operations."""
    rows, columns = (torch.arange(side, device=flow.device) for side in flow.shape[2:])
    return sampled(maps, columns + flow[:, 0], rows[:, None] + flow[:, 1])
