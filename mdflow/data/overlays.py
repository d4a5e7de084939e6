"""What changes between two frames without moving: a burnt-in timecode, a counter, a blinking sign."""

import cv2
import numpy as np

from mdflow.data.curation.small_things import RADIUS, SEARCH, distance_to_match, patch, standing_out

BOLD = 16  # gray levels by which an overlay changes at least
GAP = 1 / 60  # of the longer side: changes that are so near one another are one region
SMALL = 1 / 20  # of the frame's area, which the changing part of an overlay has at most
MARGIN = 1 / 4  # of the height, above and below, where cameras and recorders write
REGIONS = 12  # that are looked at, those with the most change
TALL = 1.5 * RADIUS  # pixels to which a region is shrunk: a part of one digit looks like a part of the next
UNEXPLAINED = 0.2  # of the squared change, that a slow thing's shift leaves at most


def overlay_of(one: np.ndarray, two: np.ndarray) -> np.ndarray:
    """The mask (H,W) of small regions that change in place between two `detailed` frames.

    A thing that is fast or changes its shape may not be found again either. So outside the margins a region counts only
    if another one is seen to move.
    """
    change, gap = standing_out(two - one), 2 * round(GAP * max(one.shape) / 2) + 1
    near = cv2.dilate((change > BOLD).astype(np.uint8), np.ones((gap, gap), np.uint8))
    count, labels, boxes, _ = cv2.connectedComponentsWithStats(near)
    sums = np.bincount(labels[near > 0].astype(np.intp), change[near > 0])
    in_margin, elsewhere, is_moving = [], [], False
    for label in sorted(range(1, count), key=lambda label: -sums[label])[:REGIONS]:
        left, top, width, height = boxes[label, :4].tolist()
        if width * height > SMALL * one.size:
            continue
        box = np.s_[top : top + height, left : left + width]
        if creeps(one[box], two[box]) or leaps(one, two, left + width // 2, top + height // 2, height - gap):
            is_moving = True
        elif top + height <= MARGIN * len(one) or top >= (1 - MARGIN) * len(one):
            in_margin.append(label)
        else:
            elsewhere.append(label)
    return np.isin(np.arange(count), in_margin + elsewhere * is_moving).take(np.asarray(labels, np.intp))


def creeps(one: np.ndarray, two: np.ndarray) -> bool:
    """Whether one small shift explains how two parts of frames differ, by Lucas and Kanade's equation."""
    one, two = (cv2.GaussianBlur(part, (0, 0), 1.5) for part in (one, two))
    slopes, change = np.stack(np.gradient(one + two), -1).reshape(-1, 2), (two - one).ravel()
    weights = np.abs(change)  # or the edges of the background would hold the shift back
    shift = np.linalg.lstsq(slopes * weights[:, None], change * weights, rcond=None)[0]
    left, whole = (np.square(weights * part).sum() for part in (change - slopes @ shift, change))
    return bool(left < UNEXPLAINED * whole)


def leaps(one: np.ndarray, two: np.ndarray, x: int, y: int, height: int) -> bool:
    """Whether what one of the frames has in a region of that height lies elsewhere in the other."""
    reach = RADIUS + SEARCH
    radius, side = round(reach * max(height / TALL, 1)), 2 * reach + 1
    parts = [cv2.resize(patch(frame, x, y, radius), (side, side), interpolation=cv2.INTER_AREA) for frame in (one, two)]
    return any(distance_to_match(there, other, reach, reach, RADIUS) for there, other in (parts, parts[::-1]))
