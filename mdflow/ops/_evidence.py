"""The evidence of a learned variational step in tensor operations: what two frames say of small changes of a flow.

The core's clues.h computes the same on a CPU, and the two are tested against each other. Maps are (channels,B,h,w),
one value for each cell. All intermediate values fit into float16, and the places of cells stay integers, because a
runtime may compute an exported file in 16 bits.
"""

import math

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.geometry import warp

UNIT = 16  # gray levels: colours are counted in this unit, since sums of their squares would overflow float16
GRAY = 0.299, 0.587, 0.114
LN2 = math.log(2)


def evidence_of(colours: Tensor, finer_grays: Tensor, flow: Tensor, trend: Tensor) -> Tensor:
    """What mdflow.kernels.settling.Overlay.evidence gives with local planes, for a batch: (42,B,h,w).

    colours: (2 frames,B,3,h,w) RGB from 0 to 255. finer_grays: (2 frames,B,2h,2w), their gray levels at twice the size.
    flow: (B,2,h,w) in cells. trend: a smooth flow like it, whose slopes cost nothing.
    """
    image1, image2 = (colours / UNIT).unbind()
    one, two = gray_and_tints(image1), gray_and_tints(warp(image2, flow, "border"))
    flow, off_trend = flow.transpose(0, 1), (flow - trend).transpose(0, 1)
    first, mean, change, around = Around(one), Around(0.5 * (one + two)), Around(two - one), Around(flow)
    places, inside, fine_steps = targets(flow)

    squares, terms = data_terms(mean, change, fine_terms(finer_grays, places, fine_steps))
    edges = torch.stack([length(first.at(*way) - one) for way in ((1, 0), (0, 1))]) + 1 / UNIT
    jumps = torch.stack([length(around.at(*way) - flow) for way in ((1, 0), (0, 1))]) + 0.01
    opening = around.across()[:1] + around.downwards()[1:]  # below zero where something gets hidden
    bend = sum((around.at(*way) - flow for way in ((2, 0), (-2, 0), (0, 2))), around.at(0, -2) - flow)
    lengths = torch.stack([length(bend) + 0.01, length(flow) + 0.1, length(off_trend) + 0.02])
    measures = octaves(log2(torch.cat([UNIT * edges, jumps, lengths, jumps + 0.03, opening.abs() + 0.02])))
    edge_x, edge_y, jump_x, jump_y, bent, speeds, ties, opened = measures.split([1, 1, 1, 1, 1, 2, 2, 1])
    clues = squares, edge_x, jump_x, edge_y, jump_y, opening * from_octaves(-0.5 * opened), bent, inside
    brightness = mean.at(0, 0)[:1] * (UNIT / 64)
    return torch.cat([*clues, brightness, speeds, terms * inside, -off_trend, from_octaves(-ties)])


class Around:
    """Maps at the neighbours of each cell; beyond the border its cells are repeated."""

    def __init__(self, maps: Tensor) -> None:
        self.padded = F.pad(maps, (2, 2, 2, 2), mode="replicate")

    def at(self, right: int, down: int, channels: int | None = None) -> Tensor:
        """The first `channels` of the cell that is so far to the right and down, by two cells at most."""
        return self.padded[:channels, :, 2 + down : (down - 2) or None, 2 + right : (right - 2) or None]

    def across(self) -> Tensor:
        """The slope to the right."""
        return 0.5 * (self.at(1, 0) - self.at(-1, 0))

    def downwards(self) -> Tensor:
        """The slope downwards."""
        return 0.5 * (self.at(0, 1) - self.at(0, -1))


def data_terms(mean: Around, change: Around, fine: Tensor) -> tuple[Tensor, Tensor]:
    """The four constancy terms: of the gray level's gradients, the gray level, the tints and the finer frames.

    Each is a sum of (x·du + y·dv + t)² for a change (du, dv) of the flow. The first result has each term's strength and
    residual in octaves; the second its xx, xy, yy, xt and yt, scaled so that the term is about a length in cells.
    """
    twice = 2 * mean.at(0, 0, 1)
    xx = 0.25 * (mean.at(-2, 0, 1) + mean.at(2, 0, 1) - twice)
    yy = 0.25 * (mean.at(0, -2, 1) + mean.at(0, 2, 1) - twice)
    xy = 0.25 * ((mean.at(1, 1, 1) - mean.at(1, -1, 1)) - (mean.at(-1, 1, 1) - mean.at(-1, -1, 1)))
    x, y = torch.cat([xx, xy, mean.across(), fine[0]]), torch.cat([xy, yy, mean.downwards(), fine[1]])
    t = torch.cat([change.across()[:1], change.downwards()[:1], change.at(0, 0), fine[2]])
    products = torch.stack([x * x, x * y, y * y, x * t, y * t, t * t], 1)
    sums = torch.cat([part.sum(0, keepdim=True) for part in products.split([2, 1, 2, 9])])
    strength, residual = sums[:, :1] + sums[:, 2:3] + 0.25 / UNIT**2, sums[:, 5:]
    logarithms = log2(torch.cat([strength, residual + 0.05 / UNIT**2, 16 * residual + 0.16 * strength], 1))
    weights = from_octaves(-0.5 * octaves(logarithms[:, :1] + logarithms[:, 2:] - 4))
    return octaves(logarithms[:, :2] + 2 * math.log2(UNIT)).flatten(0, 1), (weights * sums[:, :5]).flatten(0, 1)


def targets(flow: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """Where the cells go in the finer second frame, held inside it.

    The results are the pixel (x, y) in integers, how far the cell stays inside from 0 to 1, and the pixel's fraction.
    """
    cells = torch.stack(torch.broadcast_tensors(indices(flow[0, 0, 0]), indices(flow[0, 0, :, 0])[:, None]))[:, None]
    last = cells[:, :, -1:, -1:]
    held = flow.maximum(-cells.to(flow.dtype)).minimum((last - cells).to(flow.dtype))
    whole = (2 * held).floor()
    places = (2 * cells + whole.long()).maximum(cells[:, :, :1, :1]).minimum(2 * last)
    return places, (1 - 2 * length(flow - held)).relu()[None], 2 * held - whole


def fine_terms(grays: Tensor, places: Tensor, fractions: Tensor) -> Tensor:
    """x, y and t (3,9,B,h,w) at the 3×3 corners of each cell's four finer pixels, less their mean over the cell."""
    one, two = F.pad(grays / (3 * UNIT), (1, 2, 1, 2), mode="replicate").unbind()  # a third: squares sum to their mean
    left, right = one[:, :-1, :-2], one[:, :-1, 1:-1]
    steps, sums = right - left, right + left
    corners = torch.stack([steps[:, :-1] + steps[:, 1:], sums[:, 1:] - sums[:, :-1], sums[:, 1:] + sums[:, :-1]])
    ends = (-2, -1, None)
    rows = torch.stack([corners[:, :, first:end:2] for first, end in enumerate(ends)], 1)
    slopes, sums = torch.stack([rows[..., first:end:2] for first, end in enumerate(ends)], 2).split([2, 1])
    found = torch.cat([slopes, spline_samples(two, places, fractions)[None] - 0.25 * sums]).flatten(1, 2)
    return found - found.mean(1, keepdim=True)


def spline_samples(image: Tensor, places: Tensor, fractions: Tensor) -> Tensor:
    """3×3 values (3,3,B,h,w) of an image (B,H,W) by a quadratic B-spline, which blurs alike wherever it is read."""
    _, height, width = image.shape
    first = indices(image[:, 0, 0]).view(-1, 1, 1) * (height * width) + places[1] * width + places[0]
    five = indices(image[0, 0, :5])
    index = (five.view(5, 1, 1, 1, 1) * width + five.view(5, 1, 1, 1)) + first
    values = image.flatten().gather(0, index.flatten()).view(index.shape)
    before, after = 0.5 * (1 - fractions) * (1 - fractions), 0.5 * fractions * fractions
    middle = 1 - before - after
    values = (before[1] * values[:3]).addcmul(middle[1], values[1:4]).addcmul(after[1], values[2:])
    return (before[0] * values[:, :3]).addcmul(middle[0], values[:, 1:4]).addcmul(after[0], values[:, 2:])


def indices(vector: Tensor) -> Tensor:
    """0, 1, 2 ... for each of its values, on its device."""
    if torch.jit.is_tracing():  # which would record the device of an arange
        return torch.ones_like(vector, dtype=torch.long).cumsum(0) - 1
    return torch.arange(vector.shape[0], device=vector.device)


def gray_and_tints(image: Tensor) -> Tensor:
    """RGB (B,3,h,w) as the gray level, red less gray, and blue less gray: (3,B,h,w)."""
    red, green, blue = image.unbind(1)
    gray = GRAY[0] * red + GRAY[1] * green + GRAY[2] * blue
    return torch.stack([gray, red - gray, blue - gray])


def length(maps: Tensor) -> Tensor:
    """The sum of the channels' absolute values."""
    return maps.abs().sum(0)


def log2(values: Tensor) -> Tensor:
    """The binary logarithm, by an operator that every runtime has."""
    return values.log() * (1 / LN2)


def exp2(values: Tensor) -> Tensor:
    """Two to the power of values; runtimes compute Exp several times as fast as Pow."""
    return (values * LN2).exp()


def octaves(logarithms: Tensor) -> Tensor:
    """The kernel's logarithm, from the true binary one: exact at powers of two, and straight between them."""
    whole = logarithms.floor()
    return whole + (exp2(logarithms - whole) - 1)


def from_octaves(values: Tensor) -> Tensor:
    """The number that has these `octaves`. The kernel takes its reciprocals and roots this way."""
    whole = values.floor()
    return exp2(whole) * (1 + (values - whole))
