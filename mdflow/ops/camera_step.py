"""The camera step: a flow takes the motion of a moving camera where the frames show one of two faults.

A codec copies blank blocks in place, so the sky of a pan seems to stand still. Like windows match one period off.
Everywhere else the flow stays as it is. So it does before a fixed camera, unless most of the texture moves alike and
reaches across the frame, as a train does: that looks like a pan. core/src/pipeline/camera_step.h computes the same.

Stored heads and refiners take this step, so its numbers change only to correct a wrong result. The frames are compared
on cells of 4 pixels, and all else lies on cells of 8; with other cells it is as if the frames were resized. Lengths are
|dx| + |dy| in pixels. A pair of numbers is a ramp: it counts from the first on, and fully from the second. No branch
depends on a size or a value, so that the step can be exported.
"""

from itertools import product

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.evidence import shifted, with_margin
from mdflow.ops.fixed import Fixed, Mix
from mdflow.ops.geometry import coordinate_grid, enlarge, is_exporting, target_points, warp

CELL = 4
BINNED_CELL = 2  # in pixels of binned frames, where cells of 4 would blur like windows into one another
FEWEST = 8  # such cells a side: smaller frames go without the step
TINY = 2**-14  # the least normal number of float16
LARGEST = 2**14  # a larger correction is the overflow of a fit without a solution
TEXTURE = 0.4, 8  # gray levels from one cell of 4 pixels to the next

SCALES = 8, 3, 1, 0.5  # pixels from the last fit, at which a cell has a quarter of its weight in the next
DAMPING = 1e-4  # keeps at zero what the texture does not determine
# For u and v, the model's eight terms as signed places, from 1 on, in (1, x, y, x², xy, y²): two shifts, zoom, roll,
# the perspective of a pan and of a tilt, stretch and shear. It is the flow of a turning camera, and of any plane.
MODEL = (1, 0), (0, 1), (2, 3), (-3, 2), (4, 5), (5, 6), (2, -3), (3, 2)
model_terms = Mix([np.sign(place) * np.eye(7)[abs(place), 1:] for term in MODEL for place in term])
IDENTITY = Fixed(np.eye(8, 9))

FOLLOWS, FOLLOWS_SHARE = 0.6, 0.03  # a cell follows the camera within so many pixels, plus this share of its speed
MOVES = 0.5, 1  # pixels, of the camera
AGREED = 0.6, 0.75  # the share of the texture that follows it
EXTENT = 0.1, 0.2  # the variance of that texture's places, of -1 to 1: one thing before a blank wall is no camera
# A road or a floor follows the model too, but the sky above it does not. A turn has little of these terms.
deformation, TURN = Mix([[0, 0, 0, 0, 0.3, 0.3, 1, 1]]), (0.6, 0.3)

COPIED = 0.5, 0.8  # the share of a cell's pixels that are the same in both frames, which a sensor's noise prevents
# In a pan some row or column has no copied cell. Cars or parcels that move alike leave still ground in every one.
GAPS = 0.08, 0.02  # the copied share of the line that has the least
MIDDLE = 0.75  # the part of a line that counts, since a video may have black bars
BLANK = 3.5  # a codec does not overlook steeper slopes, in gray levels: if they stay in place, they do stand still
BETWEEN = 0.4  # this share of the way to a match that is one to four periods off is no match itself
RIDGE, RIDGE_LEVELS = 1.5, (0.5, 1)  # the mismatch there exceeds so many times the camera's by so many gray levels
INTERPOLATION, MOST_INTERPOLATION = 0.3, 6  # it misses by this share of the slopes, up to so many gray levels
CLEAR = 4, 8  # the camera's squared mismatch at which a cell and its neighbours keep their flow, whatever others vote
MOST_MISMATCH = 8  # gray levels: so one cell of an outline outvotes up to 64 of the inside
ALIKE = 0.5, 0.25  # how far two cells' flows are apart, as a share of the first one's distance from the camera's
ALIKE_GRAY = 32, 16  # and their gray levels
REACHES = 32, 16, 8, 4, 2, 1  # cells between those that are averaged, in each pass
SUPPORT = 0.05, 0.15  # the mean vote of like cells, at which they give way
NEAR = 0.2  # pixels from the camera within which a flow is kept; in full texture one more


def with_camera_motion(flow: Tensor, finer: int, gray1: Tensor, gray2: Tensor, unchanged: Tensor) -> Tensor:
    """A flow (B,2,h,w), in its own cells, after the camera step. A gradient passes as it does without the step.

    The frames' gray levels (B,1,·,·) go from 0 to 255. The flow's cells are `finer` than theirs by a power of two.
    `unchanged` is the frames' `unchanged_share`.
    """
    cell, given = CELL / finer, flow.detach()
    fine = cell * given
    for _ in range(finer.bit_length() - 1):
        fine = halved(fine)
    own, (slopes, texture) = halved(fine), slopes_and_texture(gray1)
    camera, trust = fitted_camera(own, texture)
    way, its = own - camera, like(enlarge(camera, 2), fine)
    apart, costs = length(way), mismatches(gray1, gray2, its, its + BETWEEN * (fine - its))
    signs, against = evidence(copied := ramp(unchanged, *COPIED), slopes, apart, *costs)
    trust = trust * ramp(least_in_a_line(copied), *GAPS)
    # A cell on a fault's outline has a mixed flow, and so no like cells: it goes with its neighbours.
    share = trust * ramp(dilated(mean_of_like_cells(signs - against, way, halved(gray1))), *SUPPORT)
    differs = ramp(apart / (NEAR + texture), 1, 2)
    share = share * differs * (1 - dilated(differs * ramp(against, *CLEAR)))
    taken = like(enlarge(torch.cat([share * camera / cell, share], 1), 2 * finer), flow)
    return corrected(flow, taken[:, :2] - given * taken[:, 2:])


def slopes_and_texture(gray: Tensor) -> tuple[Tensor, Tensor]:
    """In each 2×2 cells of gray levels (B,1,h,w), their mean slope, and from 0 to 1 how far that counts as texture."""
    padded = with_margin(gray, 1)
    slopes = halved((shifted(padded, 1, 0) - gray).abs() + (shifted(padded, 0, 1) - gray).abs())
    return slopes, ramp(slopes, *TEXTURE).square()


def corrected(flow: Tensor, change: Tensor) -> Tensor:
    """A flow plus a change, with the gradient of the flow alone. A change that is no number is left out.

    One NaN in a flow spoils the whole fit. So does texture that leaves the model open, in 16 bits, where the damping
    rounds away. Neither pair has a camera to follow.
    """
    return flow + torch.where(change.abs() < LARGEST, change, 0).detach()


def unchanged_share(image1: Tensor, image2: Tensor, cell: int = CELL) -> Tensor:
    """In each 2×2 cells, the share (B,1,h,w) of the pixels that two images (B,3,H,W) of whole numbers have in common.

    A cell has so many pixels a side, and its first row is compared.
    """
    changed = (image1[:, :, ::cell] - image2[:, :, ::cell]).abs().sum(1, keepdim=True).clamp(max=1)
    return 1 - F.avg_pool2d(changed, (2, 2 * cell), ceil_mode=True)


def evidence(copied: Tensor, slopes: Tensor, apart: Tensor, its: Tensor, between: Tensor) -> tuple[Tensor, Tensor]:
    """Each cell's signs of a fault, and what speaks against the camera there; all are (B,1,h,w).

    `its` is the mismatch along the camera's flow, and `between` that on the way from there to the cell's own flow,
    which is so far `apart`. One sign is a `copied` cell that is blank. The other is a ridge between the two flows: the
    camera's is a match of its own, and not merely a place where a faint or straight pattern fits nearly as well.
    """
    signs = copied * (1 - slopes / BLANK).clamp(min=-1) + ramp(between - RIDGE * its, *RIDGE_LEVELS)
    excused = (INTERPOLATION * slopes).clamp(max=MOST_INTERPOLATION) * (apart / (2 * CELL)).clamp(max=1) * (1 - copied)
    return signs, (its - excused).clamp(0, MOST_MISMATCH).square()


def least_in_a_line(shares: Tensor) -> Tensor:
    """The least mean (B,1,1,1) of shares (B,1,h,w) along the MIDDLE of a row or of a column."""
    places = places_in(shares.expand(-1, 2, -1, -1))
    last = places.amax((2, 3), keepdim=True)
    across, down = ((2 * places - last).abs() < MIDDLE * (last + 1)).type_as(shares).chunk(2, 1)
    rows, columns = (
        (shares * part).mean(axis, True) / part.mean(axis, True) for part, axis in ((across, 3), (down, 2))
    )
    return least(rows).minimum(least(columns))


def fitted_camera(flow: Tensor, texture: Tensor) -> tuple[Tensor, Tensor]:
    """The flow of the camera that most of the texture (B,1,h,w) follows, and the trust (B,1,1,1) in it, from 0 to 1."""
    places = places_in(flow)
    last = places.amax((2, 3), keepdim=True)
    places = (2 * places - last) / (last.amax(1, keepdim=True) + 1)
    x, y = places.chunk(2, 1)
    terms = model_terms(torch.cat([torch.ones_like(x), x, y, x * x, x * y, y * y], 1).flatten(2))
    factors = fitted_factors(flow, texture, terms.unflatten(2, places.shape[2:]))
    camera = (factors.transpose(1, 2) @ terms.reshape(1, 8, -1)).view_as(flow)

    speed = mean(length(camera))
    follows = texture * (2 - length(flow - camera) / (FOLLOWS + FOLLOWS_SHARE * speed)).clamp(0, 1)
    amount = mean(follows) + TINY
    agreed, middle = amount / (mean(texture) + TINY), mean(follows * places) / amount
    extent = (mean(follows * (places - middle).square()) / amount).sum(1, keepdim=True)
    turns = ramp(deformation(factors.abs())[..., None] / (speed + 1), *TURN)
    return camera, ramp(speed, *MOVES) * ramp(agreed, *AGREED) * ramp(extent, *EXTENT) * turns


def fitted_factors(flow: Tensor, texture: Tensor, terms: Tensor) -> Tensor:
    """The factors (B,8,1) of the model's terms (1,16,h,w), by reweighted least squares.

    Every other row and column is read. Each round solves for what the rounds before have left, so that rounding
    errors do not stay.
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

    In the frame's padding, and where any of the flows leaves the frame, none has a mismatch.
    """
    places = places_in(flows[0])
    behind = places - places.amax((2, 3), keepdim=True)
    margin = padding_of(gray1, places.minimum(-1 - behind))
    moves = [flow / CELL for flow in flows]
    beyond = torch.cat([margin + (behind + move).maximum(-places - move) for move in (0 * moves[0], *moves)], 1)
    changes = gray1 - torch.cat([warp(gray2, move, "border") for move in moves], 1)
    changes = changes - F.avg_pool2d(with_margin(changes, 2), 5, 1)
    return halved(changes.abs() * (1 - beyond.amax(1, keepdim=True)).clamp(0, 1)).chunk(len(flows), 1)


def padding_of(gray: Tensor, inwards: Tensor) -> Tensor:
    """How many columns and rows (B,2,1,1) at both ends of gray levels (B,1,h,w) repeat the frame's edge.

    Frames come padded to a network's stride, and the padding does not move with the camera. `inwards` (1,2,h,w) is
    how far the step to the next column and row is from the nearer end. Blur hides two cells of any padding.
    """
    padded = with_margin(gray, 1)
    repeats = torch.cat([shifted(padded, 1, 0), shifted(padded, 0, 1)], 1) == gray
    repeated = least(torch.where(repeats, LARGEST, inwards))
    return repeated + 2 * repeated.clamp(max=1)


def mean_of_like_cells(values: Tensor, way: Tensor, gray: Tensor) -> Tensor:
    """Values (B,1,h,w), averaged over the cells near and far of a like `gray` and a like `way` from the camera.

    So the outline of a plain thing speaks for its inside, but a bird not for the sky.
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
    if is_exporting():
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


def least(maps: Tensor) -> Tensor:
    """Of all cells, (B,C,1,1); by a maximum, which exported files have anyway."""
    return -(-maps).amax((2, 3), keepdim=True)


def halved(maps: Tensor) -> Tensor:
    """The means of 2×2 cells; a last row or column that is left over has its own."""
    return F.avg_pool2d(maps, 2, ceil_mode=True)


def like(maps: Tensor, other: Tensor) -> Tensor:
    """Maps without the rows and columns that `other` does not have."""
    return maps[..., : other.shape[2], : other.shape[3]]
