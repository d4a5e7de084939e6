"""The evidence of a learned variational step in tensor operations: what two frames say of small changes of a flow.

The core's clues.h computes the same on a CPU, and the two are tested against each other. Maps are (channels,B,h,w),
or (channels,n) with all cells in a row. All intermediate values fit into float16, and the places of cells stay
integers, because a runtime may compute an exported file in 16 bits.
"""

import math
from functools import reduce

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.fixed import Fixed, Mix
from mdflow.ops.geometry import is_exporting, warp

UNIT = 16  # gray levels: colours are counted in this unit, since sums of their squares would overflow float16
FINE_UNIT = 512  # the same of the finer frames, whose filters have whole weights and so stay exact in 16 bits
GRAY = 0.299, 0.587, 0.114
LN2 = math.log(2)


def corner_filters(down: list[float], across: list[float]) -> np.ndarray:
    """A separable filter of 2×2 pixels at each of its 3×3 places in 4×4 pixels, (9,16)."""
    return np.kron(*(first * np.eye(3, 4) + second * np.eye(3, 4, 1) for first, second in (down, across)))


LESS_MEAN = 9 * np.eye(9) - 1  # nine times each corner's difference from the mean of all
CORNER_SLOPES = LESS_MEAN @ corner_filters([1, 1], [-1, 1]), LESS_MEAN @ corner_filters([-1, 1], [1, 1])
CORNERS = Fixed(np.reshape([*CORNER_SLOPES, corner_filters([0.5, 0.5], [0.5, 0.5])], (27, 1, 4, 4)))
less_mean = Mix(LESS_MEAN)
# The gray level, red less gray, and blue less gray.
gray_and_tints = Mix((np.outer([1, -1, -1], GRAY) + np.array([[0, 0, 0], [1, 0, 0], [0, 0, 1]])) / UNIT)
# The four terms have 2, 1, 2 and 9 equations. The last is a mean, which also undoes FINE_UNIT and LESS_MEAN's nine.
sum_by_term = Mix(np.diag([1, 1, 1, (FINE_UNIT / UNIT / 9) ** 2 / 9]).repeat([2, 1, 2, 9], 1))
# From the terms' xx, yy and tt: their strengths, their residuals, and a blend of both.
term_sizes = Mix(
    np.kron([[1, 1, 0], [0, 0, 1], [0.16, 0.16, 16]], np.eye(4)), np.repeat([0.25, 0.05, 0.04], 4) / UNIT**2
)
# From their natural logarithms to binary ones: strength and residual of each term, then the strengths times the blends.
term_logarithms = Mix(
    np.vstack([np.eye(12)[[0, 4, 1, 5, 2, 6, 3, 7]], np.kron([1, 0, 1], np.eye(4))]) / LN2,
    [2 * math.log2(UNIT)] * 8 + [-4] * 4,
)
# The lengths of the eight vectors of `smoothness_clues`, each with a least value; then the flow's two steps once more.
lengths = Mix(
    np.diag([UNIT, 1, UNIT, 1, 1, 1, 1, 1]).repeat([3, 2, 3, 2, 2, 2, 2, 1], 1)[[*range(8), 1, 3]],
    [1, 0.01, 1, 0.01, 0.01, 0.1, 0.02, 0.02, 0.04, 0.04],
)


def evidence_of(colours: Tensor, finer_grays: Tensor, flow: Tensor, trend: Tensor) -> Tensor:
    """What mdflow.kernels.variational.Overlay.evidence gives with local planes, for a batch: (42,B,h,w).

    colours: (2 frames,B,3,h,w) RGB from 0 to 255. finer_grays: (2 frames,B,2h,2w), their gray levels at twice the size.
    flow: (B,2,h,w) in cells. trend: a smooth flow like it, whose slopes cost nothing.
    """
    image1, image2 = colours.unbind()
    one, two = (
        channels_first(gray_and_tints(image.flatten(2)).view_as(image1))
        for image in (image1, warp(image2, flow, "border"))
    )
    flow, to_trend = channels_first(flow), channels_first(trend - flow)
    places, inside, fractions = targets(flow)
    mean = 0.5 * (one + two)
    equations = zip(coarse_terms(mean, two - one), fine_terms(finer_grays, places, fractions), strict=True)
    x, y, t = (torch.cat(parts).flatten(1) for parts in equations)
    squares, terms = (part.unflatten(1, flow.shape[1:]) for part in data_terms(x, y, t, inside.flatten(1)))
    *changes, speeds, ties = smoothness_clues(one, flow, to_trend)
    return torch.cat([squares, *changes, inside, mean[:1] * (UNIT / 64), speeds, terms, to_trend, ties])


def shifted(padded: Tensor, right: int, down: int, margin: int = 1) -> Tensor:
    """Maps without their margin, read so many cells further to the right and down."""
    return padded[..., margin + down : (down - margin) or None, margin + right : (right - margin) or None]


def slopes(padded: Tensor) -> list[Tensor]:
    """The central differences to the right and downwards, of maps with a margin of one cell."""
    return [0.5 * (shifted(padded, x, y) - shifted(padded, -x, -y)) for x, y in ((1, 0), (0, 1))]


def with_margin(maps: Tensor, cells: int) -> Tensor:
    """Maps whose border is repeated so many times."""
    return F.pad(maps, (cells,) * 4, mode="replicate")


def smoothness_clues(image: Tensor, flow: Tensor, to_trend: Tensor) -> list[Tensor]:
    """What the first frame and the flow say of motion boundaries, mostly in octaves.

    The steps of both to the right and down, the flow's divergence, its bend, the lengths of the flow and of the way to
    its trend, and the usual ties to the right and down.
    """
    both = torch.cat([image, flow])
    padded = with_margin(both, 2)
    around, u, v = padded[3:], padded[3:4], padded[4:]
    steps = [shifted(padded, *way, 2) - both for way in ((1, 0), (0, 1))]
    bend = reduce(torch.add, [shifted(around, *way, 2) - flow for way in ((2, 0), (-2, 0), (0, 2), (0, -2))])
    opening = 0.5 * ((shifted(u, 1, 0, 2) - shifted(u, -1, 0, 2)) + (shifted(v, 0, 1, 2) - shifted(v, 0, -1, 2)))
    vectors = torch.cat([*steps, bend, flow, to_trend, opening]).flatten(1)
    measures = octaves(log2(lengths(vectors.abs()))).unflatten(1, flow.shape[1:])
    stepped, bent, speeds, opened, ties = measures.split([4, 1, 2, 1, 2])
    root, ties = from_octaves(torch.cat([-0.5 * opened, -ties])).split([1, 2])
    return [stepped, opening * root, bent, speeds, ties]


def coarse_terms(mean: Tensor, change: Tensor) -> list[Tensor]:
    """x, y and t (5,B,h,w) of the gray level's two gradients, the gray level, and the two tints."""
    constant = torch.cat([*slopes(with_margin(mean[:1], 2)), with_margin(mean, 1)])
    return [*slopes(constant), torch.cat([*slopes(with_margin(change[:1], 1)), change])]


def data_terms(x: Tensor, y: Tensor, t: Tensor, inside: Tensor) -> tuple[Tensor, Tensor]:
    """The four constancy terms: of the gray level's gradients, the gray level, the tints and the finer frames.

    Each is a sum of (x·du + y·dv + t)² for a change (du, dv) of the flow. The first result has each term's strength and
    residual in octaves; the second its xx, xy, yy, xt and yt, scaled so that the term is about a length in cells.
    """
    xx, xy, yy, xt, yt, tt = (sum_by_term(a * b) for a, b in ((x, x), (x, y), (y, y), (x, t), (y, t), (t, t)))
    squares, products = octaves(term_logarithms(term_sizes(torch.cat([xx, yy, tt])).log())).split([8, 4])
    weights = from_octaves(-0.5 * products) * inside
    return squares, (weights[:, None] * torch.cat([xx, xy, yy, xt, yt], 1).view(4, 5, -1)).flatten(0, 1)


def targets(flow: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """Where the cells go in the finer second frame, held inside it.

    The results are the pixel (x, y) in integers, how far the cell stays inside from 0 to 1, and the pixel's fraction.
    """
    cells = torch.stack(torch.broadcast_tensors(indices(flow[0, 0, 0]), indices(flow[0, 0, :, 0])[:, None]))[:, None]
    last = cells[:, :, -1:, -1:]
    held = flow.maximum(-cells.to(flow.dtype)).minimum((last - cells).to(flow.dtype))
    whole = (2 * held).floor()
    places = (2 * cells + whole.long()).maximum(cells[:, :, :1, :1]).minimum(2 * last)
    return places, (1 - 2 * (flow - held).abs().sum(0, keepdim=True)).relu(), 2 * held - whole


def fine_terms(grays: Tensor, places: Tensor, fractions: Tensor) -> list[Tensor]:
    """x, y and t (9,B,h,w) at the 3×3 corners of each cell's four finer pixels, less their mean over the cell."""
    one, two = (grays * (1 / FINE_UNIT))[:, :, None].unbind()
    x, y, first = channels_first(F.conv2d(with_margin(one, 1), CORNERS.like(one), stride=2)).split([9, 9, 9])
    second = spline_samples(F.pad(two, (1, 2, 1, 2), mode="replicate").flatten(0, 1), places, fractions)
    return [x, y, less_mean(second.reshape(9, -1) - first.flatten(1)).view_as(x)]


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
    return torch.arange(vector.shape[0], device=vector.device)


def channels_first(maps: Tensor) -> Tensor:
    """(B,C,h,w) as (C,B,h,w). A runtime would copy even a single pair's maps to transpose them."""
    is_single = is_exporting() and isinstance(maps.shape[0], int) and maps.shape[0] == 1
    return maps.squeeze(0).unsqueeze(1) if is_single else maps.transpose(0, 1)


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
