"""A small rasteriser for cards, which are flat pictures with a cut-out outline, placed in space.

Lengths are metres. In the world x points to the right, y up and z along the road.
"""

from collections.abc import Sequence
from dataclasses import dataclass

import cv2
import numpy as np
from numpy.typing import ArrayLike

NEAREST = 0.05  # metres; a corner behind the camera is projected as if it were this far before it


@dataclass
class Card:
    """A parallelogram with a picture on it."""

    levels: list[np.ndarray]
    """The picture (h,w,4) uint8 RGBA at full, half, quarter size and so on."""
    axes: np.ndarray
    """(4,3) homogeneous columns: the upper edge, the left edge, and the upper left corner."""


def pyramid(picture: np.ndarray) -> list[np.ndarray]:
    """The levels of an RGBA picture, for a `Card`."""
    levels: list[np.ndarray] = [picture.clip(0, 255).astype(np.uint8)]
    while min(levels[-1].shape[:2]) >= 4:
        levels.append(cv2.resize(levels[-1], None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA))
    return levels


def card(levels: list[np.ndarray], corner: ArrayLike, across: ArrayLike, down: ArrayLike) -> Card:
    """The card whose upper edge and left edge start at `corner`."""
    return Card(levels, np.vstack([np.array([across, down, corner], float).T, (0, 0, 1)]))


def upright(levels: list[np.ndarray], x: float, z: float, width: float, height: float) -> Card:
    """A card that stands on the ground and faces the traffic."""
    return card(levels, (x - width / 2, height, z), (width, 0, 0), (0, -height, 0))


@dataclass
class View:
    """What the camera sees at each pixel's centre in one instant."""

    colour: np.ndarray
    """(H,W,4) uint8 RGBA."""
    nearness: np.ndarray
    """(H,W) inverse depth; 0 in the sky."""
    body: np.ndarray
    """(H,W) the number of the rigid body."""

    def draw(self, cards: Sequence[Card], projection: np.ndarray, body: int, dither: float) -> None:
        """Draw a body's cards by its (3,4) projection. `dither`, from 0 to 1, decides between two levels."""
        matrices = projection @ np.array([one.axes for one in cards])
        corners = matrices @ np.array([(0, 1, 0, 1), (0, 0, 1, 1), (1, 1, 1, 1)])
        size = np.array(self.nearness.shape[::-1])
        depth = corners[:, 2:].clip(NEAREST)
        pixels = (corners[:, :2] - size[:, None] / 2 * (corners[:, 2:] - depth)) / depth
        low, high = (np.ceil(ends.clip(0, size)).astype(int) for ends in (pixels.min(2), pixels.max(2)))
        heights = np.linalg.norm(pixels[..., 2:] - pixels[..., :2], axis=1).min(1)
        seen = np.flatnonzero((low < high).all(1) & (corners[:, 2].max(1) > NEAREST))
        for index, inverse in zip(seen.tolist(), np.linalg.pinv(matrices[seen]).astype(np.float32), strict=True):
            levels = cards[index].levels
            level = int(np.log2(max(1, len(levels[0]) / (1.5 * heights[index] + 1e-6))) + dither)
            box = np.s_[low[index, 1] : high[index, 1], low[index, 0] : high[index, 0]]
            self._fill(box, inverse, levels[min(level, len(levels) - 1)], body)

    def _fill(self, box: tuple[slice, slice], inverse: np.ndarray, picture: np.ndarray, body: int) -> None:
        rows, columns = (np.arange(side.start, side.stop, dtype=np.float32) for side in box)
        across, down, nearness = (a * columns + (b * rows + c)[:, None] for a, b, c in inverse)
        front = (nearness > self.nearness[box]) & (np.minimum(across, down) >= 0)
        front &= np.maximum(across, down) <= nearness
        if not front.any():
            return
        height, width = picture.shape[:2]
        depth = 1 / np.maximum(nearness, 1e-6)
        colour = look_up(picture, across * depth * width - 0.5, down * depth * height - 0.5)
        front &= colour[..., 3] > 127
        np.copyto(self.colour[box].view(np.uint32), colour.view(np.uint32), where=front[..., None])
        np.copyto(self.nearness[box], nearness, where=front)
        np.copyto(self.body[box], body, where=front)


def look_up(picture: np.ndarray, x: np.ndarray, y: np.ndarray, border: int = cv2.BORDER_REPLICATE) -> np.ndarray:
    """A picture's values between its pixels."""
    return cv2.remap(picture, np.asarray(x, np.float32), np.asarray(y, np.float32), cv2.INTER_LINEAR, borderMode=border)


def noise(rng: np.random.Generator, shape: Sequence[int], *grains: tuple[float, float, float]) -> np.ndarray:
    """Smooth noise (H,W): a sum of layers, each given as its grain's height and width in pixels, and its deviation."""
    total = np.zeros(shape[:2], np.float32)
    for height, width, deviation in grains:
        coarse = rng.standard_normal((int(shape[0] / height) + 2, int(shape[1] / width) + 2), np.float32)
        total += cv2.resize(deviation * coarse, (shape[1], shape[0]), interpolation=cv2.INTER_CUBIC)
    return total
