"""Binning, and a pyramid whose levels may have odd sides, in forms that also export for frames of any size."""

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.geometry import is_any_size, resize_flow, vector


def binned(images: Tensor, binning: int) -> Tensor:
    """The means of so many pixels a side of images in [0,1], rounded to bytes as in the core; a gradient passes."""
    if binning == 1:
        return images
    means = F.avg_pool2d(images, binning)
    rounded = (255 * means + (0.5 + 2**-7)).floor() / 255  # a half goes up, whatever the floats have made of it
    return means + (rounded - means).detach() if means.requires_grad else rounded


def pooled(maps: Tensor) -> Tensor:
    """F.adaptive_avg_pool2d to half of the size, rounded up: the means of two cells, and along an odd side of three."""
    if is_any_size(maps):
        return pooled_rows(pooled_rows(maps).transpose(2, 3)).transpose(2, 3)
    odd = [int(side) % 2 for side in maps.shape[-2:]]
    if any(odd) and maps.requires_grad:  # with padding and channels last, CUDA's gradient is wrong (pytorch#188344)
        maps = maps.contiguous()
    return F.avg_pool2d(maps, [2 + one for one in odd], 2, odd, count_include_pad=False)


def pooled_rows(maps: Tensor) -> Tensor:
    """The same of the rows alone, as a product with a matrix."""
    old, new = maps.shape[2], (maps.shape[2] + 1) // 2
    rows, middles = (torch.arange(count, device=maps.device).to(maps.dtype) + 1 for count in (old, new))
    after = rows - 2 * middles[:, None]
    shares = (after + 2 + vector([2 * new - old], maps)).clamp(0, 1) * (1 - after).clamp(0, 1)
    return (shares / shares.sum(1, keepdim=True)) @ maps


def on_grid(coarser: Tensor, doubled: Tensor, maps: Tensor) -> Tensor:
    """A flow in units of the frame on the grid of `maps`: the `doubled` one if that fits, or else interpolated."""
    height, width = maps.shape[-2:]
    if not is_any_size(maps):
        return doubled if doubled.shape[-2:] == (height, width) else resize_flow(coarser / 2, (height, width))
    sides, halves = (vector([one.shape[3], one.shape[2]], coarser).view(1, 2, 1, 1) for one in (maps, coarser))
    is_odd = (2 * halves - sides).sum().clamp(max=1)
    even, odd = (F.interpolate(one, (height, width), mode="bilinear") for one in (doubled, coarser))
    return torch.lerp(even, odd * sides / (2 * halves), is_odd)
