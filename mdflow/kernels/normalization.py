"""Normalisation and ReLU of a map in two passes, on a CPU; the kernel is in cpp/normalization.cpp."""

from typing import Any

import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels.native import EITHER, are_half, call, channels_last, map_sizes, require
from mdflow.kernels.operators import operator
from mdflow.kernels.twice import recorded_gradients


def new_statistics(x: Tensor, *_: object) -> tuple[Tensor, Tensor]:
    """Room for the results."""
    scale = x.new_empty(x.shape[:2], dtype=torch.float32)
    return scale, torch.empty_like(scale)


@operator(new_statistics)
def statistics(x: Tensor, least: float) -> tuple[Tensor, Tensor]:
    """The factors and the shifts (B,C) that take each channel of each item to mean 0 and variance 1.

    `least` is added to the variance. In float32.
    """
    require("a map", x, x.shape, *EITHER)
    x, results = channels_last(x), new_statistics(x)
    call("statistics", [x, *results], map_sizes(x), least, *are_half(x))
    return results


def affine_(x: Tensor, scale: Tensor, shift: Tensor, relu: bool = False, shortcut: Tensor | None = None) -> Tensor:
    """x times `scale` plus `shift`, or its ReLU; with a shortcut its ReLU, then ReLU of the sum of both.

    x, shortcut (B,C,H,W), float32 or both bfloat16, scale and shift (B,C) or (1,C). Computed in float32. The result has
    its channels last in memory; where x has so too, it takes x's place.
    """
    x = channels_last(x)
    affine_in_place(x, scale, shift, relu, shortcut)
    return x


@operator(lambda *_: None, changes=["x"])
def affine_in_place(x: Tensor, scale: Tensor, shift: Tensor, relu: bool, shortcut: Tensor | None) -> None:
    """`affine_` of a map that has its channels last in memory."""
    if not x.is_contiguous(memory_format=torch.channels_last):
        raise InputError("A map that is changed in place must have its channels last in memory; call `affine_`.")
    require("a map", x, x.shape, *EITHER)
    for each in (scale, shift):
        require("factors and shifts", each, (len(x) if len(each) != 1 else 1, x.shape[1]), torch.float32)
    if shortcut is not None:
        require("a shortcut", shortcut, x.shape, x.dtype)
    scale, shift = (each.expand(len(x), -1).contiguous() for each in (scale, shift))
    maps = [x, scale, shift, None if shortcut is None else channels_last(shortcut)]
    call("affine", maps, map_sizes(x), relu, *are_half(x))


def _plain_norm(x: Tensor, least: float, relu: bool) -> Tensor:
    """`InstanceNormFunction` in PyTorch's operations."""
    variance, mean = torch.var_mean(x, (2, 3), correction=0, keepdim=True)
    y = (x - mean) * (variance + least).rsqrt()
    return y.relu() if relu else y


class InstanceNormFunction(torch.autograd.Function):
    """Instance normalisation of maps (B,C,H,W), or the ReLU of that, with a gradient; in float32."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, least: float, relu: bool) -> Tensor:
        """`least` is added to the variance."""
        require("a map", x, x.shape, torch.float32)
        given, x, ctx.least, ctx.relu = x, channels_last(x), least, relu
        scale, shift = statistics(x, least)
        ctx.save_for_backward(given, scale, shift)
        call("normalize", [x, scale, shift, y := torch.empty_like(x)], map_sizes(x), relu)
        return y

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, None, None]:
        """The gradient of x."""
        x, *factors = ctx.saved_tensors
        if torch.is_grad_enabled():
            return recorded_gradients(_plain_norm, (x, ctx.least, ctx.relu), gradients)
        result = torch.empty_like(x := channels_last(x))
        call("normalization_gradient", [x, *factors, channels_last(gradients[0]), result], map_sizes(x), ctx.relu)
        return result, None, None
