"""The small RAFT's encoder in the first channels of the full one's."""

from itertools import pairwise
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.networks.raft_encoder import normalized
from scripts.make_weights.students.layers import embed, first_channels, fit


def blocks(encoder: Any) -> list[Any]:
    """Its six residual blocks."""
    return [*encoder.layer1, *encoder.layer2, *encoder.layer3]


def solve_blocks(encoder: Any, small: Any, images: Tensor) -> tuple[Tensor, Tensor]:
    """Fit all but the last layer, each to what those before it really give; that layer's input, and its target."""
    embed(encoder.conv1, small.conv1)
    for weight in encoder.conv1.parameters():
        copied, spare = weight.chunk(2)
        spare.copy_(-copied)  # what the ReLU cuts off
    x, wanted = (normalized(one.conv1, one.norm1, images) for one in (encoder, small))
    for block, bottleneck in zip(blocks(encoder), blocks(small), strict=True):
        solve_block(block, bottleneck, x, wanted)
        x, wanted = block(x), bottleneck(wanted)
    return x, small.conv2(wanted)


def solve_block(block: Any, bottleneck: Any, x: Tensor, theirs: Tensor) -> None:
    """Two layers in place of three.

    The first holds the bottleneck's first, at each phase of a stride, so the second could give all the rest but for
    the ReLU in the middle. The first's spare channels estimate what that ReLU cuts off.
    """
    first = bottleneck.norm1(bottleneck.conv1(theirs))
    middle = bottleneck.norm2(bottleneck.conv2(first.relu()))
    last = bottleneck.norm3(bottleneck.conv3(middle.relu()))
    width, stride = block.conv1.out_channels, block.conv1.stride[0]
    fit(block.conv1, x, first_channels(width, F.pixel_unshuffle(first, stride), -middle, middle, last, -last))
    spare = first_channels(width - last.shape[1], middle, -middle, -last)
    fit(block.conv2, normalized(block.conv1, block.norm1, x), torch.cat([last, spare], 1))
    if stride > 1:
        fit(block.shortcut[0], x, torch.cat([bottleneck.shortcut(theirs), spare], 1))


def measure_statistics(encoder: Any, images: Tensor) -> None:
    """Give the BatchNorms the statistics of these images, and the weights with which they still compute the same."""

    def measure(norm: Any, maps: Tensor) -> None:
        scale, shift = (one[0] for one in norm.factors(maps))
        variance, mean = torch.var_mean(maps, (0, 2, 3))
        norm.running_mean, norm.running_var = mean, variance + 1e-3
        norm.weight.copy_(scale * (norm.running_var + norm.eps).sqrt())
        norm.bias.copy_(shift + scale * mean)

    layers = [layer for layer in encoder.modules() if not list(layer.children())]
    norms = {a: b for a, b in pairwise(layers) if isinstance(b, torch.nn.BatchNorm2d)}
    hooks = [layer.register_forward_hook(lambda one, _, maps: measure(norms[one], maps)) for layer in norms]
    encoder(images)
    for hook in hooks:
        hook.remove()
