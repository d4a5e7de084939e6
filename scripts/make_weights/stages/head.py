"""What the variational steps of FastFlowNet's head learn from, and their loss. They are local, so crops suffice."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from mdflow.data.batches import planes
from mdflow.inference.refiner.cells import Grid
from mdflow.networks.head import STEPS, TREND_CELL, Head, trend_of
from mdflow.ops.geometry import enlarge
from mdflow.ops.losses import power
from scripts.make_weights.stages.inputs import shrink_truth

CROP = 128, 192
NOISY, NOISE = 0.3, 7.0  # the share of the crops that get noise, and its largest deviation in gray levels
FOLLOWED = 0.6, 1  # the least and the most of the motion by which the second frame's crop is moved
EXPONENT = 0.8  # of the end-point error
FLOOR = 0.05  # added to a crop's error, so that a crop that is nearly exact does not decide a step
EARLIER = 0.3  # the weight of the flow before the last step


class Example(NamedTuple):
    """The flow before the head with its trend (h,w,4), the true flow (H,W,2), its weight (H,W,1), and the frames."""

    start: np.ndarray
    flow12: np.ndarray
    weight: np.ndarray
    image1: np.ndarray
    image2: np.ndarray


def make_example(grids: Sequence[Grid], truth: np.ndarray, weight: np.ndarray) -> Example:
    """A pair before the head's first step, shrunk until that step's cells have 8 pixels, as they have in the head."""
    (flow, *frames), cell = grids, STEPS[0].cell
    times, (rows, columns) = frames[0].cell, (side // cell for side in frames[0].flows.shape[1:])
    whole = TREND_CELL // cell
    padded = torch.from_numpy(
        np.pad(flow.flows, [(0, 0), *((0, -side % whole) for side in flow.flows.shape[1:])], "edge")
    )
    start = torch.cat([padded, trend_of(padded[None], cell)[0]])[:, :rows, :columns]
    truth, weight = shrink_truth(truth, weight, times)
    maps = (truth / times).astype(np.float16), weight.astype(np.float16)[..., None]
    images = (planes.transpose(1, 2, 0).astype(np.uint8) for planes, _ in frames)
    cut = (one[: rows * cell, : columns * cell].copy() for one in (*maps, *images))
    return Example(start.permute(1, 2, 0).numpy().copy(), *cut)


def crop_of(example: Example, rng: np.random.Generator) -> list[Tensor]:
    """A random part of the size CROP, as the example's fields in float32, channels first; a small example is padded.

    The second frame's crop follows the motion, or most pixels of a fast pair would leave it.
    """
    sides, cell = np.array(example.image1.shape[:2]), STEPS[0].cell
    size = np.minimum(CROP, sides)
    room = sides - size
    first = rng.integers(-size // 4, room + size // 4).clip(0, room) // cell * cell  # or borders would be rare

    def part(array: np.ndarray, corner: np.ndarray, cell: int = 1, is_weight: bool = False) -> np.ndarray:
        (top, left), (height, width), (below, right) = corner // cell, size // cell, (CROP - size) // cell
        cut, margins = array[top : top + height, left : left + width], ((0, below), (0, right), (0, 0))
        return np.pad(cut, margins) if is_weight else np.pad(cut, margins, "edge")

    start = part(example.start, first, cell)
    motion = cell * np.nan_to_num(np.median(start[..., 1::-1], (0, 1)))
    second = (first + motion * rng.uniform(*FOLLOWED)).round().clip(0, room).astype(int)
    followed = (second - first)[::-1].astype(np.float32)
    images = np.stack([part(example.image1, first), part(example.image2, second)])
    if rng.random() < NOISY:
        noise = rng.uniform(0, NOISE) * rng.standard_normal(images.shape, np.float32)
        images = (images + noise).round().clip(0, 255).astype(np.uint8)
    flows = start - np.tile(followed, 2) / np.float32(cell), part(example.flow12, first) - followed
    parts = *flows, part(example.weight, first, is_weight=True), *(images / 255)
    return [planes(one).float() for one in parts]


def mirrored(crop: list[Tensor], rng: np.random.Generator) -> list[Tensor]:
    """The crop, each axis of which is reversed half of the time."""
    for axis, side in enumerate((-1, -2)):
        if rng.random() < 0.5:
            crop = [one.flip(side) for one in crop]
            for flows in crop[:2]:
                flows[axis::2] *= -1
    return crop


def head_loss(head: Head, crops: Sequence[list[Tensor]]) -> Tensor:
    """The error of the head's flow as a share of the error before it, in the mean over the crops."""
    starts, truth, weight, image1, image2 = map(torch.stack, zip(*crops, strict=True))
    start, trend = starts.chunk(2, 1)
    *_, earlier, last = head(image1, image2, start, trend, STEPS[0].cell)

    def error(flow: Tensor) -> Tensor:
        times = truth.shape[-1] // flow.shape[-1]
        squares = (enlarge(times * flow, times) - truth).square().sum(1, keepdim=True)
        return (power(squares + 1e-3, EXPONENT / 2) * weight).mean((1, 2, 3)) + FLOOR

    return ((error(last) + EARLIER * error(earlier)) / error(start)).mean()
