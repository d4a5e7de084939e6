"""Surfaces (H,W,3) float32 in gray levels that show little of their motion, or show it in one way only."""

import string

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid
from mdflow.synthetic.drives.chance import Chance, shaded
from mdflow.synthetic.regular import regular_texture

Size = tuple[int, int]  # (height, width)
LUMA = np.array([0.299, 0.587, 0.114], np.float32)  # of ITU-R BT.601


def photo(chance: Chance, size: Size) -> np.ndarray:
    """A part of one of the textures."""
    return chance.photo(size)


def wall(chance: Chance, size: Size) -> np.ndarray:
    """One colour, which is mostly pale, under light that may be uneven."""
    light = 1 + chance.scale(0.005, 0.12) * chance.odds(0.75) * chance.noise(size, size[0] / 2.5, size[1] / 2.5)
    return shaded(chance.colour(15, 245, 0.6 if chance.odds(0.25) else 0.08), light)


def faint(chance: Chance, size: Size) -> np.ndarray:
    """A pattern of a few gray levels, as clouds, water and cloth have."""
    grain = chance.scale(4, 24)
    pattern = chance.clouds(size, grain * chance.scale(0.6, 1.6), grain)
    return np.asarray(wall(chance, size) + (chance.scale(1.2, 8) * pattern)[..., None])


def hazy(chance: Chance, size: Size) -> np.ndarray:
    """A photograph without its detail and with little of its contrast, as a sky with soft clouds is."""
    soft = cv2.GaussianBlur(photo(chance, size), (0, 0), chance.scale(2, 10))
    return np.asarray(wall(chance, size) + (soft - soft.mean((0, 1))) * chance.scale(0.05, 0.5), np.float32)


def weave(chance: Chance, size: Size) -> np.ndarray:
    """Threads or stripes with a period of a few pixels."""
    x, y = cv2.split(pixel_grid(size))
    across, down = (2 * np.pi / chance.scale(5, 24) for _ in range(2))
    pattern = np.sin(across * (x + chance.uniform(-0.15, 0.15) * y)) * np.cos(down * y * chance.odds(0.75))
    return np.asarray(wall(chance, size) + (chance.uniform(8, 45) * pattern)[..., None], np.float32)


def hues(chance: Chance, size: Size) -> np.ndarray:
    """A pattern of two colours that have the same gray level."""
    tint = chance.rng.normal(0, 40, 3).astype(np.float32)
    pattern = np.tanh(chance.scale(1, 6) * chance.noise(size, *[chance.scale(4, 30)] * 2))
    return np.asarray(chance.colour(90, 165) + pattern[..., None] * (tint - tint @ LUMA), np.float32)


def facade(chance: Chance, size: Size) -> np.ndarray:
    """Bricks, tiles or windows."""
    return cv2.resize(regular_texture(chance.rng), (max(size),) * 2)[: size[0], : size[1]].astype(np.float32)


def page(chance: Chance, size: Size) -> np.ndarray:
    """Lines of text between the bars of a window."""
    paper = chance.count(15, 50) if chance.odds(0.3) else min(chance.count(230, 280), 255)
    image = np.full((*size, 3), paper, np.uint8)
    pitch, left = chance.count(10, 36), chance.count(0, size[1] // 3)
    ink, letters = np.abs(paper - chance.colour(150, 230, 0.2)).tolist(), list(string.ascii_lowercase + " " * 6)
    for row in range(chance.count(pitch, 90), chance.count(size[0] // 3, size[0]), pitch):
        line = "".join(chance.rng.choice(letters, chance.count(0, 2 * size[1] // pitch)))
        cv2.putText(image, line, (left, row), cv2.FONT_HERSHEY_SIMPLEX, pitch / 42, ink, 1, cv2.LINE_AA)
    for bar in image[: chance.count(0, 60)], image[size[0] - chance.count(0, 60) :], image[:, : left // 2]:
        bar[:] = chance.colour(20, 235, 0.15)
    return image.astype(np.float32)


def skyline(chance: Chance, size: Size) -> np.ndarray:
    """Land or a facade under a blank sky."""
    steps = chance.noise((1, size[1]), 1, size[1] / chance.scale(2, 30))
    steps = steps.round() if chance.odds(0.4) else steps  # roofs
    horizon = size[0] * (chance.uniform(0.15, 0.75) + chance.uniform(0, 0.12) * steps)
    land = photo(chance, size)
    if chance.odds(0.25):
        house = np.s_[: chance.count(size[0] // 2, size[0]), chance.count(0, size[1] // 2) :]
        land[house] = facade(chance, size)[house]
    return np.where((np.arange(size[0])[:, None] < horizon)[..., None], wall(chance, size), land)
