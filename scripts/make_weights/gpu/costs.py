"""The operators of kernels/costs.cpp with their gradients. All their maps are float32 (B,H,W,C)."""

from functools import cache
from typing import Any

import torch
from torch import Tensor

from mdflow.networks.fastflownet import DISPLACEMENTS
from scripts.make_weights.gpu.native import DEVICE, launch

COSTS, LOOKUPS = 56, 328  # FastFlowNet's 53 costs and RAFT's 324, padded with zeros for tensor cores


@cache
def displacements() -> Tensor:
    """FastFlowNet's (dy, dx) on the device."""
    return torch.tensor(DISPLACEMENTS, dtype=torch.int32, device=DEVICE)


@torch.library.custom_op("make_weights::warp", mutates_args=())
def warp(maps: Tensor, flow: Tensor, backward: bool) -> Tensor:
    """The maps looked up along a flow, or with `backward` the transpose of that. The flow gets no gradient."""
    maps, result = maps.contiguous(), (maps.new_zeros if backward else maps.new_empty)(maps.shape)
    source, warped = (result, maps) if backward else (maps, result)
    launch("costs", "warp", backward, source, flow.contiguous(), warped, *maps.shape)
    return result


@torch.library.custom_op("make_weights::correlate", mutates_args=())
def correlate(both: Tensor) -> Tensor:
    """FastFlowNet's cost volume of two maps, which are stacked as (2,B,H,W,C)."""
    costs = both.new_empty(*both.shape[1:4], COSTS)
    launch("costs", "correlate", *both.contiguous(), displacements(), costs, *both.shape[1:])
    return costs


@torch.library.custom_op("make_weights::correlate_backward", mutates_args=())
def correlate_backward(both: Tensor, gradient: Tensor) -> Tensor:
    """The gradient of the maps of `correlate`."""
    given, result = [*both.contiguous(), displacements(), gradient.contiguous()], both.new_empty(both.shape)
    launch("costs", "correlate_backward", *given, *result, *both.shape[1:])
    return result


warp.register_fake(lambda maps, flow, backward: maps.new_empty(maps.shape))
warp.register_autograd(
    lambda ctx, gradient: (warp(gradient, ctx.saved_tensors[0], True), None, None),
    setup_context=lambda ctx, inputs, output: ctx.save_for_backward(inputs[1]),
)
correlate.register_fake(lambda both: both.new_empty(*both.shape[1:4], COSTS))
correlate_backward.register_fake(lambda both, gradient: both.new_empty(both.shape))
correlate.register_autograd(
    lambda ctx, gradient: correlate_backward(ctx.saved_tensors[0], gradient),
    setup_context=lambda ctx, inputs, output: ctx.save_for_backward(inputs[0]),
)


class AllPairs:
    """RAFT's cost volume (B,H·W,length), with all levels in a row.

    All lookups add their gradients to one tensor. Autograd would fill and add a whole volume for each of them.
    """

    def __init__(self, volume: Tensor) -> None:
        self.volume, self.gradients = volume.detach().contiguous(), list[Tensor]()
        self.token = _PassGradient.apply(volume, self.gradients)

    def look_up(self, flow: Tensor) -> Tensor:
        """The costs (B,H,W,LOOKUPS) around a flow (B,H,W,2), which gets no gradient."""
        return _LookUp.apply(self.token, flow.contiguous(), self.volume, self.gradients)


class _PassGradient(torch.autograd.Function):
    """Gives a token that each lookup takes, so that its backward pass runs after all of theirs."""

    @staticmethod
    def forward(ctx: Any, volume: Tensor, gradients: list[Tensor]) -> Tensor:
        ctx.gradients = gradients
        return volume.new_zeros(1)

    @staticmethod
    def backward(ctx: Any, *_: Tensor) -> tuple[Tensor, None]:
        return ctx.gradients.pop(), None


class _LookUp(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, token: Tensor, flow: Tensor, volume: Tensor, gradients: list[Tensor]) -> Tensor:
        ctx.flow, ctx.shape, ctx.gradients = flow, volume.shape, gradients
        windows = flow.new_empty(*flow.shape[:3], LOOKUPS)
        launch("costs", "look_up", False, volume, flow, windows, *flow.shape[:3], volume.shape[2])
        return windows

    @staticmethod
    def backward(ctx: Any, *given: Tensor) -> tuple[Tensor, None, None, None]:
        if not ctx.gradients:
            ctx.gradients.append(ctx.flow.new_zeros(ctx.shape))
        maps = ctx.gradients[0], ctx.flow, given[0].contiguous()
        launch("costs", "look_up", True, *maps, *ctx.flow.shape[:3], ctx.shape[2])
        return ctx.flow.new_zeros(1), None, None, None
