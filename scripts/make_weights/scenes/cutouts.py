"""Rectangles of noise that move by whole pixels, as in a drawing: in each of them either flow can be exactly right."""

import cv2
import numpy as np

from scripts.make_weights.scenes.pair import Pair


def _noise(rng: np.random.Generator, height: int, width: int, finest: float, contrast: float) -> np.ndarray:
    """A picture (H,W,3) with one to three sizes of grain."""
    grains = finest * 2.5 ** np.arange(rng.integers(1, 4))
    coarse = (rng.random((int(height / grain) + 2, int(width / grain) + 2, 3), np.float32) for grain in grains)
    mean = sum(cv2.resize(one, (width, height)) for one in coarse) / len(grains)
    return np.asarray(rng.uniform(80, 170) + contrast * (mean - 0.5)).clip(0, 255).astype(np.uint8)


def _with_things(rng: np.random.Generator, frames: list[np.ndarray], pan: int, reach: int, finest: float) -> Pair:
    """The pair after up to three things have been put on a ground that moves sideways by `pan` pixels."""
    height, width = frames[0].shape[:2]
    flow = np.full((height, width, 2), (pan, 0), np.float32)
    for _ in range(rng.integers(1, 4)):
        rows, columns = (int(side) for side in rng.integers(height // 10, height * (5 if pan == 0 else 2) // 10, 2))
        way = rng.integers(-reach, reach + 1, 2) // (1, 2)
        top, left = (rng.integers(reach, room - reach) for room in (height - rows, width - columns))
        thing = _noise(rng, rows, columns, finest * rng.uniform(1, 3), rng.uniform(50, 255))
        frames[0][top:, left:][:rows, :columns] = frames[1][top + way[1] :, left + way[0] :][:rows, :columns] = thing
        flow[top:, left:][:rows, :columns] = way
    return Pair(frames[0], frames[1], flow, np.ones((height, width), np.float32), np.zeros((height, width), np.uint8))


def on_flat_ground(rng: np.random.Generator) -> Pair:
    """Slow things on one colour, where the refiner spoils a flow that the network had right."""
    colour = [0, 255, rng.integers(0, 256, 3)][rng.integers(3)]
    ground = np.full((8 * rng.integers(16, 40), 8 * rng.integers(24, 56), 3), colour, np.uint8)
    return _with_things(rng, [ground, ground.copy()], 0, 14, 1.5)


def flying(rng: np.random.Generator) -> Pair:
    """Fast things before a pan at 1080p, where the refiner finds what the network has missed."""
    pan = int(rng.integers(1, 12))
    ground = _noise(rng, 1080, 1920 + pan, rng.uniform(2, 8), rng.uniform(100, 255))
    return _with_things(rng, [ground[:, pan:].copy(), ground[:, :-pan].copy()], pan, 130, 2)
