"""The default's FastFlowNet on frames that are shrunk already, laid out for tensor cores, and its loss."""

from collections.abc import Callable

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.networks.fastflownet import DISPLACEMENTS, FastFlowNet
from mdflow.stored.fastflownet import COARSEST, FINEST
from scripts.make_weights.gpu.costs import COSTS, correlate, warp
from scripts.make_weights.gpu.layers import (
    Kernel,
    Weights,
    channels_last,
    concatenate,
    convolve,
    kernel_of,
    pad_to_eight,
    pair_errors,
    to_nchw,
    to_nhwc,
)

# For each level from the coarsest on, its share of the loss, and the pixels that are added to its error.
LEVEL_LOSSES = (0.12, 1.5), (0.17, 0.8), (0.25, 0.4), (0.5, 0.2), (1.0, 0.1)


def activate(maps: Tensor, kernel: Kernel, stride: int = 1) -> Tensor:
    """A convolution and its LeakyReLU."""
    return F.leaky_relu(convolve(maps, kernel, stride), 0.1, inplace=True)


def ungroup(weights: Weights, name: str) -> Kernel:
    """A convolution in three groups and its channel shuffle as one full convolution, which is faster on a GPU."""
    groups = weights[f"{name}.weight"].chunk(3)
    blocks = [F.pad(group, (0, 0, 0, 0, 32 * place, 64 - 32 * place)) for place, group in enumerate(groups)]
    return channels_last(torch.stack(blocks, 1).flatten(0, 1)), weights[f"{name}.bias"].view(3, 32).T.flatten()


def encode(weights: Weights, images: Tensor) -> dict[int, Tensor]:
    """The features of images (2B,3,H,W) by their level."""
    centred = to_nhwc(images - images.mean((1, 2, 3), keepdim=True))
    maps, levels = pad_to_eight(centred, weights["pconv1_1.0.weight"].dtype), {}
    for level, count in (1, 2), (2, 3), (3, 3):
        for number in range(1, count + 1):
            maps = activate(maps, kernel_of(weights, f"pconv{level}_{number}.0"), 2 if number == 1 else 1)
        levels[level] = maps
    for level in range(4, COARSEST + 1):
        odd = [side % 2 for side in maps.shape[2:]]
        window, maps = [2 + one for one in odd], maps.contiguous() if any(odd) else maps
        maps = levels[level] = channels_last(F.avg_pool2d(maps, window, 2, odd, count_include_pad=False))
    return levels


def decode(weights: Weights, level: int, features: Tensor, flow: Tensor) -> Tensor:
    """A level's correction (B,H,W,2) of a flow of that shape, both in the images' pixels."""
    first, second = to_nhwc(features).float().chunk(2)
    both = torch.stack([first, warp(second, flow.detach() / 2**level, False) if level < COARSEST else second])
    both = both - both.mean((0, 2, 3), keepdim=True)
    squares = both.square().mean(4, keepdim=True)
    both = both * (squares + 0.1 * squares.mean((0, 2, 3), keepdim=True) + 1e-8).rsqrt()
    costs = to_nchw(F.leaky_relu(correlate(both), 0.1).to(features.dtype))
    context = activate(features.chunk(2)[0], kernel_of(weights, f"rconv{level}.0"))
    name, listed = f"decoder{level}.conv", len(DISPLACEMENTS)
    of_costs, others = weights[f"{name}1.0.weight"].tensor_split([listed], 1)
    weight = concatenate(F.pad(of_costs, (0, 0, 0, 0, 0, COSTS - listed)), F.pad(others, (0, 0, 0, 0, 0, 6)))
    maps = concatenate(costs, context, pad_to_eight(flow / FastFlowNet.div_flow, features.dtype))
    maps = activate(maps, (weight, weights[f"{name}1.0.bias"]))
    for number in range(2, 7):
        maps = activate(maps, (ungroup if number < 5 else kernel_of)(weights, f"{name}{number}.0"))
    return FastFlowNet.div_flow * to_nhwc(convolve(maps, kernel_of(weights, f"{name}7")))[..., :2].float()


def estimate(weights: Weights, images: Tensor) -> list[Tensor]:
    """The flows (B,2,h,w) of all levels in the images' pixels. The images are (2B,3,H,W), the first frames first."""
    levels = encode(weights, images)
    flows: list[Tensor] = []
    for level in range(COARSEST, FINEST - 1, -1):
        height, width = levels[level].shape[2:]
        if flows:
            x, y = F.interpolate(flows[-1], (height, width), mode="bilinear").unbind(1)
            flow = torch.stack([x * (width / (width + width % 2)), y * (height / (height + height % 2))], 3)
        else:
            flow = images.new_zeros(len(images) // 2, height, width, 2)
        flows.append(to_nchw(flow + decode(weights, level, levels[level], flow)).contiguous())
    return flows


def loss(weights: Weights, images: Tensor, truth: Tensor) -> tuple[Tensor, Tensor]:
    """The loss, and each pair's error. A root of that error lets slow scenes count beside fast ones."""
    *coarse, finest = estimate(weights, images)
    truth = F.avg_pool2d(truth, 2)
    errors = [pair_errors(F.interpolate(finest, scale_factor=2, mode="bilinear"), truth)]
    truth = F.avg_pool2d(truth, 2)
    for flow in reversed(coarse):
        truth = F.adaptive_avg_pool2d(truth, (flow.shape[2], flow.shape[3]))
        errors.insert(0, pair_errors(flow, truth))
    terms = [share * (one + added).sqrt().mean() for one, (share, added) in zip(errors, LEVEL_LOSSES, strict=True)]
    return torch.stack(terms).sum(), errors[-1].detach()


def make_loss(compiler: Callable[[Callable], Callable]) -> Callable[[Weights, Tensor, Tensor], tuple[Tensor, Tensor]]:
    """The `loss`, compiled whole."""
    return compiler(loss)
