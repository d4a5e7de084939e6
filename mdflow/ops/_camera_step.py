"""The camera step: a flow takes the camera's motion wherever the frames do not speak against it.

A codec copies blank blocks in place, so the sky of a pan seems to stand still. Like windows match one period off. On a
blank wall a network guesses. The motion that most of the texture follows mends all three, and a fixed camera is the
case of no motion. core/src/pipeline/camera_step.h computes the same.

Stored heads and refiners take this step, so its numbers must not change. The frames are compared on cells of 4 pixels,
and all else lies on cells of 8; with larger cells it is as if the frames were binned. Lengths are |dx| + |dy| in
pixels. A pair of numbers is a ramp: it counts from the first on, and fully from the second. No branch depends on a size
or a value, so that the step can be exported.
"""

from itertools import product
from typing import NamedTuple

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops._evidence import shifted, with_margin
from mdflow.ops._fixed import Fixed, Mix
from mdflow.ops.geometry import _is_exporting, coordinate_grid, enlarge, target_points, warp

CELL = 4
FEWEST = 8  # such cells a side: smaller frames go without the step
TINY = 2**-14  # the least normal number of float16
TEXTURE = 0.4, 8  # gray levels from one cell of 4 pixels to the next

# Where so much of the texture stands, within so many pixels, only that is fitted: a crowd would bend the model.
STANDING, STANDS = (0.35, 0.45), (0.3, 0.6)
SCALES = 8, 3, 1, 0.5  # pixels from the last fit, at which a cell has a quarter of its weight in the next
DAMPING = 1e-4  # keeps at zero what the texture does not determine
# For u and v, the model's eight terms as signed places, from 1 on, in (1, x, y, x², xy, y²): two shifts, zoom, roll,
# the perspective of a pan and of a tilt, stretch and shear. It is the flow of a turning camera, and of any plane.
MODEL = (1, 0), (0, 1), (2, 3), (-3, 2), (4, 5), (5, 6), (2, -3), (3, 2)
model_terms = Mix([np.sign(place) * np.eye(7)[abs(place), 1:] for term in MODEL for place in term])
IDENTITY = Fixed(np.eye(8, 9))

FOLLOWS, FOLLOWS_SHARE = 0.6, 0.03  # a cell follows the camera within so many pixels, plus this share of its speed
DRIFTS = 0.03, 0.06  # pixels, on the texture: a slower fit is noise, which would grow towards a blank sky
MOVES = 0.1, 0.3  # pixels, of the camera
AGREED, AGREED_IF_FIXED = (0.6, 0.75), (0.45, 0.6)  # the share of the texture that follows it
EXTENT = 0.1, 0.2  # the variance of that texture's places, of -1 to 1: one thing before a blank wall is no camera
# A road or a floor follows the model too, but the sky above it does not. A turn has little of these terms.
deformation, TURN = Mix([[0, 0, 0, 0, 0.3, 0.3, 1, 1]]), (0.6, 0.3)

# Gray levels by which the camera must match worse to be wrong; more where a codec may have held the flow back.
MARGIN, CODEC_MARGIN = 0.15, 1.0
MARGIN_A_PIXEL = 0.2  # at most, of the distance from the camera: a slow faint thing cannot show more
DETOUR = 0.4, 0.8  # how far a flow lies off the line from zero to the camera's, over its distance from the camera's
CURVED, MOST_CURVED = 0.5, 6  # interpolation misses by this share of a pattern's curvature, up to so many gray levels
ALIKE = 0.5, 0.25  # how far two cells' flows are apart, as a share of the first one's distance from the camera's
ALIKE_GRAY = 32, 16  # and their gray levels
REACHES = 32, 16, 8, 4, 2, 1  # cells between those that are averaged, in each pass
SUPPORT = 0.0075, 0.015  # the mean vote of a thing: its outline against its area
OUTVOTED = 120  # gray levels more of margin, for each vote by which like cells prefer the camera


class Camera(NamedTuple):
    """A fitted camera on cells of 8 pixels: its `flow` (B,2,h,w), and two numbers (B,1,1,1) of each pair.

    trust: from 0 to 1. scatter: how far the texture that follows it lies from it, in pixels.
    """

    flow: Tensor
    trust: Tensor
    scatter: Tensor


class Pattern(NamedTuple):
    """Frame 1 on cells of 8 pixels, each (B,1,h,w): its gray level, its texture from 0 to 1, and its curvature."""

    gray: Tensor
    texture: Tensor
    curvature: Tensor


def with_camera_motion(flow: Tensor, finer: int, gray1: Tensor, gray2: Tensor) -> Tensor:
    """A flow (B,2,h,w), in its own cells, after the camera step. A gradient passes where the flow is kept.

    The frames' gray levels (B,1,·,·) go from 0 to 255. The flow's cells are `finer` than theirs by a power of two.
    """
    cell = CELL / finer
    fine = cell * flow.detach()
    for _ in range(finer.bit_length() - 1):
        fine = halved(fine)
    padded = with_margin(gray1, 1)
    steps = [shifted(padded, *way) - gray1 for way in ((1, 0), (0, 1), (-1, 0), (0, -1))]
    slopes = halved(steps[0].abs() + steps[1].abs())
    curvature = halved((steps[0] + steps[2]).abs() + (steps[1] + steps[3]).abs())
    own, texture = halved(fine), ramp(slopes, *TEXTURE).square()
    camera = fitted_camera(own, texture)
    costs = mismatches(gray1, gray2, like(enlarge(camera.flow, 2), fine), fine)
    share = camera.trust * replaced(own, camera, Pattern(halved(gray1), texture, curvature), *costs)
    taken = like(enlarge(torch.cat([share * camera.flow / cell, share], 1), 2 * finer), flow)
    return flow * (1 - taken[:, 2:]) + taken[:, :2]


def fitted_camera(flow: Tensor, texture: Tensor) -> Camera:
    """The camera that most of the texture (B,1,h,w) follows in a flow, by reweighted least squares."""
    places = places_in(flow)
    last = places.amax((2, 3), keepdim=True)
    places = (2 * places - last) / (last.amax(1, keepdim=True) + 1)
    x, y = places.chunk(2, 1)
    terms = model_terms(torch.cat([torch.ones_like(x), x, y, x * x, x * y, y * y], 1).flatten(2))
    moving = ramp(length(flow), *STANDS)
    is_fixed = ramp(1 - mean(texture * moving) / (mean(texture) + TINY), *STANDING)
    factors = fitted_factors(flow, texture * (1 - is_fixed * moving), terms.unflatten(2, places.shape[2:]))
    camera = (factors.transpose(1, 2) @ terms.reshape(1, 8, -1)).view_as(flow)
    camera = camera * ramp(mean(texture * length(camera)) / (mean(texture) + TINY), *DRIFTS)

    apart, speed = length(flow - camera), mean(length(camera))
    follows = texture * (2 - apart / (FOLLOWS + FOLLOWS_SHARE * speed)).clamp(0, 1)
    amount = mean(follows) + TINY
    agreed, middle = amount / (mean(texture) + TINY), mean(follows * places) / amount
    extent = (mean(follows * (places - middle).square()) / amount).sum(1, keepdim=True)
    turns = ramp(deformation(factors.abs())[..., None] / (speed + 1), *TURN)
    moves, if_moving = ramp(speed, *MOVES), ramp(agreed, *AGREED) * ramp(extent, *EXTENT) * turns
    trust = moves * if_moving + (1 - moves) * ramp(agreed, *AGREED_IF_FIXED)
    return Camera(camera, trust, mean(follows * apart) / amount)


def fitted_factors(flow: Tensor, texture: Tensor, terms: Tensor) -> Tensor:
    """The factors (B,8,1) of the model's terms (1,16,h,w), from every other row and column.

    Each round solves for what the rounds before have left, so that rounding errors do not stay.
    """
    left, texture, terms = (one[..., ::2, ::2].flatten(2) for one in (flow, texture, terms))
    terms, identity = terms.reshape(1, 8, -1), IDENTITY.like(flow)
    weight, changes = texture, []
    for scale in (*SCALES, None):
        weight = weight / (weight.sum(2, keepdim=True) + TINY)
        weighted = terms * torch.cat([weight, weight], 2)
        rows = torch.cat([weighted @ terms.transpose(1, 2), weighted @ left.flatten(1)[..., None]], 2)
        rows = rows + DAMPING * identity
        for i in range(8):  # Gauss-Jordan, since ONNX has no solver
            pivot = rows[:, i : i + 1]
            rows = rows - (rows[..., i : i + 1] - identity[:, i : i + 1]) * (pivot / pivot[..., i : i + 1])
        changes.append(rows[..., 8:])
        if scale:
            left = left - (changes[-1].transpose(1, 2) @ terms).view_as(left)
            weight = texture / (1 + (left / scale).square().sum(1, keepdim=True)).square()
    return torch.cat(changes, 2).sum(2, keepdim=True)


def mismatches(gray1: Tensor, gray2: Tensor, *flows: Tensor) -> tuple[Tensor, ...]:
    """For each flow on cells of 4, how much the frames differ along it, apart from their light; on cells of 8.

    Where any of the flows leaves the frame, none has a mismatch.
    """
    places = places_in(flows[0])
    behind = places - places.amax((2, 3), keepdim=True)
    beyond = torch.cat([(behind + flow / CELL).maximum(-places - flow / CELL) for flow in flows], 1)
    changes = gray1 - torch.cat([warp(gray2, flow / CELL, "border") for flow in flows], 1)
    changes = changes - F.avg_pool2d(with_margin(changes, 2), 5, 1)
    return halved(changes.abs() * (1 - beyond.amax(1, keepdim=True)).clamp(0, 1)).chunk(len(flows), 1)


def replaced(own: Tensor, camera: Camera, pattern: Pattern, its: Tensor, ours: Tensor) -> Tensor:
    """The share (B,1,h,w) of each cell's `own` flow that gives way; `its` and `ours` are the mismatches of the two.

    A cell keeps its flow if the camera clearly matches worse there or beside it. It also keeps it if that is so in
    enough of the cells that move like it: the outline of a plain thing speaks for its inside, but a bird not for the
    sky. Texture keeps what lies within a pixel of the camera, which cells of 4 pixels are too coarse to judge.
    """
    way, (gray, texture, curvature) = own - camera.flow, pattern
    apart = length(way)
    detour = (length(own) + apart - length(camera.flow)) / (apart + TINY)
    margin = CODEC_MARGIN + (MARGIN - CODEC_MARGIN) * ramp(detour, *DETOUR)
    margin = margin.minimum(MARGIN + MARGIN_A_PIXEL * apart)
    worse = its - ours.maximum((CURVED * curvature).clamp(max=MOST_CURVED) * ramp(apart, 0, 2 * CELL))
    against = ramp(worse / margin, 1.5, 3) * ramp(apart / (camera.scatter + TINY), 1, 2)
    votes = mean_of_like_cells(against - ramp(ours - 1.5 * its, 0.5, 1), way, gray)
    kept = ramp(votes, *SUPPORT).maximum(ramp(worse / (margin + OUTVOTED * (-votes).relu()), 1, 2))
    return ramp(apart / (camera.scatter + texture + TINY), 1, 2) * (1 - dilated(kept))


def mean_of_like_cells(values: Tensor, way: Tensor, gray: Tensor) -> Tensor:
    """Values (B,1,h,w), averaged over the cells near and far of a like `gray` and a like `way` from the camera.

    It is an edge-avoiding à-trous filter (Dammertz et al., HPG 2010).
    """
    own, unit = way.flatten(2)[:, None], (length(way) + TINY).flatten(2)
    for reach in REACHES:
        padded = F.pad(torch.cat([way, gray, values], 1), (reach,) * 4)
        around = [shifted(padded, reach * x, reach * y, reach) for y, x in product((-1, 0, 1), repeat=2)]
        others = torch.cat(around, 1).flatten(2).unflatten(1, (9, 4))
        alike = ramp((others[:, :, :2] - own).abs().sum(2) / unit, *ALIKE)
        alike = alike * ramp((others[:, :, 2] - gray.flatten(2)).abs(), *ALIKE_GRAY)
        values = ((alike * others[:, :, 3]).sum(1) / alike.sum(1)).view_as(gray)
    return values


def places_in(flow: Tensor) -> Tensor:
    """The column and the row of each cell, (1,2,h,w)."""
    if _is_exporting():
        return coordinate_grid(flow.shape[2], flow.shape[3], flow.device, torch.long).type_as(flow)
    return target_points(torch.zeros_like(flow[:1]))


def dilated(maps: Tensor) -> Tensor:
    """The largest of 3×3 cells."""
    padded = with_margin(maps, 1)
    lines = padded[..., :-2].maximum(padded[..., 1:-1]).maximum(padded[..., 2:])
    return lines[:, :, :-2].maximum(lines[:, :, 1:-1]).maximum(lines[:, :, 2:])


def ramp(values: Tensor, none: float, full: float) -> Tensor:
    """0 at the value `none` and beyond it, 1 at `full` and beyond it, and linear between."""
    return ((values - none) / (full - none)).clamp(0, 1)


def length(flow: Tensor) -> Tensor:
    """|dx| + |dy|, (B,1,h,w)."""
    return flow.abs().sum(1, keepdim=True)


def mean(maps: Tensor) -> Tensor:
    """Over all cells, (B,C,1,1)."""
    return maps.mean((2, 3), keepdim=True)


def halved(maps: Tensor) -> Tensor:
    """The means of 2×2 cells; a last row or column that is left over has its own."""
    return F.avg_pool2d(maps, 2, ceil_mode=True)


def like(maps: Tensor, other: Tensor) -> Tensor:
    """Maps without the rows and columns that `other` does not have."""
    return maps[..., : other.shape[2], : other.shape[3]]
