"""Pixel weights by which small moving things count in a mean over a frame, which is mostly background."""

import cv2
import numpy as np

from mdflow.ops.arrays import length

CELLS = 12  # along the frame's shorter side; the median of 5×5 of them is the flow of a pixel's surroundings
MOVING = 0.5  # pixels between a flow and that of its surroundings
MOST = 10  # that is added to a pixel's weight
STILL = 0.25  # pixels: a pair whose median motion is smaller is taken to be of a fixed camera


def is_mostly_still(flow: np.ndarray, known: np.ndarray) -> bool:
    """Whether most of the `known` pixels (H,W) of a flow (H,W,2) stand still, as before a fixed camera."""
    speeds = length(flow[::4, ::4])[known[::4, ::4]]
    return bool(speeds.size and np.median(speeds) < STILL)


def motion_weights(flow: np.ndarray) -> np.ndarray:
    """Weights (H,W) for a flow (H,W,2): 1 for the background, and more for what moves against its surroundings.

    Such pixels together get half of the frame's weight in addition, but none gets more than MOST in addition.
    A thing counts if it is less than about a quarter of the frame's shorter side across. Smooth flow, as that of a
    camera that pans, turns or moves forward, does not count, nor do the edges of larger things.
    """
    height, width = flow.shape[:2]
    cell = max(min(height, width) // CELLS, 1)
    cells = cv2.resize(flow.astype(np.float32), (width // cell, height // cell), interpolation=cv2.INTER_NEAREST_EXACT)
    continued = np.pad(np.nan_to_num(cells), ((3, 3), (3, 3), (0, 0)), "reflect", reflect_type="odd")
    local = cv2.medianBlur(continued, 5)
    # The range of the neighbouring medians covers the slope of a smooth flow, and both sides of an edge.
    low, high = (
        cv2.resize(extreme(local, np.ones((3, 3)))[3:-3, 3:-3], (width, height), interpolation=cv2.INTER_NEAREST)
        for extreme in (cv2.erode, cv2.dilate)
    )
    moving = length(flow - np.clip(flow, low, high)) > MOVING
    return np.where(moving, np.float32(1 + min(0.5 * moving.size / max(int(moving.sum()), 1), MOST)), np.float32(1))
