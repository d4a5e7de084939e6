"""Reference flows, which stand in for ground truth. Each is the median of several estimates of a pair's flow."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.labels.labels import Labels
from mdflow.ops.arrays import length, stays_inside

FlowOf = Callable[[np.ndarray, np.ndarray], Any]

# Scale, and the signs of x and y. The frames as they are would favour the preset that makes the reference.
VIEWS = (1.0, -1, -1), (0.75, -1, 1), (0.75, 1, -1), (0.5, 1, 1), (0.5, -1, -1)
SMALLEST = 192  # pixels a side, below which no view is shrunk
AGREED, AGREED_SHARE = 1.0, 0.05  # pixels, plus this share of the median's length, within which an estimate agrees
OUTLIER = 3.0  # pixels from the median, as in KITTI's Fl
CLEARLY, MARGIN = 1.5, 0.02  # labels are clearly worse than others with so many times their error, plus these pixels


def median_of(flows: Sequence[np.ndarray]) -> np.ndarray:
    """np.sort(flows, 0)[len(flows) // 2] by whole arrays, in a tenth of the time; NaN counts as the largest value."""
    left = list(flows)
    for _ in range(len(flows) // 2 + 1):
        least = left.pop()
        for place, other in enumerate(left):
            least, left[place] = np.fmin(least, other), np.maximum(least, other)
    return least


def with_median(pair: Sample, flows: Sequence[np.ndarray]) -> Sample:
    """The pair with the median of an odd number of flows (H,W,2), valid where most of them agree with the median."""
    median = median_of(flows)
    limit = AGREED + AGREED_SHARE * length(median)
    agreed = 2 * np.sum([length(flow - median) < limit for flow in flows], 0) > len(flows)
    return Sample(pair.name, pair.image1, pair.image2, median, agreed if agreed.any() else None)


def inside_frame(reference: Sample, among: np.ndarray | bool = True) -> Sample:
    """The reference, valid at those pixels `among` a mask whose flow stays in the frame; at all, if there is none."""
    assert reference.flow12 is not None
    valid = among & stays_inside(reference.flow12)
    return replace(reference, valid1=valid if valid.any() else None)


def reliable(reference: Sample, visible: np.ndarray, flows: Sequence[np.ndarray]) -> np.ndarray:
    """The valid, `visible` pixels of a reference at which none of its `flows` is an outlier; else all valid ones."""
    found = reference.known1 & visible & np.all([length(one - reference.flow12) < OUTLIER for one in flows], 0)
    return found if found.any() else reference.known1


def with_added(reference: Sample, whole: Labels) -> Sample:
    """The reference with the labels that the whole video has added, and without those that it doubts."""
    assert reference.flow12 is not None
    added, valid = whole.added(), only_own(reference, whole).known1
    return replace(reference, flow12=np.where(added[..., None], whole.flow, reference.flow12), valid1=valid | added)


def only_own(reference: Sample, whole: Labels) -> Sample:
    """The reference, valid only where the video neither replaces nor doubts the pair's flow, if that leaves any."""
    valid = reference.known1 & whole.own()
    return replace(reference, valid1=valid) if valid.any() else reference


def flow_in_view(flow_of: FlowOf, pair: Sample, view: tuple[float, int, int]) -> np.ndarray:
    """The pair's flow (H,W,2), as it is found on scaled and mirrored frames."""
    (scale, across, down), size = view, np.array(pair.image1.shape[1::-1])
    seen = np.rint(size * np.clip(SMALLEST / size.min(), scale, 1)).astype(int)
    images = (image[::down, ::across] for image in (pair.image1, pair.image2))
    flow = flow_of(*(cv2.resize(image, seen.tolist(), interpolation=cv2.INTER_AREA) for image in images))
    return cv2.resize(flow, size.tolist())[::down, ::across] * (size / seen * (across, down)).astype(np.float32)


def over_views(flow_of: FlowOf, pair: Sample) -> Sample:
    """The pair with the median of its flows in all VIEWS, valid where most agree and the median stays in the frame."""
    median = with_median(pair, [flow_in_view(flow_of, pair, view) for view in VIEWS])
    return inside_frame(median, median.known1)


def is_clearly_worse(error: float, other: float) -> bool:
    """Whether pseudo-labels with this estimated error in pixels are refused beside those with the other."""
    return error > CLEARLY * other + MARGIN
