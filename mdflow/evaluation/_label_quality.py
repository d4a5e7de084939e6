"""Whose pseudo-labels are better, without ground truth.

The preset's reference flow judges them only where most of its views agree, since elsewhere it is often worse than they
are. That finds poor labels, but does not rank good ones. Good ones then outvote it in the reference for networks.
"""

import copy
import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from mdflow.data.augment._label_samples import labelling_shrink
from mdflow.data.sample import Sample
from mdflow.evaluation._five_frames import FlowOf
from mdflow.evaluation._reference import VIEWS, flow_in_view, geometric_mean, with_median
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.kernels.review import has_review
from mdflow.networks._sizes import set_size
from mdflow.networks.network import FlowNetwork
from mdflow.ops._arrays import length
from mdflow.system import ranks

FITS = {1: "pad", 2: "half", 4: "quarter"}  # by how much the frames are shrunk
CLEARLY, MARGIN = 1.5, 0.02  # labels are clearly worse than others with so many times their error, plus these pixels


class RefinedFlow:
    """The flow of a network's present weights after the `refiner`, or else after a plain variational step."""

    def __init__(self, network: FlowNetwork, refiner: bool) -> None:
        self.refiner, network = refiner and has_review(), copy.deepcopy(network)
        set_size(network, {"shrink": 1})
        if isinstance(network, AtSpeed):
            self.predictors = dict.fromkeys(FITS, Predictor(network.network, speed=network.speed))
        elif self.refiner:
            network.coarsen()
            self.predictors = {by: Predictor(network, fit, speed="balanced", review=True) for by, fit in FITS.items()}
        else:
            self.predictors = {by: Predictor(network, FITS[max(by // 2, 1)], refine=2) for by in FITS}

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """(H,W,2), of two frames (H,W,3)."""
        return np.asarray(self.predictor(image1)(image1, image2))

    def predictor(self, image: np.ndarray) -> Predictor:
        """The one for frames of this size."""
        return self.predictors[labelling_shrink(image)]


class Quality(NamedTuple):
    """The estimated `error` of labels in pixels, and `references` that are the median of them and the given ones."""

    error: float
    references: list[Sample]


def quality_of(flow_of: FlowOf, references: Sequence[Sample]) -> Quality:
    """The distance of a flow from the references, and their median with it and with the flow on mirrored frames."""

    def measured(pair: Sample) -> tuple[float, Sample]:
        assert pair.flow12 is not None  # it is the reference flow
        flow, mirrored = flow_of(pair.image1, pair.image2), flow_in_view(flow_of, pair, VIEWS[0])
        # Before a camera that moves forward, the fastest pixels leave the frame, and training gains most on them.
        median = with_median(pair, [flow, mirrored, pair.flow12], leaving=True)
        return length(flow - pair.flow12)[pair.known1].mean(), median

    distances, medians = zip(*ranks._divided(measured, references), strict=True)
    error = geometric_mean(distances)
    return Quality(error if math.isfinite(error) else math.inf, list(medians))


def is_clearly_worse(error: float, other: float) -> bool:
    """Of the estimated errors of two kinds of labels."""
    return math.isnan(error) or error > CLEARLY * other + MARGIN
