"""The training samples of FastFlowNet's head: crops of labelled frames, each with the network's flow as its start."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import torch

from mdflow.data.batches import Batch, planes
from mdflow.data.pool import uploaded

CROP = 128, 192
NOISY, NOISE = 0.3, 7 / 255  # the share of the crops that get noise, and its largest deviation
FOLLOWED = 0.6, 1  # the least and the most of the motion by which the second frame's crop is moved


class Example(NamedTuple):
    """A pair to learn from.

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


class PooledExample:
    """An example on a device, padded to at least the size CROP. The host keeps its flow, by which crops are placed."""

    def __init__(self, example: Example, device: torch.device) -> None:
        self.cell, self.sides = example.cell, np.array(example.image1.shape[:2])
        self.motion = np.nan_to_num(self.cell * example.start[..., 1::-1]).astype(np.float16)
        self.maps: Batch = {}
        for name, array in example._asdict().items():
            below, right = (CROP - self.sides).clip(0) // (self.cell if name == "start" else 1)
            maps = planes(np.pad(array, ((0, below), (0, right), (0, 0)), "constant" if name == "weight" else "edge"))
            self.maps[name] = uploaded(maps.half() if name in ("flow12", "weight") else maps, device)

    def draw_corners(self, rng: np.random.Generator) -> np.ndarray:
        """The first row and column (2,2) of each frame's crop.

        The second frame's crop follows the motion, or most pixels of a fast pair would leave it.
        """
        size = np.minimum(CROP, self.sides)
        room = self.sides - size
        first = rng.integers(-size // 4, room + size // 4).clip(0, room) // self.cell  # or borders would be rare
        (top, left), (height, width) = first, size // self.cell
        motion = np.median(self.motion[top : top + height : 2, left : left + width : 2].astype(np.float32), (0, 1))
        first = first * self.cell
        return np.stack([first, (first + motion * rng.uniform(*FOLLOWED)).round().clip(0, room).astype(int)])


def head_crops(examples: Sequence[PooledExample], rng: np.random.Generator) -> Batch:
    """A batch with a random part of each example, by the names of an example's fields; the images are in [0,1]."""
    corners, cell, batch = np.stack([one.draw_corners(rng) for one in examples]), examples[0].cell, {}
    for name in Example._fields:
        step = cell if name == "start" else 1
        places = zip(examples, (corners[:, int(name == "image2")] // step).tolist(), strict=True)
        parts = [one.maps[name][:, y : y + CROP[0] // step, x : x + CROP[1] // step] for one, (y, x) in places]
        batch[name] = torch.stack(parts).float()
    device = batch["start"].device
    followed = uploaded(1.0 * (corners[:, 1] - corners[:, 0])[:, ::-1], device)[..., None, None]
    batch["start"] -= followed.repeat(1, 2, 1, 1) / cell
    batch["flow12"] -= followed
    noise = rng.uniform(0, NOISE, len(examples)) * (rng.random(len(examples)) < NOISY)
    for images in batch["image1"].div_(255), batch["image2"].div_(255):
        if noise.any():
            images.addcmul_(torch.randn_like(images), uploaded(noise, device).view(-1, 1, 1, 1)).clamp_(0, 1)
    return batch
