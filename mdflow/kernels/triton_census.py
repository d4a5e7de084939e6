"""The soft census distance on a GPU, forward and backward: one pass over the images, no maps. Needs Triton."""

import torch
import triton
import triton.language as tl
from torch import Tensor

from mdflow.kernels.census import SOFTNESS, TOLERANCE, plain_distance
from mdflow.kernels.native import require_gray
from mdflow.kernels.operators import operator
from mdflow.kernels.triton_tiles import DEVICES, OPTIONS, inside, tile_pixels, tiles
from mdflow.kernels.twice import recorded_gradients

TILE = 8, 32  # pixels of a program, high and wide
CONSTANTS = {"SOFTNESS": SOFTNESS, "TOLERANCE": TOLERANCE, "TILE_HEIGHT": TILE[0], "TILE_WIDTH": TILE[1]}


def new_gray(gray: Tensor, *_: object) -> Tensor:
    """Room for a result like this image."""
    return torch.empty_like(gray, memory_format=torch.contiguous_format)


@operator(new_gray, DEVICES)
def census_distance(gray1: Tensor, gray2: Tensor, radius: int) -> Tensor:
    """Σ Δd²/(0.1 + Δd²) over the window, (B,1,H,W) of such images in 0..255; see CensusDistance."""
    require_gray(gray1, gray2)
    gray1, gray2 = gray1.contiguous(), gray2.contiguous()
    distance = torch.empty_like(gray1)
    height, width = gray1.shape[2:]
    with torch.cuda.device_of(gray1):  # Triton launches on the current device
        distance_tile[grid(gray1)](gray1, gray2, distance, height, width, radius, **CONSTANTS, **OPTIONS)
    return distance


@operator(lambda gradient, gray, *_: new_gray(gray), DEVICES)
def census_gradient(gradient: Tensor, gray: Tensor, other: Tensor, radius: int) -> Tensor:
    """The gradient of `gray` from that of its distance to `other`; the distance is the same both ways round."""
    require_gray(gradient, gray, other)
    gradient, gray, other = gradient.contiguous(), gray.contiguous(), other.contiguous()
    result = torch.empty_like(gray)
    height, width = gray.shape[2:]
    with torch.cuda.device_of(gray):
        gradient_tile[grid(gray)](gradient, gray, other, result, height, width, radius, **CONSTANTS, **OPTIONS)
    return result


def _save(ctx, inputs: tuple, output: Tensor) -> None:
    gray1, gray2, ctx.radius = inputs
    ctx.save_for_backward(gray1, gray2)


def _differentiate(context, gradient: Tensor) -> tuple[Tensor | None, Tensor | None, None]:
    gray1, gray2 = context.saved_tensors
    if torch.is_grad_enabled():
        return recorded_gradients(plain_distance, (gray1, gray2, context.radius), gradient)
    needed1, needed2, _ = context.needs_input_grad
    return (
        census_gradient(gradient, gray1, gray2, context.radius) if needed1 else None,
        census_gradient(gradient, gray2, gray1, context.radius) if needed2 else None,
        None,
    )


torch.library.register_autograd("mdflow::census_distance", _differentiate, setup_context=_save)


def grid(gray: Tensor) -> tuple[int, int]:
    """Programs: tiles of an image, images."""
    batch, _, height, width = gray.shape
    return tiles(height, width, *TILE), batch


@triton.jit
def distance_tile(
    gray1,
    gray2,
    distance,
    height,
    width,
    RADIUS: tl.constexpr,
    SOFTNESS: tl.constexpr,
    TOLERANCE: tl.constexpr,
    TILE_HEIGHT: tl.constexpr,
    TILE_WIDTH: tl.constexpr,
):
    """The distance of one tile of one image."""
    y, x = tile_pixels(width, TILE_HEIGHT, TILE_WIDTH)
    image = tl.program_id(1).to(tl.int64) * height * width
    mine = inside(y, x, height, width)
    here = image + y * width + x
    centre1 = tl.load(gray1 + here, mask=mine, other=0.0)
    centre2 = tl.load(gray2 + here, mask=mine, other=0.0)
    total = tl.zeros_like(centre1)
    for dy in range(-RADIUS, RADIUS + 1):
        for dx in tl.static_range(-RADIUS, RADIUS + 1):
            known = inside(y + dy, x + dx, height, width)
            there = here + dy * width + dx
            step1 = tl.load(gray1 + there, mask=known, other=0.0) - centre1
            step2 = tl.load(gray2 + there, mask=known, other=0.0) - centre2
            soft1 = step1 * tl.rsqrt(step1 * step1 + SOFTNESS)
            soft2 = step2 * tl.rsqrt(step2 * step2 + SOFTNESS)
            squared = (soft1 - soft2) * (soft1 - soft2)
            total += tl.where(known, squared / (squared + TOLERANCE), 0.0)
    tl.store(distance + here, total, mask=mine)


@triton.jit
def gradient_tile(
    gradient,
    gray,
    other,
    result,
    height,
    width,
    RADIUS: tl.constexpr,
    SOFTNESS: tl.constexpr,
    TOLERANCE: tl.constexpr,
    TILE_HEIGHT: tl.constexpr,
    TILE_WIDTH: tl.constexpr,
):
    """The gradient of one tile of `gray`: each pixel is the centre of its window and in its neighbours' windows.

    Both ends of a step see the same term with the opposite sign, so their gradients add before it is computed.
    """
    y, x = tile_pixels(width, TILE_HEIGHT, TILE_WIDTH)
    image = tl.program_id(1).to(tl.int64) * height * width
    mine = inside(y, x, height, width)
    here = image + y * width + x
    centre = tl.load(gray + here, mask=mine, other=0.0)
    other_centre = tl.load(other + here, mask=mine, other=0.0)
    gradient_centre = tl.load(gradient + here, mask=mine, other=0.0)
    total = tl.zeros_like(centre)
    for dy in range(-RADIUS, RADIUS + 1):
        for dx in tl.static_range(-RADIUS, RADIUS + 1):
            known = inside(y + dy, x + dx, height, width)
            there = here + dy * width + dx
            step = tl.load(gray + there, mask=known, other=0.0) - centre
            other_step = tl.load(other + there, mask=known, other=0.0) - other_centre
            at_both = tl.load(gradient + there, mask=known, other=0.0) + gradient_centre
            scale = tl.rsqrt(step * step + SOFTNESS)
            difference = step * scale - other_step * tl.rsqrt(other_step * other_step + SOFTNESS)
            below = difference * difference + TOLERANCE
            # d(Δ²/(c + Δ²))/dΔ = 2cΔ/(c + Δ²)², and s'(t) = 0.81/(0.81 + t²)^1.5
            slope = 2 * TOLERANCE * SOFTNESS * difference / (below * below) * scale * scale * scale
            total -= tl.where(known, slope * at_both, 0.0)
    tl.store(result + here, total, mask=mine)
