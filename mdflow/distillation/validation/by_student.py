"""Validation by a student that passes on its own flow."""

from collections.abc import Sequence

import numpy as np

from mdflow.data.sample import Sample
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.evaluation.ratios import geometric_mean
from mdflow.inference.predictor import Predictor
from mdflow.labels.sources import OwnFlow
from mdflow.networks.network import FlowNetwork
from mdflow.ops.arrays import stays_inside


class ByStudent(ByReference):
    """A score is the distance from the student's flow, where that passes the forward-backward check or leaves."""

    def __init__(self, pairs: Sequence[Sample], student: FlowNetwork) -> None:
        self.own_flow = OwnFlow(student)
        super().__init__(pairs)

    def estimator(self) -> Predictor:
        """The student, at the scale at which it labels."""
        return self.own_flow.predictor(self.pairs[0].image1)

    def voters(self, own: Sequence[np.ndarray], labels: Sequence[np.ndarray] | None) -> list[Sequence[np.ndarray]]:
        """The student's `own` flows alone."""
        return [own]

    def vote(
        self, flows: Sequence[Sequence[np.ndarray]], visible: Sequence[np.ndarray]
    ) -> tuple[list[Sample], list[np.ndarray]]:
        """The pairs with the student's flow, and for each the pixels that count."""
        pairs = [Sample(one.name, one.image1, one.image2, own) for one, (own,) in zip(self.pairs, flows, strict=True)]
        masks = [seen | ~stays_inside(own) for seen, (own,) in zip(visible, flows, strict=True)]
        return pairs, [mask if mask.any() else ~mask for mask in masks]

    def compared(self, network: FlowNetwork, other: FlowNetwork, fit: str = "pad") -> tuple[float, float]:
        """The scores of two networks; less is better."""
        first, second = (geometric_mean(self.measured(one, fit).on_reliable) for one in (network, other))
        return first, second
