"""The local cost volume at listed displacements alone, on a CPU in float32; the kernels are in cpp/correlation.cpp."""

import functools

import torch
from torch import Tensor

from mdflow.kernels.banded_correlation import banded_correlation
from mdflow.kernels.native import PIECE, call, channels_last, new_maps, panel, require, require_multiple
from mdflow.kernels.operators import operator
from mdflow.kernels.twice import recorded_gradients


def has_listed_correlation(features: Tensor) -> bool:
    """Whether maps (B,C,h,w) like these can be correlated so."""
    kind = features.device.type == "cpu" and features.dtype != torch.float64
    return kind and features.shape[1] % PIECE == 0 and panel() is not None


def listed_correlation(features1: Tensor, features2: Tensor, displacements: list[tuple[int, int]]) -> Tensor:
    """As mdflow.ops.correlation.local_correlation, the channels last in memory."""
    listed = [step for displacement in displacements for step in displacement]
    return correlate_listed(channels_last(features1.float()), channels_last(features2.float()), listed).movedim(-1, 1)


def new_costs(features1: Tensor, features2: Tensor, displacements: list[int]) -> Tensor:
    """Room for the costs."""
    batch, _, height, width = features1.shape
    return features1.new_empty(batch, height, width, len(displacements) // 2)


@operator(new_costs)
def correlate_listed(features1: Tensor, features2: Tensor, displacements: list[int]) -> Tensor:
    """The costs (B,h,w,K); `displacements` has dy and dx by turns."""
    check_maps(features1, features2, displacements)
    costs = new_costs(features1, features2, displacements)
    maps = [channels_last(features1), channels_last(features2), listed_steps(tuple(displacements)), costs]
    call("correlate", maps, sizes_of(features1, displacements))
    return costs


@operator(lambda gradient, features1, features2, _: new_maps(features1, features2))
def listed_gradients(gradient: Tensor, features1: Tensor, features2: Tensor, displacements: list[int]) -> list[Tensor]:
    """The gradients of both features from that of their costs."""
    check_maps(features1, features2, displacements)
    batch, _, height, width = features1.shape
    require("a gradient", gradient, (batch, height, width, len(displacements) // 2), torch.float32)
    found = new_maps(features1, features2)
    maps = [channels_last(features1), channels_last(features2), listed_steps(tuple(displacements))]
    call("correlation_gradients", [*maps, gradient.contiguous(), *found], sizes_of(features1, displacements))
    return found


def check_maps(features1: Tensor, features2: Tensor, displacements: list[int]) -> None:
    """Raise InputError for what the kernels would read wrongly."""
    for features in (features1, features2):
        require("features", features, features1.shape, torch.float32)
    require_multiple("channels", features1.shape[1], PIECE)
    require_multiple("numbers of the displacements", len(displacements), 2)


@functools.cache
def listed_steps(displacements: tuple[int, ...]) -> Tensor:
    """The displacements as the kernels read them."""
    return torch.tensor(displacements, dtype=torch.int64)


def sizes_of(features1: Tensor, displacements: list[int]) -> list[int]:
    """What the kernels are told of the maps."""
    batch, channels, height, width = features1.shape
    return [batch, height, width, channels, len(displacements) // 2]


def remember(ctx, inputs: tuple, output: Tensor) -> None:
    """What the way back needs."""
    features1, features2, ctx.displacements = inputs
    ctx.save_for_backward(features1, features2)


def back(ctx, gradient: Tensor) -> tuple[Tensor, Tensor, None]:
    """The gradients of both features."""
    features1, features2 = ctx.saved_tensors
    if torch.is_grad_enabled():
        listed = list(zip(ctx.displacements[::2], ctx.displacements[1::2], strict=True))
        return recorded_gradients(banded_correlation, (features1, features2, listed), gradient.movedim(-1, 1))
    back1, back2 = listed_gradients(gradient, features1, features2, ctx.displacements)
    return back1, back2, None


torch.library.register_autograd("mdflow::correlate_listed", back, setup_context=remember)
