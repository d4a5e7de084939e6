"""A network's pseudo-labels, and the rule by which they are refused."""

import copy

import numpy as np

from mdflow.data.augment._label_samples import labelling_shrink
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.kernels.review import has_review
from mdflow.networks._sizes import for_shrunk_frames
from mdflow.networks.network import FlowNetwork

FITS = {1: "pad", 2: "half", 4: "quarter"}  # by how much the frames are shrunk
CLEARLY, MARGIN = 1.5, 0.02  # labels are clearly worse than others with so many times their error, plus these pixels


class RefinedFlow:
    """The flow of a network's present weights after the `refiner`, or else after a plain variational step.

    With `own_size`, the plain step follows the network at its own input scale, on frames of the video's size.
    """

    def __init__(self, network: FlowNetwork, refiner: bool, own_size: bool = False) -> None:
        self.refiner = refiner and has_review()
        self.own_size = own_size and not self.refiner
        network = for_shrunk_frames(copy.deepcopy(network), not self.own_size)
        if isinstance(network, AtSpeed):
            self.predictors = dict.fromkeys(FITS, Predictor(network.network, speed=network.speed))
        elif self.refiner:
            network.coarsen()
            self.predictors = {by: Predictor(network, fit, speed="balanced", review=True) for by, fit in FITS.items()}
        elif self.own_size:
            self.predictors = dict.fromkeys(FITS, Predictor(network, refine=2))
        else:
            self.predictors = {by: Predictor(network, FITS[max(by // 2, 1)], refine=2) for by in FITS}

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """The flow (H,W,2) between two frames (H,W,3)."""
        return np.asarray(self.predictor(image1)(image1, image2))

    def both_ways(self, image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """That flow, and the backward one."""
        return both_ways(self.predictor(image1), image1, image2)

    def predictor(self, image: np.ndarray) -> Predictor:
        """The predictor for frames of this size."""
        return self.predictors[labelling_shrink(image)]


def both_ways(predictor: Predictor, image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A predictor's flow (H,W,2) between two frames, and the backward one."""
    both = predictor.both(image1, image2)
    return np.asarray(both.flow12), np.asarray(both.flow21)


def is_clearly_worse(error: float, other: float) -> bool:
    """Whether pseudo-labels with this estimated error in pixels are refused beside those with the other."""
    return error > CLEARLY * other + MARGIN
