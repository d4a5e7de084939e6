"""Validation that opens no shipped weights, for `reference_flow: classical`."""

from collections.abc import Sequence
from functools import partial

import numpy as np

from mdflow.distillation.validation.by_reference import ByReference
from mdflow.distillation.validation.reference import VIEWS, flow_in_view
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.system import ranks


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
