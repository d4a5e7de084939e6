"""Weights of a convolution without gradients: copied from a narrower one, or found by least squares."""

from collections.abc import Sequence
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

RIDGE = 1e-3  # of the inputs' median variance: large weights that cancel would not survive half precision or training
SAMPLES = 50  # pixels for each unknown, at most
Channels = Sequence[int] | None


def embed(layer: Any, source: Any, outputs: Channels = None, inputs: Channels = None) -> None:
    """Let `outputs` compute what `source` does, of `inputs`; both are by default the first channels."""
    rows = torch.tensor(outputs or range(source.out_channels))
    layer.weight[rows] = 0
    layer.weight[rows[:, None], torch.tensor(inputs or range(source.in_channels))] = source.weight
    layer.bias[rows] = source.bias


def patches(layer: Any, maps: Tensor, pixels: Tensor) -> Tensor:
    """What the layer sees of maps (C,H,W) at some pixels of its output, a row for each."""
    windows = F.pad(maps, [side for side in layer.padding[::-1] for _ in range(2)])
    for axis, (size, stride) in enumerate(zip(layer.kernel_size, layer.stride, strict=True), start=1):
        windows = windows.unfold(axis, size, stride)
    return windows.movedim(0, 2)[pixels // windows.shape[2], pixels % windows.shape[2]].flatten(1)


def regression(x: Tensor, y: Tensor, ridge: float = RIDGE) -> tuple[Tensor, Tensor]:
    """Weights (K,C) and biases that best give the rows y (N,K) of the rows x (N,C)."""
    mean = x.mean(0)
    x = x - mean
    gram = (x.T @ x).double()
    variances = gram.diagonal()
    variances += ridge * variances[variances >= 1e-4 * variances.mean()].median() + 1e-5 * variances + 1e-6
    weight = torch.linalg.solve(gram, (x.T @ (y - y.mean(0))).double()).T.float()
    return weight, y.mean(0) - weight @ mean


def fit(layer: Any, maps: Tensor, wanted: Tensor, outputs: Channels = None, ridge: float = RIDGE) -> None:
    """Let `outputs` (by default the first) give `wanted` (B,K,h,w) of `maps` as nearly as they can."""
    count = -(-SAMPLES * layer.weight[0].numel() // len(maps))
    chosen = [torch.randperm(wanted[0, 0].numel())[:count] for _ in maps]
    x = torch.cat([patches(layer, one, pixels) for one, pixels in zip(maps, chosen, strict=True)])
    y = torch.cat([one.flatten(1).T[pixels] for one, pixels in zip(wanted, chosen, strict=True)])
    rows = list(outputs or range(y.shape[1]))
    weight, layer.bias[rows] = regression(x, y, ridge)
    layer.weight[rows] = weight.unflatten(1, layer.weight.shape[1:])


def first_channels(count: int, *maps: Tensor) -> Tensor:
    """So many of the maps' channels."""
    return torch.cat(maps, 1)[:, :count]
