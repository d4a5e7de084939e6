"""Convolutions in bfloat16 on a CPU with a matrix unit (AMX), without gradients; the kernel is in cpp/half.cpp.

A chain of them, each with bias, LeakyReLU and shuffle of channels, keeps what lies between two of them in the cache.
"""

import functools
from collections.abc import Sequence
from dataclasses import dataclass

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels.kept import once
from mdflow.kernels.native import call, channels_last, new_map, require, require_multiple
from mdflow.kernels.operators import operator

SIDE, DEPTH = 16, 32  # outputs of a tile, and inputs
NUMBERS = 5  # whole numbers that a link has: groups, stride, padding (2), parts


@dataclass(frozen=True)
class Link:
    """A convolution as F.conv2d's, then F.leaky_relu (slope 1: none), then F.channel_shuffle by `parts` (1: none).

    In several groups each has a multiple of DEPTH inputs.
    """

    weight: Tensor
    bias: Tensor | None
    stride: int
    padding: tuple[int, int]
    groups: int
    slope: float
    parts: int


Lists = tuple[list[Tensor], list[Tensor], list[int], list[float]]


def convolve_chain(x: Tensor, links: Sequence[Link]) -> Tensor:
    """The links one after the other, of x (B,I,H,W) in bfloat16; weights and biases are rounded as autocast would.

    The result is bfloat16, its channels last in memory. InputError if a link takes other channels than come to it.
    """
    channels = x.shape[1]
    for link in links:
        wanted = link.weight.shape[1] * link.groups
        if wanted != channels:
            raise InputError(f"The convolution takes {wanted} channels, got {channels}.")
        channels = len(link.weight)
    return convolve_lists(x, *lists_of(links))


def lists_of(links: Sequence[Link]) -> Lists:
    """Weights, biases (zeros where a link has none), NUMBERS whole numbers of each link, and slopes."""
    biases = [link.weight.new_zeros(len(link.weight)) if link.bias is None else link.bias for link in links]
    numbers = [n for link in links for n in (link.groups, link.stride, *link.padding, link.parts)]
    return [link.weight for link in links], biases, numbers, [link.slope for link in links]


def links_of(weights: list[Tensor], biases: list[Tensor], numbers: list[int], slopes: list[float]) -> list[Link]:
    """The links that lists_of made lists of."""
    links = []
    for i, (weight, bias, slope) in enumerate(zip(weights, biases, slopes, strict=True)):
        groups, stride, above, left, parts = numbers[NUMBERS * i : NUMBERS * (i + 1)]
        links.append(Link(weight, bias, stride, (above, left), groups, slope, parts))
    return links


def room_for(x: Tensor, links: list[Link]) -> Tensor:
    """Room for what the links make of x."""
    sides = list(x.shape[2:])
    for link in links:
        sides = sides_behind(sides, link)
    return new_map(x, (len(x), len(links[-1].weight), *sides))


@operator(lambda x, *lists: room_for(x, links_of(*lists)))
def convolve_lists(
    x: Tensor, weights: list[Tensor], biases: list[Tensor], numbers: list[int], slopes: list[float]
) -> Tensor:
    """`convolve_chain` with `lists_of` the links, since an operator takes no objects."""
    links = links_of(weights, biases, numbers, slopes)
    check_links(x, links)
    y = room_for(x, links)
    # Each thread has rows of its own, and computes those before and behind them that later links look at anew.
    if len(y) * y.shape[2] >= 2 * len(links) * torch.get_num_threads():
        return run_links(x, links, y)
    for link in links:
        x = run_links(x, [link], room_for(x, [link]))
    return x


def check_links(x: Tensor, links: list[Link]) -> None:
    """Raise InputError for what the kernel would read wrongly."""
    require("inputs", x, x.shape, torch.bfloat16)
    channels, sides = x.shape[1], list(x.shape[2:])
    for link in links:
        outputs, inputs, *kernel = link.weight.shape
        require_multiple("outputs", outputs, link.groups)
        require_multiple("outputs", outputs, link.parts)
        if inputs * link.groups != channels or link.bias is None or len(link.bias) != outputs:
            raise InputError(f"Weights {tuple(link.weight.shape)} do not fit {channels} channels, or their bias.")
        if link.groups > 1:
            require_multiple("channels of a group", inputs, DEPTH)
        reach = [side + 2 * more for side, more in zip(sides, link.padding, strict=True)]
        if link.stride < 1 or min(link.padding) < 0 or reach[0] < kernel[0] or reach[1] < kernel[1]:
            raise InputError(
                f"A kernel of {kernel} with stride {link.stride} and padding {link.padding} does not fit on maps of "
                f"{tuple(sides)}."
            )
        channels, sides = outputs, sides_behind(sides, link)


def sides_behind(sides: Sequence[int], link: Link) -> list[int]:
    """Height and width of what a link makes of a map."""
    sizes = zip(sides, link.padding, link.weight.shape[2:], strict=True)
    return [(side + 2 * more - kernel) // link.stride + 1 for side, more, kernel in sizes]


def run_links(x: Tensor, links: list[Link], y: Tensor) -> Tensor:
    """The links at one go, to y."""
    x, layers, held = channels_last(x), [], []
    for link in links:
        assert link.bias is not None  # `check_links` has seen to it
        outputs, inputs, *kernel = link.weight.shape
        # As `Layer` in cpp/half.cpp has them.
        layers += [inputs * link.groups, outputs, link.groups, *kernel, link.stride, *link.padding]
        held += [packed_weights(link), padded_bias(link.bias), channel_order(outputs, link.parts)]
    pointers = torch.tensor([0 if each is None else each.data_ptr() for each in held])
    slopes = torch.tensor([link.slope for link in links], dtype=torch.float32)
    call("convolve_chain", [x, torch.tensor(layers), pointers, slopes, y], [len(x), *x.shape[2:], len(links)])
    return y


def packed_weights(link: Link) -> Tensor:
    """The weights as the kernel reads them, made once for each value of them."""
    return once(link.weight, ("half", link.groups), lambda: pack_weights(link.weight, link.groups))


def padded_bias(bias: Tensor) -> Tensor:
    """A rounded bias with SIDE more numbers, since the kernel reads whole tiles; made once too."""
    return once(bias, "half", lambda: F.pad(bias.detach().bfloat16().float(), (0, SIDE)))


def pack_weights(weight: Tensor, groups: int) -> Tensor:
    """Weights (O,I,kh,kw) as the kernel reads them.

    (groups, columns of SIDE outputs, rows of the kernel, chunks of DEPTH inputs, pairs of inputs, outputs, 2).
    """
    values = weight.detach().bfloat16().unflatten(0, (groups, -1)).permute(0, 1, 3, 4, 2)
    inputs = values.shape[-1]
    if inputs > DEPTH:
        values = F.pad(values, (0, -inputs % DEPTH))
    rows = values.flatten(-2)
    rows = F.pad(rows, (0, -rows.shape[-1] % DEPTH, 0, 0, 0, -rows.shape[1] % SIDE))
    pairs = rows.unflatten(-1, (-1, DEPTH // 2, 2)).unflatten(1, (-1, SIDE))
    return pairs.permute(0, 1, 3, 4, 5, 2, 6).contiguous()


@functools.cache
def channel_order(outputs: int, parts: int) -> Tensor | None:
    """Which channel each one of the shuffled outputs is; None without a shuffle."""
    return torch.arange(outputs, dtype=torch.int32).view(parts, -1).t().flatten() if parts > 1 else None
