"""A network as a speed uses it, for all that judges networks: what a review mends anyway is no gain."""

from collections.abc import Callable
from dataclasses import dataclass, replace

import numpy as np

from mdflow.data.sample import Dataset, spread
from mdflow.evaluation.examine import Examination, errors_of
from mdflow.inference._at_speed import AtSpeed as AtSpeed
from mdflow.networks.network import FlowNetwork

FROM_LABELS = "from_labels"  # the figure's name


@dataclass(frozen=True)
class FromLabels:
    """An examination that says too how far a network is from the labels of up to `pairs` pairs, in pixels."""

    examine: Callable[[FlowNetwork], Examination]
    labelled: Dataset
    pairs: int

    def __call__(self, network: FlowNetwork) -> Examination:
        """The examination, with one more figure: 0 if no label is confirmed."""
        distances = errors_of(network, spread(self.labelled, self.pairs))
        errors = [(distance * pair.known1).sum() / max(pair.known1.sum(), 1) for pair, distance in distances]
        found = self.examine(network)
        return replace(found, figures=found.figures | {FROM_LABELS: float(np.mean(errors))})
