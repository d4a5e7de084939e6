"""The stages that label the ground before a travelling camera by its homography, and the bonnet as standing.

Asphalt near a vehicle is blurred by its speed, and a codec copies what is left, so every method reads it as standing.
"""

from dataclasses import replace
from typing import NamedTuple

import cv2
import numpy as np

from mdflow._labels.ego_motion import NOISE, Frame, Motion
from mdflow._labels.fitting import corrected
from mdflow._labels.labels import LabelledPair, Labels, Origin
from mdflow._labels.travel import Travel
from mdflow.data.batches import nearest
from mdflow.ops._arrays import length, sampled, stays_inside

CONTRAST = 2.0  # gray levels a cell along the flow, which reflections in the windscreen seldom have
ALONG_LINE = 0.15  # times the slope across the flow: a line of the lane has less along it, also in a bend
STRONGEST = 4  # votes of one cell, which has one for each CONTRAST
SURELY, PERHAPS = 0.3, 0.1  # the least mean vote of an obstacle's cells
BETTER, ROUNDING = 0.7, 0.1  # a share of a mismatch, and gray levels, within which moving texture matches
# Shares of the ground's speed. Nothing that stands on the ground is slower than it, so a label below the first is in
# doubt. Below the second it is wrong even if it matches: a line of the lane does, with any speed.
SLOW, STANDING = 0.75, 0.2


class Evidence(NamedTuple):
    """For each of a frame's cells its votes against the plane, and whether texture moves there as the labels say."""

    against_plane: np.ndarray
    of_motion: np.ndarray


def from_ground(travel: Travel, pair: LabelledPair) -> LabelledPair:
    """The stage that labels the ground, if the camera's motion is known."""
    if motion := pair.motions.get(1):
        for (start, end), labels in pair.labels.items():
            evidence = evidence_around(pair, start, end, travel)
            pair = pair.with_labels((start, end), with_ground(labels, evidence, motion, backwards=end < start))
    return pair


def with_still_bonnet(travel: Travel, pair: LabelledPair) -> LabelledPair:
    """The stage that gives the bonnet zero flow. A pair without a speed may be another camera's, and is spared."""
    if 1 in pair.motions and pair.motions[1].speed:
        for direction, labels in pair.labels.items():
            pair = pair.with_labels(direction, labels.replaced(travel.on_bonnet(labels.origin.shape), 0, Origin.CAMERA))
    return pair


def with_ground(labels: Labels, evidence: Evidence, motion: Motion, backwards: bool) -> Labels:
    """The labels with the plane's flow for those on the ground that are too slow and have no evidence of their own."""
    flow, shape = labels.flow, labels.origin.shape
    below = motion.below(evidence.of_motion.shape)
    masks = evidence.of_motion, below > 0, *(open_ground(evidence.against_plane, below, x) for x in (SURELY, PERHAPS))
    moves, is_below, perhaps, surely = (nearest(mask.astype(np.uint8), shape[::-1]) > 0 for mask in masks)
    if not motion.speed:
        return labels.without(is_below & ~moves)
    plane, rotation = (one.flow(shape, backwards) for one in (motion, replace(motion, speed=0)))
    share = length(flow - rotation) / (length(plane - rotation) + 1e-6)
    is_wrong = (share < STANDING) | ((share < SLOW) & ~moves)
    plane = corrected(plane, flow, surely & moves & (length(flow - plane) < (1 - SLOW) * length(plane)))
    return labels.without(perhaps & is_wrong).replaced(surely & is_wrong, plane, Origin.GROUND)


def evidence_around(pair: LabelledPair, start: int, end: int, travel: Travel) -> Evidence:
    """The evidence of each cell of frame `start`, from frame `end` if that would show it, or from the frame before."""
    frame = Frame(pair.images[start])
    shape = frame.cells.shape
    bonnet = cv2.dilate(travel.on_bonnet(shape).astype(np.float32), np.ones((9, 3)))  # as far as it mismatches
    against, of_motion, left = np.zeros(shape, np.float32), np.zeros(shape, bool), bonnet == 0
    for other in end, 2 * start - end:
        if (start, other) in pair.flows and (motion := pair.motions.get(min(start, other))):
            plane = motion.flow(shape, other < start)
            shown = left & stays_inside(plane) & (sampled(bonnet, plane) == 0)
            found = evidence_of(frame, Frame(pair.images[other]), pair.flows[start, other], motion, other < start)
            against[shown], of_motion[shown], left[shown] = found.against_plane[shown], found.of_motion[shown], False
    return Evidence(against, of_motion)


def evidence_of(one: Frame, other: Frame, flow: np.ndarray, motion: Motion, backwards: bool) -> Evidence:
    """What two frames say of the labels (H,W,2) between them, beside the ground's motion."""
    height, width = shape = one.cells.shape
    own = cv2.resize(flow, (width, height), interpolation=cv2.INTER_AREA) * (width / flow.shape[1])
    flows = own, motion.flow(shape, backwards), replace(motion, speed=0).flow(shape, backwards), 0 * own
    by_own, by_plane, *_ = mismatches = [one.mismatch(other, each) for each in flows]
    # Only edges vote: blank ground fits the plane badly too, where a vehicle covers it in the other frame.
    along, across = (cv2.blur(np.abs(slope), (3, 3)) for slope in one.slopes(motion.focus))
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
