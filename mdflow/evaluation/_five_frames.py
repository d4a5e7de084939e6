"""Validation's figures of a flow on five frames in a row, which are not flattered by matching noise."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

import cv2
import numpy as np

from mdflow.ops._arrays import chained, length, sampled
from mdflow.system.lanes import side_by_side

FlowOf = Callable[[np.ndarray, np.ndarray], Any]

SCORE, DRIFT, PHOTOMETRIC = "score", "drift", "photometric"
RIM = 8  # pixels at the border, which do not count
BLUR = 2.0  # pixels, against the noise in the photometric error
STILL = 0.5  # pixels added to the motion, so that less drift in a still scene counts too
FLOOR = 0.02  # added to both errors, so that frames which are explained exactly do not decide a geometric mean


def flows_from_middle(flow_of: FlowOf, frames: np.ndarray) -> list[np.ndarray]:
    """The flow from the third of five frames (5,H,W,3) to each of them, chained from frame to frame."""
    back, forth = flow_of(frames[2], frames[1]), flow_of(frames[2], frames[3])
    first, last = chained(back, flow_of(frames[1], frames[0])), chained(forth, flow_of(frames[3], frames[4]))
    return [first, back, np.zeros_like(forth), forth, last]


def errors_on(flow_of: FlowOf, frames: np.ndarray) -> tuple[float, float]:
    """The drift and the photometric error on five frames."""
    flows, inner = flows_from_middle(flow_of, frames), np.s_[RIM:-RIM, RIM:-RIM]
    apart = np.mean([length(flows[end] - flow_of(frames[2], frames[end]))[inner] for end in (0, 4)])
    motion = np.mean([length(flows[end])[inner] for end in (0, 4)])
    blurred = {end: cv2.GaussianBlur(frames[end].astype(np.float32), (0, 0), BLUR) for end in (0, 4)}
    first, last = (sampled(image, flows[end], cv2.INTER_CUBIC)[inner] for end, image in blurred.items())
    # By the root, or a wrong flow that explains occluded pixels would win.
    return float(100 * apart / (motion + STILL)), float(np.sqrt(np.abs(first - last)).mean() ** 2)


def figures_on(flow_of: FlowOf, windows: Sequence[np.ndarray]) -> dict[str, float]:
    """Geometric means over windows of five frames; less is better.

    DRIFT: two chained flows against the one that skips a frame, in percent of their length. It finds noisy flow.
    PHOTOMETRIC: the first frame against the last along the chained flows, in gray levels. It finds flow that is too
    smooth; no flow was estimated between these two, so none was fitted to their noise. SCORE: their product.
    """
    errors = np.array(list(side_by_side(partial(errors_on, flow_of), windows)))
    drift, photometric = np.exp(np.log(errors + FLOOR).mean(0)).tolist()
    return {SCORE: drift * photometric, DRIFT: drift, PHOTOMETRIC: photometric}
