"""Validation that opens no shipped weights, for `reference_flow: classical`."""

from collections.abc import Sequence
from functools import partial

import numpy as np

from mdflow.evaluation.by_reference import ByReference
from mdflow.evaluation.reference import VIEWS, flow_in_view
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks

USEFUL = 0.8  # times the error of zero flow, below which a network has begun to find motion


class ByClassicalReference(ByReference):
    """The reference is the median of DIS's flows in three views of a pair, each after a classical variational step."""

    def estimator(self) -> Predictor:
        """DIS with the classical step."""
        return Predictor(create("dis"), refine=2)

    def voters(self, own: Sequence[np.ndarray], labels: Sequence[np.ndarray] | None) -> list[Sequence[np.ndarray]]:
        """The estimator's `own` flows, and those on mirrored and on shrunk frames."""
        return [
            own,
            *(ranks.divided_among(partial(flow_in_view, self.preset, view=one), self.pairs) for one in VIEWS[:2]),
        ]

    def finds_motion(self, network: FlowNetwork) -> bool:
        """Whether a network is clearly ahead of zero flow. To be ahead of its own random start says little."""
        return self.ratio(network, create("zero")) < USEFUL
