"""The random numbers, noise and photographs of which a drive is made."""

from collections.abc import Sequence
from functools import lru_cache

import cv2
import numpy as np

SIDE = 512  # of a field of noise


@lru_cache(maxsize=1)
def _white_noise() -> np.ndarray:
    return np.random.default_rng(0).standard_normal((2 * SIDE, 2 * SIDE), np.float32)


class Chance:
    """Draws from a generator and a bank of textures (H,W,3) uint8. Sizes are (height, width)."""

    def __init__(self, rng: np.random.Generator, bank: Sequence[np.ndarray]) -> None:
        self.rng, self.bank = rng, bank

    def uniform(self, least: float, most: float) -> float:
        """A number between the two."""
        return float(self.rng.uniform(least, most))

    def scale(self, least: float, most: float) -> float:
        """A number between the two whose logarithm is uniform."""
        return float(least * (most / least) ** self.rng.random())

    def count(self, least: int, most: int) -> int:
        """A whole number from the first to the second."""
        return int(self.rng.integers(least, most + 1))

    def odds(self, share: float) -> bool:
        """True in this share of the calls."""
        return bool(self.rng.random() < share)

    def sign(self) -> int:
        """1 or -1."""
        return 1 if self.odds(0.5) else -1

    def colour(self, darkest: float, lightest: float, tint: float = 0.05) -> np.ndarray:
        """A gray level between the two, whose channels (3,) deviate by the share `tint`."""
        return (self.uniform(darkest, lightest) * (1 + self.rng.normal(0, tint, 3))).clip(0, 255).astype(np.float32)

    def noise(self, size: tuple[int, int], down: float, across: float) -> np.ndarray:
        """Smooth noise (H,W) with a deviation near 1, whose grains are so many pixels high and wide."""
        rows, columns = (
            min(max(round(side / grain), 1), SIDE) for side, grain in zip(size, (down, across), strict=True)
        )
        top, left = self.rng.integers(SIDE, size=2)
        cells = _white_noise()[top : top + rows, left : left + columns]
        return cv2.resize(cells, size[::-1], interpolation=cv2.INTER_CUBIC)

    def clouds(self, size: tuple[int, int], down: float, across: float) -> np.ndarray:
        """Noise (H,W) of three octaves, the finest of which has such grains."""
        octaves = (self.uniform(0.3, 0.8) * self.noise(size, times * down, times * across) for times in (1, 3, 9))
        return np.asarray(sum(octaves), np.float32)

    def photo(self, size: tuple[int, int]) -> np.ndarray:
        """A part (H,W,3) float32 of one of the textures."""
        texture = self.bank[int(self.rng.integers(len(self.bank)))]
        height, width = (max(int(side * self.uniform(0.25, 1)), 1) for side in texture.shape[:2])
        top, left = self.count(0, len(texture) - height), self.count(0, texture.shape[1] - width)
        part = texture[top : top + height, left : left + width]
        shrinks = height >= 2 * size[0] and width >= 2 * size[1]
        return cv2.resize(part, size[::-1], interpolation=cv2.INTER_AREA if shrinks else cv2.INTER_LINEAR).astype(
            np.float32
        )


def shaded(colour: np.ndarray, brightness: np.ndarray) -> np.ndarray:
    """An image (H,W,3) of one colour (3,), times a brightness (H,W)."""
    return cv2.merge([np.float32(channel) * brightness.astype(np.float32) for channel in colour])


def with_alpha(image: np.ndarray, alpha: np.ndarray | None = None) -> np.ndarray:
    """An image (H,W,3) in gray levels and its opacity (H,W) in [0,1] as one texture (H,W,4) uint8."""
    texture = cv2.cvtColor(cv2.convertScaleAbs(np.maximum(image, 0)), cv2.COLOR_RGB2RGBA)
    if alpha is not None:
        texture[..., 3] = 255 * alpha.clip(0, 1)
    return texture
