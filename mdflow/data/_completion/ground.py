"""Where a frame shows the ground, and where its labels have evidence of their own.

Asphalt near a vehicle is blurred by its speed, and a codec copies what is left, so every method reads it as standing.
"""

from dataclasses import replace
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data._completion.ego_motion import NOISE, Frame, Motion

CONTRAST = 2.0  # gray levels a cell along the flow, which reflections in the windscreen seldom have
ALONG_LINE = 0.15  # times the slope across the flow: a line of the lane has less along it, also in a bend
STRONGEST = 4  # votes of one cell, which has one for each CONTRAST
SURELY, PERHAPS = 0.3, 0.1  # the least mean vote of an obstacle's cells
BETTER, ROUNDING = 0.7, 0.1  # a share of a mismatch, and gray levels, within which moving texture matches


class Evidence(NamedTuple):
    """For each of a frame's cells its votes against the plane, and whether texture moves there as the labels say."""

    against_plane: np.ndarray
    of_motion: np.ndarray


def evidence_of(one: Frame, other: Frame, flow: np.ndarray, motion: Motion, backwards: bool) -> Evidence:
    """What two frames say of the labels (H,W,2) between them, beside the ground's motion."""
    height, width = shape = one.cells.shape
    own = cv2.resize(flow, (width, height), interpolation=cv2.INTER_AREA) * (width / flow.shape[1])
    flows = own, motion.flow(shape, backwards), replace(motion, speed=0).flow(shape, backwards), 0 * own
    by_own, by_plane, *_ = mismatches = [one.mismatch(other, each) for each in flows]
    # Only edges vote: blank ground fits the plane badly too, where a vehicle covers it in the other frame.
    along, across = (cv2.blur(np.abs(slope), (3, 3)) for slope in one.slopes(motion.heading))
    votes = ((along - ALONG_LINE * across) / CONTRAST).clip(max=STRONGEST)
    against = np.where((votes > 1) & (2 * by_own + NOISE < by_plane), votes, 0)
    by_own, by_plane, *unmoved = (cv2.blur(each, (5, 5)) for each in mismatches)
    return Evidence(against, (by_own + ROUNDING < BETTER * np.minimum(*unmoved)) & (by_own <= by_plane))


def open_ground(against_plane: np.ndarray, below: np.ndarray, least: float) -> np.ndarray:
    """The cells (h,w) that are `below` the horizon, and below the foot of the obstacle in their column.

    A vehicle speaks against the plane only at its edges. But it stands on the road and reaches up to the horizon, so
    its foot is the lowest row above which the mean vote is at `least` so high (Badino et al., DAGM 2009: stixels).
    """
    side = below.shape[1] // 32 | 1
    votes = (cv2.blur(against_plane.astype(np.float32), (side, 1)) - least) * (below > 0)
    feet = votes.cumsum(0).argmax(0).astype(np.uint16)[None]
    feet = cv2.morphologyEx(feet, cv2.MORPH_CLOSE, np.ones((1, 2 * side + 1)))
    return np.asarray((below > 0) & (np.arange(len(below))[:, None] > feet))
