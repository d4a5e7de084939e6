"""Validation's stand-in for ground truth: the median of a preset's flows on mirrored and shrunk frames."""

from collections.abc import Sequence
from functools import partial

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.evaluation._five_frames import FlowOf
from mdflow.ops._arrays import length, stays_inside
from mdflow.system import ranks

REFERENCE, MIRRORED = "reference", "mirrored"
# Scale, and the signs of x and y. The frames as they are would favour the preset that makes the reference.
VIEWS = (1.0, -1, -1), (0.75, -1, 1), (0.75, 1, -1), (0.5, 1, 1), (0.5, -1, -1)
SMALLEST = 192  # pixels a side, below which no view is shrunk
AGREED, AGREED_SHARE = 1.0, 0.05  # pixels, and of the flow's length, within which most views must lie
FLOOR = 0.05  # pixels added to an error, so that a pair which is nearly exact does not decide a geometric mean


def flow_in_view(flow_of: FlowOf, pair: Sample, view: tuple[float, int, int]) -> np.ndarray:
    """The pair's flow (H,W,2), as it is found on scaled and mirrored frames."""
    (scale, across, down), size = view, np.array(pair.image1.shape[1::-1])
    seen = np.rint(size * np.clip(SMALLEST / size.min(), scale, 1)).astype(int)
    images = (image[::down, ::across] for image in (pair.image1, pair.image2))
    flow = flow_of(*(cv2.resize(image, seen.tolist(), interpolation=cv2.INTER_AREA) for image in images))
    return cv2.resize(flow, size.tolist())[::down, ::across] * (size / seen * (across, down)).astype(np.float32)


def with_reference(flow_of: FlowOf, pair: Sample) -> Sample:
    """The pair with the median over the views as its flow."""
    return with_median(pair, [flow_in_view(flow_of, pair, view) for view in VIEWS])


def with_median(pair: Sample, flows: Sequence[np.ndarray], leaving: bool = False) -> Sample:
    """The pair with the median of an odd number of flows, valid where most agree; `leaving`: also out of the frame."""
    median = np.sort(flows, 0)[len(flows) // 2].copy()
    limit = AGREED + AGREED_SHARE * length(median)
    agreed = 2 * np.sum([length(flow - median) < limit for flow in flows], 0) > len(flows)
    valid = agreed if leaving else agreed & stays_inside(median)
    return Sample(pair.name, pair.image1, pair.image2, median, valid if valid.any() else None)


def error_on(flow_of: FlowOf, pair: Sample, mirrored: bool = False) -> float:
    """The EPE on a labelled pair; `mirrored`: plus the distance from the flow on frames that are mirrored both ways."""
    flow = flow_of(pair.image1, pair.image2)
    error = length(flow - pair.flow12)
    if mirrored:
        error += length(flow - flow_in_view(flow_of, pair, VIEWS[0]))
    return float(error[pair.known1].mean())


def mean_error(flow_of: FlowOf, pairs: Sequence[Sample], mirrored: bool = False) -> float:
    """The geometric mean of that over pairs."""
    known = [pair for pair in pairs if pair.known1.any()]
    return geometric_mean(ranks._divided(partial(error_on, flow_of, mirrored=mirrored), known))


def geometric_mean(errors: Sequence[float] | np.ndarray) -> float:
    """Of errors in pixels."""
    return float(np.exp(np.log(np.add(errors, FLOOR)).mean()) - FLOOR)
