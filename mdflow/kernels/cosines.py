"""Features whose inner products are cosines, and the way back, on a CPU; the kernels are in cpp/cosines.cpp."""

import torch
from torch import Tensor

from mdflow.kernels.native import EITHER, are_half, call, channels_last, map_sizes, new_maps, require
from mdflow.kernels.operators import operator
from mdflow.kernels.twice import recorded_gradients


def cosines(features1: Tensor, features2: Tensor, flat: float) -> tuple[Tensor, Tensor]:
    """Both maps (B,C,h,w), float32 or bfloat16, centred by the means of both and each pixel divided by its length.

    A length is the root of the mean square over channels plus `flat` times that of both maps. In float32, with
    gradients.
    """
    cosines1, cosines2, _ = cosines_and_statistics(features1, features2, flat)
    return cosines1, cosines2


def new_cosines(features1: Tensor, features2: Tensor, *_: object) -> tuple[Tensor, Tensor, Tensor]:
    """Room for the results."""
    maps = new_maps(features1, features2, dtype=torch.float32)
    return maps[0], maps[1], features1.new_empty(len(features1), features1.shape[1] + 1, dtype=torch.float32)


@operator(new_cosines)
def cosines_and_statistics(features1: Tensor, features2: Tensor, flat: float) -> tuple[Tensor, Tensor, Tensor]:
    """`cosines`, and the statistics (B,C+1) of both maps that the gradients need."""
    for features in (features1, features2):
        require("features", features, features1.shape, *EITHER)
    maps, results = [channels_last(features1), channels_last(features2)], new_cosines(features1, features2)
    call("cosines", [*maps, *results], map_sizes(features1), flat, *are_half(*maps))
    return results


@operator(lambda gradient1, gradient2, features1, features2, *_: new_maps(features1, features2))
def cosine_gradients(
    gradient1: Tensor, gradient2: Tensor, features1: Tensor, features2: Tensor, statistics: Tensor, flat: float
) -> list[Tensor]:
    """The gradients of both features from those of their cosines."""
    for features, gradient in ((features1, gradient1), (features2, gradient2)):
        require("features", features, features1.shape, *EITHER)
        require("a gradient", gradient, features1.shape, torch.float32)
    require("the statistics", statistics, (len(features1), features1.shape[1] + 1), torch.float32)
    results = new_maps(features1, features2)
    maps = [channels_last(each) for each in (gradient1, gradient2, features1, features2)]
    maps += [statistics.contiguous(), *results]
    call("cosine_gradients", maps, map_sizes(features1), flat, *are_half(features1, features2))
    return results


def _plain_cosines(features1: Tensor, features2: Tensor, flat: float) -> tuple[Tensor, ...]:
    """`cosines` in PyTorch's operations."""
    both = torch.stack([features1.float(), features2.float()])
    centred = both - both.mean((0, 3, 4), keepdim=True)
    squares = centred.square().mean(2, keepdim=True)
    return (centred * (squares + flat * squares.mean((0, 3, 4), keepdim=True) + 1e-8).rsqrt()).unbind()


def remember(ctx, inputs: tuple, output: tuple) -> None:
    """What the way back needs."""
    features1, features2, ctx.flat = inputs
    ctx.save_for_backward(features1, features2, output[2])


def back(ctx, gradient1: Tensor, gradient2: Tensor, _: Tensor) -> tuple[Tensor, Tensor, None]:
    """The gradients of both maps."""
    features1, features2, statistics = ctx.saved_tensors
    if torch.is_grad_enabled():
        return recorded_gradients(_plain_cosines, (features1, features2, ctx.flat), (gradient1, gradient2))
    back1, back2 = cosine_gradients(gradient1, gradient2, features1, features2, statistics, ctx.flat)
    return back1, back2, None


torch.library.register_autograd("mdflow::cosines_and_statistics", back, setup_context=remember)
