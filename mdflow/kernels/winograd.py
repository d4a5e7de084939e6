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
from mdflow.kernels.activation import activation_gradient
from mdflow.kernels.kept import once
from mdflow.kernels.native import call, channels_last, is_eager, prepared, require, require_multiple, required_library
from mdflow.kernels.twice import recorded_gradients

PLACES = {(3, 3): 36, (5, 1): 8, (1, 5): 8, (1, 1): 1}  # products of a tile, by kernel

# Operators, so that what only follows shapes (the compiler, the count of operations) never looks at the memory.
torch.library.define(
    "mdflow::winograd",
    "(Tensor x, Tensor weight, Tensor? bias, int groups, bool turned, float slope, int parts) -> Tensor",
    tags=torch.Tag.needs_fixed_stride_order,  # or the compiler would hand over channels first, which costs a copy
)
torch.library.define("mdflow::winograd_gradient", "(Tensor x, Tensor gradient, Tensor weight, int groups) -> Tensor")


def winograd(
    x: Tensor,
    weight: Tensor,
    bias: Tensor | None,
    groups: int,
    turned: bool = False,
    slope: float = 1.0,
    parts: int = 1,
) -> Tensor:
    """The convolution of x (B,I,H,W) with weights (O,I,kh,kw), kernels of PLACES, that keeps its size; no gradient.

    Then F.leaky_relu of a slope (1: none) and F.channel_shuffle by `parts` (1: none). The result has its channels last
    in memory. turned: the convolution that takes a gradient of the outputs to one of the inputs.
    """
    return (_convolved if is_eager(x) else torch.ops.mdflow.winograd.default)(
        x, weight, bias, groups, turned, slope, parts
    )


def _convolved(
    x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, turned: bool, slope: float, parts: int
) -> Tensor:
    inputs, outputs = weight.shape[1] * groups, len(weight)
    inputs, outputs = (outputs, inputs) if turned else (inputs, outputs)
    check_maps(x, inputs, weight, groups)
    if bias is not None:
        require("a bias", bias, (outputs,), torch.float32)
    require_multiple("outputs", outputs, parts)
    x, y = channels_last(x), new_outputs(x, weight, bias, groups, turned, slope, parts)
    values = once(weight, (turned, groups), lambda: transform_weights(weight, groups, turned))
    bias = x.new_zeros(outputs) if bias is None else bias.contiguous()
    sizes = [len(x), *x.shape[2:], x.shape[1], y.shape[1], groups]
    call("convolve", [x, values, bias, y], sizes, *weight.shape[2:], float(slope), parts)
    return y


torch.library.impl("mdflow::winograd", "cpu", _convolved)


@torch.library.register_fake("mdflow::winograd")
def new_outputs(
    x: Tensor, weight: Tensor, bias: Tensor | None, groups: int, turned: bool, slope: float, parts: int
) -> Tensor:
    """Room for the outputs."""
    size = x.shape[0], weight.shape[1] * groups if turned else len(weight), *x.shape[2:]
    return torch.empty(size, dtype=x.dtype, device=x.device, memory_format=torch.channels_last)


def check_maps(x: Tensor, channels: int, weight: Tensor, groups: int) -> None:
    """Raise InputError for a map of other than so many channels, and for weights that the kernels do not know."""
    require("inputs", x, (len(x), channels, *x.shape[2:]), torch.float32)
    require("weights", weight, weight.shape, torch.float32)
    require_multiple("outputs", len(weight), groups)
    if tuple(weight.shape[2:]) not in PLACES:
        raise InputError(f"Minimal filtering takes kernels of {list(PLACES)}, got {tuple(weight.shape[2:])}.")
    least, found = required_library().panel() // 2, min(weight.shape[1], len(weight) // groups)
    if found < least:
        raise InputError(f"Minimal filtering takes at least {least} channels in each group, got {found}.")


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


def weight_gradient(x: Tensor, gradient: Tensor, weight: Tensor, groups: int) -> Tensor:
    """The gradient of weights like `weight` from that of the outputs (B,O,H,W), for inputs x (B,I,H,W)."""
    return torch.ops.mdflow.winograd_gradient.default(x, gradient, weight, groups)


@torch.library.impl("mdflow::winograd_gradient", "cpu")
def _winograd_gradient(x: Tensor, gradient: Tensor, weight: Tensor, groups: int) -> Tensor:
    check_maps(x, weight.shape[1] * groups, weight, groups)
    require("a gradient", gradient, (len(x), len(weight), *x.shape[2:]), torch.float32)
    x, gradient = channels_last(x), channels_last(gradient)
    result = new_gradient(x, gradient, weight, groups)
    sizes = [len(x), *x.shape[2:], x.shape[1], len(weight), groups]
    call("weight_gradient", [x, gradient, result], sizes, *weight.shape[2:])
    return result


@torch.library.register_fake("mdflow::winograd_gradient")
def new_gradient(x: Tensor, gradient: Tensor, weight: Tensor, groups: int) -> Tensor:
    """Room for the weights' gradient."""
    return torch.empty_like(weight, memory_format=torch.contiguous_format)


def _all_gradients(
    x: Tensor, weight: Tensor, y: Tensor | None, gradient: Tensor, groups: int, slope: float, parts: int
) -> tuple[Tensor, Tensor, Tensor]:
    """The gradients of x, the weights and the bias, after a forward pass that has checked the shapes.

    The three kernels run in a row: each empties the processor's cache, after which Python takes several times as long.
    """
    (batch, inputs, *size), (outputs, _, *kernel) = x.shape, weight.shape
    x, gradient = channels_last(x), channels_last(gradient)
    of_x, of_weight, zeros = torch.empty_like(x), weight.new_empty(weight.shape), x.new_zeros(inputs)
    if y is None:
        before, of_bias, steps = gradient, gradient.sum((0, 2, 3)), []
    else:
        before, of_bias, y = torch.empty_like(gradient), x.new_empty(outputs), channels_last(y)
        sizes = [y.numel() // outputs, parts, outputs // parts]
        steps = [prepared("activation_gradient", [gradient, y, before, of_bias], sizes, float(slope))]
    sums = prepared("weight_gradient", [x, before, of_weight], [batch, *size, inputs, outputs, groups], *kernel)
    values = once(weight, (True, groups), lambda: transform_weights(weight, groups, True))
    back = prepared("convolve", [before, values, zeros, of_x], [batch, *size, outputs, inputs, groups], *kernel, 1.0, 1)
    for step in *steps, sums, back:
        step()
    return of_x, of_weight, of_bias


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
        ctx.alone = slope == 1 and parts == 1
        ctx.save_for_backward(x, weight, bias, None if ctx.alone else y)
        ctx.groups, ctx.slope, ctx.parts = groups, slope, parts
        return y

    @staticmethod
    def backward(ctx, gradient: Tensor) -> tuple[Tensor | None, ...]:
        """The gradients that are wanted; that of x is a convolution of the same kind."""
        x, weight, bias, y = ctx.saved_tensors
        if torch.is_grad_enabled():
            return recorded_gradients(_plain_convolution, (x, weight, bias, ctx.groups, ctx.slope, ctx.parts), gradient)
        of_x, of_weight, of_bias, *_ = ctx.needs_input_grad
        if of_x and of_weight and is_eager(gradient):
            *found, sums = _all_gradients(x, weight, y, gradient, ctx.groups, ctx.slope, ctx.parts)
            return *found, sums if of_bias else None, None, None, None
        if ctx.alone:
            bias = gradient.sum((0, 2, 3)) if of_bias else None
        else:
            gradient, bias = activation_gradient(gradient, y, ctx.slope, ctx.parts)
        return (
            winograd(gradient, weight, None, ctx.groups, turned=True) if of_x else None,
            weight_gradient(x, gradient, weight, ctx.groups) if of_weight else None,
            bias if of_bias else None,
            None,
            None,
            None,
        )
