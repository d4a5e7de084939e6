"""The local cost volume on a GPU, forward and backward, for the displacements asked for alone. Needs Triton.

A program keeps its tile of image 1 in registers and reads the shifted tiles of image 2 around it, which the cache
serves. It loops over a table of displacements, so FastFlowNet's 53 of 81 cost 53; unrolled, they would take many
seconds to compile. Features may lie in memory in any order; with their channels last they are read in the longest
pieces.
"""

from functools import cache

import torch
import triton
import triton.language as tl
from torch import Tensor

from mdflow.kernels.banded_correlation import banded_correlation
from mdflow.kernels.native import require, require_one_shape
from mdflow.kernels.operators import operator
from mdflow.kernels.triton_tiles import DEVICES, OPTIONS, inside, tile_pixels, tiles
from mdflow.kernels.twice import recorded_gradients

TILE_VALUES = 2048  # pixels × channels of a tile, what a program's registers hold


def triton_correlation(features1: Tensor, features2: Tensor, displacements: list[tuple[int, int]]) -> Tensor:
    """Means over channels (B,K,H,W) of features1 (B,C,H,W) times features2 at each of K displacements (dy, dx).

    As mdflow.ops.correlation.local_correlation; summed in float32, or float64 for such features.
    """
    return correlate(features1, features2, [dy for dy, _ in displacements], [dx for _, dx in displacements])


def new_cost(features1: Tensor, features2: Tensor, rows: list[int], columns: list[int]) -> Tensor:
    """Room for the costs."""
    batch, _, height, width = features1.shape
    kind = torch.promote_types(features1.dtype, torch.float32)
    return features1.new_empty(batch, len(rows), height, width, dtype=kind)


@operator(new_cost, DEVICES)
def correlate(features1: Tensor, features2: Tensor, rows: list[int], columns: list[int]) -> Tensor:
    """triton_correlation as an operator, which torch.compile calls as it is."""
    require_one_shape(features1, features2)
    cost = new_cost(features1, features2, rows, columns)
    grid, constants = launch(features1, rows, columns)
    with torch.cuda.device_of(cost):  # Triton launches on the current device
        cost_tile[grid](
            features1, features2, cost, features1.stride(), features2.stride(), *cost.shape[2:], **constants
        )
    return cost


@operator(lambda gradient, one, other, *_: (torch.empty_like(one), torch.empty_like(other)), DEVICES)
def correlate_backward(
    gradient: Tensor, features1: Tensor, features2: Tensor, rows: list[int], columns: list[int]
) -> tuple[Tensor, Tensor]:
    """The gradients of both features from that of their cost.

    Each pixel collects its own: of image 1 from the pixels that it was compared with, of image 2 from those that were
    compared with it.
    """
    require_one_shape(features1, features2)
    require("a gradient", gradient, (len(features1), len(rows), *features1.shape[2:]), gradient.dtype)
    gradient = gradient.contiguous()
    result1, result2 = torch.empty_like(features1), torch.empty_like(features2)
    back = [-row for row in rows], [-column for column in columns]
    for other, result, steps, shifted in (
        (features2, result1, (rows, columns), False),
        (features1, result2, back, True),
    ):
        grid, constants = launch(result, *steps)
        strides = other.stride(), result.stride()
        with torch.cuda.device_of(result):
            gradient_tile[grid](gradient, other, result, *strides, *result.shape[2:], SHIFTED=shifted, **constants)
    return result1, result2


def _save(ctx, inputs: tuple, output: Tensor) -> None:
    features1, features2, ctx.rows, ctx.columns = inputs
    ctx.save_for_backward(features1, features2)


def _differentiate(context, gradient: Tensor) -> tuple[Tensor, Tensor, None, None]:
    features1, features2 = context.saved_tensors
    if torch.is_grad_enabled():
        listed = list(zip(context.rows, context.columns, strict=True))
        back1, back2, _ = recorded_gradients(banded_correlation, (features1, features2, listed), gradient)
    else:
        back1, back2 = correlate_backward(gradient, features1, features2, context.rows, context.columns)
    return back1, back2, None, None


torch.library.register_autograd("mdflow::correlate", _differentiate, setup_context=_save)


def launch(features: Tensor, rows: list[int], columns: list[int]) -> tuple[tuple[int, int], dict[str, object]]:
    """The grid of programs over features (B,C,H,W), and the keywords that both kernels take."""
    batch, channels, height, width = features.shape
    block = triton.next_power_of_2(channels)
    pixels = max(TILE_VALUES // block, 4)
    tile_width = triton.next_power_of_2(round(pixels**0.5))
    tile_height = pixels // tile_width
    constants = {
        "CHANNELS": channels,
        "BLOCK": block,
        "TILE_HEIGHT": tile_height,
        "TILE_WIDTH": tile_width,
        "COUNT": len(rows),
        "displacements": _table(tuple(rows), tuple(columns), features.is_cuda).to(features.device, non_blocking=True),
    }
    return (tiles(height, width, tile_height, tile_width), batch), constants | OPTIONS


@cache
def _table(rows: tuple[int, ...], columns: tuple[int, ...], pinned: bool) -> Tensor:
    """The displacements (2,K) on the host: one that was kept on a GPU might lie in the pool of a CUDA graph."""
    return torch.tensor([rows, columns], dtype=torch.int32, device="cpu", pin_memory=pinned)


@triton.jit
def cost_tile(
    features1,
    features2,
    cost,
    strides1,
    strides2,
    height,
    width,
    displacements,
    CHANNELS: tl.constexpr,
    BLOCK: tl.constexpr,
    TILE_HEIGHT: tl.constexpr,
    TILE_WIDTH: tl.constexpr,
    COUNT: tl.constexpr,
):
    """The costs of one tile of one image, all displacements."""
    y, x = tile_pixels(width, TILE_HEIGHT, TILE_WIDTH)
    one = load_vectors(features1, strides1, y, x, height, width, CHANNELS, BLOCK, cost)
    for number in range(COUNT):
        dy, dx = tl.load(displacements + number), tl.load(displacements + COUNT + number)
        other = load_vectors(features2, strides2, y + dy, x + dx, height, width, CHANNELS, BLOCK, cost)
        where = costs_at(y, x, number, height, width, COUNT)
        tl.store(cost + where, tl.sum(one * other, axis=1) / CHANNELS, mask=inside(y, x, height, width))


@triton.jit
def gradient_tile(
    gradient,
    features,
    result,
    strides,
    result_strides,
    height,
    width,
    displacements,
    CHANNELS: tl.constexpr,
    BLOCK: tl.constexpr,
    TILE_HEIGHT: tl.constexpr,
    TILE_WIDTH: tl.constexpr,
    COUNT: tl.constexpr,
    SHIFTED: tl.constexpr,
):
    """The gradient of one tile of one image from the other image's features, all displacements.

    SHIFTED: the costs in question are those of the other image's pixels, as they are for image 2.
    """
    y, x = tile_pixels(width, TILE_HEIGHT, TILE_WIDTH)
    total = tl.zeros((TILE_HEIGHT * TILE_WIDTH, BLOCK), gradient.dtype.element_ty)
    for number in range(COUNT):
        dy, dx = tl.load(displacements + number), tl.load(displacements + COUNT + number)
        other_y, other_x = y + dy, x + dx
        other = load_vectors(features, strides, other_y, other_x, height, width, CHANNELS, BLOCK, gradient)
        cost_y, cost_x = (other_y, other_x) if SHIFTED else (y, x)
        where = costs_at(cost_y, cost_x, number, height, width, COUNT)
        weight = tl.load(gradient + where, mask=inside(cost_y, cost_x, height, width), other=0.0)
        total += weight[:, None] * other
    channel = tl.arange(0, BLOCK)
    mask = inside(y, x, height, width)[:, None] & (channel < CHANNELS)[None, :]
    tl.store(result + vectors_at(result_strides, y, x, BLOCK), total / CHANNELS, mask=mask)


@triton.jit
def costs_at(y, x, number, height, width, COUNT: tl.constexpr):
    """Where the costs of pixels at a displacement lie in (B,K,H,W) of this program's image."""
    image = tl.program_id(1).to(tl.int64) * COUNT + number
    return image * height * width + y * width + x


@triton.jit
def vectors_at(strides, y, x, BLOCK: tl.constexpr):
    """Where the feature vectors (pixels, BLOCK) of pixels lie in this program's image."""
    start = tl.program_id(1).to(tl.int64) * strides[0]
    return start + (y * strides[2] + x * strides[3])[:, None] + (tl.arange(0, BLOCK) * strides[1])[None, :]


@triton.jit
def load_vectors(features, strides, y, x, height, width, CHANNELS: tl.constexpr, BLOCK: tl.constexpr, like):
    """The feature vectors (pixels, BLOCK) of pixels in the type of `like`; zero outside the image."""
    mask = inside(y, x, height, width)[:, None] & (tl.arange(0, BLOCK) < CHANNELS)[None, :]
    return tl.load(features + vectors_at(strides, y, x, BLOCK), mask=mask, other=0.0).to(like.dtype.element_ty)
