"""Convolutions of stride 1 by minimal filtering (Winograd), on a CPU in float32; Lavin & Gray, CVPR 2016.

Each with the LeakyReLU and the shuffle of channels behind it, for which the outputs need not be fetched again.

Of the products of a 3×3 kernel a quarter is left, of a 1×5 or 5×1 one two fifths; 1×1 has nothing to filter and takes
the same way, since PyTorch has it on one thread at half the rate. The results differ by rounding from
those of a direct convolution, about twice as much as those do from float64. The kernels are in cpp.
"""

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels.kept import once
from mdflow.kernels.native import (
    call,
    channels_last,
    is_eager,
    new_map,
    prepared,
    require,
    require_multiple,
    required_library,
)
from mdflow.kernels.operators import operator
from mdflow.kernels.twice import recorded_gradients

PLACES = {(3, 3): 36, (5, 1): 8, (1, 5): 8, (1, 1): 1}  # products of a tile, by kernel


def winograd(x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, slope: float = 1.0, parts: int = 1) -> Tensor:
    """The convolution of x (B,I,H,W) with weights (O,I,kh,kw), kernels of PLACES, that keeps its size; no gradient.

    Then F.leaky_relu of a slope (1: none) and F.channel_shuffle by `parts` (1: none). The result has its channels last
    in memory.
    """
    return (convolved if is_eager(x) else convolved_as_operator)(x, weight, bias, groups, slope, parts)


def convolved(x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, slope: float, parts: int) -> Tensor:
    """`winograd`, without the time that the call of an operator takes."""
    check_maps(x, weight, groups, parts)
    if bias is not None:
        require("a bias", bias, (len(weight),), torch.float32)
    x, y = channels_last(x), new_outputs(x, weight)
    bias = x.new_zeros(len(weight)) if bias is None else bias.contiguous()
    sizes = [len(x), *x.shape[2:], x.shape[1], len(weight), groups]
    call("convolve", [x, transformed(weight, groups, False), bias, y], sizes, *weight.shape[2:], float(slope), parts)
    return y


def gradients(
    gradient: Tensor,
    x: Tensor,
    weight: Tensor,
    y: Tensor | None,
    groups: int,
    slope: float,
    parts: int,
    wanted: list[bool],
) -> tuple[Tensor, Tensor, Tensor]:
    """The gradients of x, the weights and the bias, from that of `winograd`'s outputs y.

    y is None without LeakyReLU and shuffle. The first two results are computed only if they are `wanted`. The kernels
    run in a row: each empties the processor's cache, after which Python takes several times as long.
    """
    check_maps(x, weight, groups, parts)
    (batch, inputs, *size), (outputs, _, *kernel) = x.shape, weight.shape
    for maps in (gradient, gradient if y is None else y):
        require("outputs and their gradient", maps, (batch, outputs, *size), torch.float32)
    x, gradient, zeros = channels_last(x), channels_last(gradient), x.new_zeros(inputs)
    of_x, of_weight, of_bias = new_gradients(gradient, x, weight)
    if y is None:
        before, of_bias, steps = gradient, gradient.sum((0, 2, 3)), []
    else:
        before, y = torch.empty_like(gradient), channels_last(y)
        sizes = [y.numel() // outputs, parts, outputs // parts]
        steps = [prepared("activation_gradient", [gradient, y, before, of_bias], sizes, float(slope))]
    if wanted[1]:
        sizes = [batch, *size, inputs, outputs, groups]
        steps.append(prepared("weight_gradient", [x, before, of_weight], sizes, *kernel))
    if wanted[0]:
        values, sizes = transformed(weight, groups, True), [batch, *size, outputs, inputs, groups]
        steps.append(prepared("convolve", [before, values, zeros, of_x], sizes, *kernel, 1.0, 1))
    for step in steps:
        step()
    return of_x, of_weight, of_bias


def new_outputs(x: Tensor, weight: Tensor, *_: object) -> Tensor:
    """Room for the outputs."""
    return new_map(x, (x.shape[0], len(weight), *x.shape[2:]))


def new_gradients(gradient: Tensor, x: Tensor, weight: Tensor, *_: object) -> tuple[Tensor, Tensor, Tensor]:
    """Room for the gradients."""
    return new_map(x, x.shape), weight.new_empty(weight.shape), weight.new_empty(len(weight))


convolved_as_operator, gradients_as_operator = operator(new_outputs)(convolved), operator(new_gradients)(gradients)


def check_maps(x: Tensor, weight: Tensor, groups: int, parts: int) -> None:
    """Raise InputError for a map that does not fit the weights, and for weights that the kernels do not know."""
    require("inputs", x, (len(x), weight.shape[1] * groups, *x.shape[2:]), torch.float32)
    require("weights", weight, weight.shape, torch.float32)
    require_multiple("outputs", len(weight), groups)
    require_multiple("outputs", len(weight), parts)
    if tuple(weight.shape[2:]) not in PLACES:
        raise InputError(f"Minimal filtering takes kernels of {list(PLACES)}, got {tuple(weight.shape[2:])}.")
    least, found = required_library().panel() // 2, min(weight.shape[1], len(weight) // groups)
    if found < least:
        raise InputError(f"Minimal filtering takes at least {least} channels in each group, got {found}.")


def transformed(weight: Tensor, groups: int, turned: bool) -> Tensor:
    """`transform_weights`, once for each value of them. turned: for the convolution that gives the gradient of x."""
    return once(weight, (turned, groups), lambda: transform_weights(weight, groups, turned))


def transform_weights(weight: Tensor, groups: int, turned: bool) -> Tensor:
    """The weights at the places of their lines: (groups, places, panels of outputs, inputs, outputs of a panel)."""
    inputs, outputs = weight.shape[1], len(weight) // groups
    if turned:
        inputs, outputs = outputs, inputs
    width, (rows, columns) = required_library().panel(), weight.shape[2:]
    values = weight.new_empty(groups, PLACES[rows, columns], -(-outputs // width), inputs, width)
    sizes = [inputs * groups, outputs * groups, groups]
    call("transform_weights", [weight.contiguous(), values], sizes, rows, columns, turned)
    return values


def _plain_convolution(x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, slope: float, parts: int) -> Tensor:
    """`winograd` in PyTorch's operations."""
    y = F.leaky_relu(F.conv2d(x, weight, bias, padding="same", groups=groups), slope)
    return y.unflatten(1, (parts, -1)).transpose(1, 2).flatten(1, 2)


class WinogradConvolution(torch.autograd.Function):
    """`winograd` with gradients."""

    @staticmethod
    def forward(
        ctx, x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, slope: float = 1.0, parts: int = 1
    ) -> Tensor:
        """(B,I,H,W) to (B,O,H,W)."""
        y = winograd(x, weight, bias, groups, slope=slope, parts=parts)
        ctx.save_for_backward(x, weight, bias, None if slope == 1 and parts == 1 else y)
        ctx.groups, ctx.slope, ctx.parts = groups, slope, parts
        return y

    @staticmethod
    def backward(ctx, gradient: Tensor) -> tuple[Tensor | None, ...]:
        """The gradients that are wanted; that of x is a convolution of the same kind."""
        x, weight, bias, y = ctx.saved_tensors
        if torch.is_grad_enabled():
            return recorded_gradients(_plain_convolution, (x, weight, bias, ctx.groups, ctx.slope, ctx.parts), gradient)
        wanted, compute = list(ctx.needs_input_grad[:3]), gradients if is_eager(gradient) else gradients_as_operator
        found = compute(gradient, x, weight, y, ctx.groups, ctx.slope, ctx.parts, wanted)
        return *(one if is_wanted else None for one, is_wanted in zip(found, wanted, strict=True)), None, None, None
