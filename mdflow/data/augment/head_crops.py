"""The training samples of FastFlowNet's head: crops of labelled frames, each with the network's flow as its start."""

from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data.batches import Batch, planes

CROP = 128, 192
NOISY, NOISE = 0.3, 7.0  # the share of the crops that get noise, and its largest deviation in gray levels
FOLLOWED = 0.6, 1  # the least and the most of the motion by which the second frame's crop is moved


class Example(NamedTuple):
    """A pair to learn from. The floats come first, which keeps them aligned in a file.

    start: (h,w,4), the network's flow and its trend on cells of H/h pixels. flow12: (H,W,2), the labels.
    weight: (H,W,1), how much each label counts. image1, image2: (H,W,3) uint8.
    """

    start: np.ndarray
    flow12: np.ndarray
    weight: np.ndarray
    image1: np.ndarray
    image2: np.ndarray

    @property
    def cell(self) -> int:
        """The pixels a side of the start's cells."""
        return len(self.image1) // len(self.start)

    def on_cells(self, cell: int | None) -> Example:
        """The example with its start on cells of this size; a resumed run may have stored it for another head."""
        if cell is None or cell == self.cell:
            return self
        times = self.cell / cell
        return self._replace(start=np.float32(times) * cv2.resize(self.start, None, fx=times, fy=times))


def crop_of(example: Example, rng: np.random.Generator) -> Batch:
    """A random part of the size CROP, by the names of the example's fields; a smaller example is padded.

    The second frame's crop follows the motion, or most pixels of a fast pair would leave it.
    """
    sides, cell = np.array(example.image1.shape[:2]), example.cell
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
    parts = *flows, part(example.weight, first, is_weight=True), *images
    return dict(zip(Example._fields, map(planes, parts), strict=True))
