"""How well flow explains one small gray frame by another, which tells motion from a cut.

DIS is asked first, since it is quick. It loses fast motion, so where it fails other flows get their turn.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any, NamedTuple

import cv2
import numpy as np

from mdflow.data.curation.small_things import contrast_of
from mdflow.kernels.building import PRESETS
from mdflow.kernels.core_library import has_core, open_context
from mdflow.ops.arrays import pixel_grid

EXPLAINED = 0.45  # the residual up to which two frames show one scene; cuts have 0.5 to 2
OVERLAP = 1 / 3  # the share of a frame that the next one must still show


class Match(NamedTuple):
    """A flow (H,W,2), and the mean gray levels that it leaves unexplained, as a share of the frames' contrast."""

    flow: np.ndarray
    residual: float


def match(before: np.ndarray, after: np.ndarray, *, by_preset: bool = False, last: np.ndarray | None = None) -> Match:
    """DIS's match of two frames (H,W) uint8, or that of `fast_match` if only that explains them."""
    flow = dis_flow(before, after)
    residual = _residual(before, warped(after, flow), min(contrast_of(before), contrast_of(after)))
    return (residual > EXPLAINED and fast_match(before, after, by_preset, last)) or Match(flow, residual)


def fast_match(
    before: np.ndarray, after: np.ndarray, by_preset: bool = False, last: np.ndarray | None = None
) -> Match | None:
    """A flow for fast motion that explains what stays in the frame; None if there is none.

    `by_preset`: whether the default preset may be asked. Training does not ask it, since it may have to do without
    shipped weights. `last`: the flow of the pair before, whose motion may go on where the frames show little.
    """
    for flow in _fast_flows(before, after, by_preset, last):
        places = pixel_grid(before.shape) + flow
        stays = ((places >= 0) & (places <= np.subtract(before.shape[::-1], 1))).all(axis=2)
        if stays.mean() >= OVERLAP:
            one, other = before[stays], warped(after, flow)[stays]
            if (residual := _residual(one, other, min(one.std(), other.std()))) <= EXPLAINED and one.std() > 1:
                return Match(flow, residual)
    return None


def dis_flow(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """The flow of OpenCV's DIS at its preset fast."""
    return cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_FAST).calc(before, after, None)  # type: ignore[call-overload]


def warped(after: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """The second frame at the places of the first, in its own type."""
    x, y = cv2.split(pixel_grid(after.shape) + flow)
    return cv2.remap(after, x, y, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)


def _fast_flows(
    before: np.ndarray, after: np.ndarray, by_preset: bool, last: np.ndarray | None
) -> Iterator[np.ndarray]:
    """The default preset's flow if it is wanted, and then DIS's on top of the frames' common shift, or of the last."""
    if by_preset and has_core():
        yield _preset().compute([cv2.cvtColor(gray, cv2.COLOR_GRAY2RGB) for gray in (before, after)], False)[0]
    window = cv2.createHanningWindow(before.shape[::-1], cv2.CV_32F)
    shift, _ = cv2.phaseCorrelate(before.astype(np.float32), after.astype(np.float32), window)
    for vector in [shift] if last is None else [shift, np.median(last, axis=(0, 1))]:
        common = np.full((*before.shape, 2), np.rint(vector), np.float32)
        yield common + dis_flow(before, warped(after, common))


@cache
def _preset() -> Any:
    return open_context(PRESETS, preset="balanced")


def _residual(before: np.ndarray, found: np.ndarray, contrast: float) -> float:
    """A flash or a change of exposure does not count: it goes with the median."""
    change = found.astype(np.float32) - before
    return float(np.abs(change - np.median(change)).mean() / max(contrast, 1))
