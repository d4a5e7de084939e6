"""What the last step sees of two frames and four candidate flows: the refined one, the network's, the camera's, zero.

core/src/pipeline/last_step_evidence.h computes the same, and the two are tested against each other. Stored weights have
learned from exactly these planes. No branch depends on a size or a value, so that the step can be exported.
"""

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops import camera_step
from mdflow.ops.camera_step import halved, length, places_in, ramp
from mdflow.ops.evidence import LN2, shifted, with_margin
from mdflow.ops.fixed import Mix
from mdflow.ops.geometry import enlarge, warp

CELL = 8  # pixels a side of the cells on which the step decides
LARGEST = 256  # cells: longer flows are cut to this
gray_and_tints = Mix(np.array([[1, 2, 1], [4, -4, 0], [0, -4, 4]]) / 4)  # gray, red less green, blue less green


def evidence_of(images: Tensor, grays: tuple[Tensor, Tensor], refined: Tensor, first: Tensor) -> tuple[Tensor, Tensor]:
    """The 32 planes (B,32,H/8,W/8), and the camera's flow on those cells.

    `images` (2B,3,H,W) are the first frames and then the second ones, in whole numbers up to 255. `grays` are their
    gray levels on cells of 2 and of 4 pixels. The `refined` flow lies on cells of 2 pixels, and the network's `first`
    one on cells of 8. Each flow is in its own cells.
    """
    quarter = halved(refined) / 2
    coarse, gray = halved(quarter) / 2, grays[1].chunk(2)[0]
    slopes, texture = camera_step.slopes_and_texture(gray)
    camera, trust = camera_step.fitted_camera(CELL * coarse, texture)
    camera = (camera / CELL).clamp(-LARGEST, LARGEST)
    image1, image2 = images.chunk(2)
    copied = ramp(camera_step.unchanged_share(image1, image2), *camera_step.COPIED)
    trust = trust * ramp(camera_step.least_in_a_line(copied), *camera_step.GAPS)
    planes = mismatch_planes(images, grays[0], refined, quarter, first, camera)
    planes += distance_planes([coarse, first, camera, 0 * camera], texture)
    planes += [logarithm(slopes + 0.1), halved(gray) / 128 - 1, trust + 0 * copied, copied, *stream_planes(first)]
    return torch.cat(planes, 1), camera


def mismatch_planes(
    images: Tensor, grays: Tensor, refined: Tensor, quarter: Tensor, first: Tensor, camera: Tensor
) -> list[Tensor]:
    """The refined flow's mismatches, and beside them the others'. Faint motion shows only in the mean of many cells."""
    small = F.avg_pool2d(images, 4)
    one, two = gray_and_tints(small.flatten(2)).view_as(small).chunk(2)
    own_gray, own_tints = mismatch(one - warp(two, quarter, "border"))
    along, still, detail = fine_mismatches(grays, refined)
    planes = [own_gray, along, detail, *compared(still, along)]
    for seen in (*(warp(two, enlarge(2 * flow, 2), "border") for flow in (first, camera)), two):
        gray, tints = mismatch(one - seen)
        planes += [*compared(gray, own_gray), 2 * (tints - own_tints)]
    return planes


def mismatch(change: Tensor) -> tuple[Tensor, ...]:
    """From a difference in gray and tints (B,3,h,w), the logarithms of the mismatch in gray and in the tints.

    That in gray leaves out a change of light.
    """
    gray, tints = change.split([1, 2], 1)
    light = F.interpolate(box_mean(halved(gray), 1), scale_factor=2.0, mode="nearest")
    return logarithm(halved(torch.cat([(gray - light).abs(), length(tints)], 1)) + 0.03).chunk(2, 1)


def fine_mismatches(grays: Tensor, flow: Tensor) -> tuple[Tensor, ...]:
    """From cells of 2 pixels, the logarithms of the mismatch along a flow, of that along zero, and of its detail."""
    gray1, gray2 = grays.chunk(2)
    steps = length(shifted(with_margin(flow, 1), 1, 1) - flow)
    detail = F.pad(steps[..., :-1], (0, 1, 0, 0), mode="replicate")
    costs = torch.cat([(gray1 - warp(gray2, flow, "border")).abs(), (gray1 - gray2).abs(), detail], 1)
    return logarithm(F.avg_pool2d(costs, 4) + 0.03).chunk(3, 1)


def compared(other: Tensor, refined: Tensor) -> list[Tensor]:
    """By how much a mismatch's logarithm exceeds the refined flow's, in each cell and in 7×7 cells."""
    more = 2 * (other - refined)
    return [more, squashed(6 * box_mean(more, 3))]


def distance_planes(flows: list[Tensor], texture: Tensor) -> list[Tensor]:
    """How far the four candidates are apart; where the texture follows the camera or stands; how much of it does."""
    apart = [(CELL * length(flow - other)).clamp(max=1000) for last, flow in enumerate(flows) for other in flows[:last]]
    from_camera, speed, pan = apart[1], apart[3], apart[5]
    follows = texture * (2 - from_camera / (0.5 + 0.03 * pan)).clamp(0, 1)
    both = torch.cat([follows, texture * (2 - 4 * speed).clamp(0, 1)], 1)
    shares = both.sum((2, 3), keepdim=True) / (1 + texture.sum((2, 3), keepdim=True))
    return [logarithm(torch.cat(apart, 1) + 0.1), both, shares + 0 * both]


def stream_planes(flow: Tensor) -> list[Tensor]:
    """Each cell's row, and whether the network sees the ground stream outwards."""
    rows, (u, v) = places_in(flow)[:, 1:], with_margin(flow, 1).chunk(2, 1)
    down = flow[:, 1:]
    spread = shifted(v, 0, 1) - shifted(v, 0, -1), shifted(u, 1, 0) - shifted(u, -1, 0)
    row = (2 * rows + 1) / (rows.amax((2, 3), keepdim=True) + 1) - 1
    return [row + 0 * down, squashed(2 * down), *(squashed(10 * one) for one in spread)]


def box_mean(maps: Tensor, reach: int) -> Tensor:
    """The means over the cells up to so many away; the border is repeated."""
    return F.avg_pool2d(with_margin(maps, reach), 2 * reach + 1, 1)


def logarithm(values: Tensor) -> Tensor:
    """The natural logarithm, straight between powers of two, as the core reads it off a float's bits."""
    octave = LN2 * (values.log() / LN2).floor()
    return octave + LN2 * (values * (-octave).exp() - 1)


def squashed(values: Tensor) -> Tensor:
    """Into −1 to 1."""
    return values / (1 + values.abs())
