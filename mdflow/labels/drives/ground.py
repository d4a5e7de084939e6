"""The stages that label the ground before a travelling camera by its homography, and what is fixed to it as standing.

Asphalt near a vehicle is blurred by its speed, and a codec copies what is left, so a pair of frames shows it standing.
"""

from dataclasses import replace

import cv2
import numpy as np

from mdflow.labels.drives.ego_motion import APART, LIKELY, Motion
from mdflow.labels.drives.fitting import corrected
from mdflow.labels.drives.road_network import View, gray_cells, on_cells
from mdflow.labels.drives.speed import detail_of
from mdflow.labels.labels import LabelledPair, Labels, Origin
from mdflow.ops.arrays import length, sampled
from mdflow.synthetic.drives.rendering import Part

POSSIBLE = 0.25  # the probability from which a pixel may show a part
STANDING = 0.2  # share of the expected flow below which a label is wrong even if it matches, as a lane's line does
BETTER, ROUNDING = 0.7, 0.1  # a share of a mismatch, and gray levels, within which moving texture matches


def from_ground(pair: LabelledPair) -> LabelledPair:
    """The stage that labels the ground. If the camera moves and it is not known how, the ground has no labels."""
    for (start, end), view in pair.views.items():
        labels = pair.labels[start, end]
        if pair.motion and pair.fixed is not None:
            motion = pair.motion if start < end else pair.motion.reversed()
            labels = with_ground(labels, view, gray_cells(pair.images[end]), pair.fixed, motion)
        else:
            labels = labels.without(cv2.resize(view.parts[..., Part.GROUND], labels.origin.shape[::-1]) > POSSIBLE)
        pair = pair.with_labels((start, end), labels)
    return pair


def with_still_bonnet(pair: LabelledPair) -> LabelledPair:
    """The stage that gives zero flow to what is surely fixed to the camera: a bonnet, a dashboard, bars."""
    if pair.fixed is not None:
        for direction, labels in pair.labels.items():
            is_fixed = cv2.resize(pair.fixed, labels.origin.shape[::-1]) > 1 - POSSIBLE
            pair = pair.with_labels(direction, labels.replaced(is_fixed, 0, Origin.CAMERA))
    return pair


def with_ground(labels: Labels, view: View, other: np.ndarray, fixed: np.ndarray, motion: Motion) -> Labels:
    """The labels without those that have no evidence against the expected flow; on the ground they get the plane's.

    On other scenery the view's own flow is expected. `other` has the gray cells of the frame that the labels lead to.
    """
    shape, cells = labels.origin.shape, view.gray.shape
    own, plane = on_cells(labels.flow) * (cells[1] / shape[1]), motion.flow(cells)
    ground = view.parts[..., Part.GROUND] * (motion.below(cells) > 0)
    expected = np.where(ground[..., None] > POSSIBLE, plane, view.flow)
    turned = replace(motion, speed=0).flow(cells)
    by_own, by_expected, *unmoved = (mismatch(view.gray, other, flow) for flow in (own, expected, turned, 0 * own))
    has_evidence = (by_own + ROUNDING < BETTER * np.minimum(*unmoved)) & (by_own <= by_expected)
    has_evidence &= length(own - turned) > STANDING * length(expected - turned)
    is_near = length(own - expected) < APART * (length(expected) + 1)

    def enlarged(values: np.ndarray) -> np.ndarray:
        return cv2.resize(values.astype(np.float32), shape[::-1])

    is_ground = (enlarged(ground) > LIKELY) & (enlarged(np.maximum(view.parts[..., Part.VEHICLE], fixed)) < POSSIBLE)
    is_wrong, may_move = enlarged(~is_near & ~has_evidence) > 0.5, enlarged(ground + view.parts[..., Part.SCENERY])
    plane = corrected(motion.flow(shape), labels.flow, is_ground & (enlarged(is_near & has_evidence) > 0.5))
    labels = labels.without(is_wrong & labels.own() & (may_move > POSSIBLE))
    return labels.replaced(is_wrong & is_ground, plane, Origin.GROUND)


def mismatch(gray: np.ndarray, other: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """By how many gray levels the cells around each one differ from where a flow leads, whatever the exposure."""
    return np.asarray(cv2.blur(np.abs(detail_of(gray - sampled(other, flow))), (7, 7)))
