"""Warping of NumPy images (H,W,...) by flows (H,W,2) in pixels, where a tensor would cost more than the work."""

from functools import lru_cache

import cv2
import numpy as np


@lru_cache(maxsize=8)
def pixel_grid(size: tuple[int, ...]) -> np.ndarray:
    """The coordinates (x, y) of each pixel; read-only."""
    grid = np.dstack(list(np.indices(size, np.float32)[::-1]))
    grid.flags.writeable = False
    return grid


def sampled(image: np.ndarray, flow: np.ndarray, interpolation: int = cv2.INTER_LINEAR) -> np.ndarray:
    """The image at the places to which a flow, or one vector, leads; mirrored beyond its border."""
    places = pixel_grid(image.shape[:2]) + flow.astype(np.float32, copy=False)
    return cv2.remap(image, places[..., 0], places[..., 1], interpolation, borderMode=cv2.BORDER_REFLECT_101)


def length(flow: np.ndarray) -> np.ndarray:
    """The length of each vector."""
    return np.sqrt(flow[..., 0] ** 2 + flow[..., 1] ** 2)


def stays_inside(flow: np.ndarray) -> np.ndarray:
    """The pixels that a flow does not lead out of the frame."""
    height, width = flow.shape[:2]
    return cv2.inRange(pixel_grid((height, width)) + flow, np.zeros(2), np.array([width - 1.0, height - 1.0])) > 0
