"""Two flows in a row against the one that skips the frame between: a measure without labels that sees edges of motion.

No motion at all passes it perfectly, so it counts only beside a known motion (mdflow.legacy._fine_tuning.known_motion).
"""

from collections.abc import Callable
from dataclasses import replace

import numpy as np

from mdflow.data.previous import WithPrevious, before
from mdflow.data.sample import Dataset, Sample, evenly
from mdflow.evaluation.examine import Examination
from mdflow.evaluation.metrics import endpoint_error
from mdflow.inference.predictor import Predictor
from mdflow.networks.network import FlowNetwork
from mdflow.ops.directions import warp
from mdflow.system.lanes import side_by_side

COMPOSED = "composed"  # the figure's name


class Composed:
    """An examination that says too how far the two differ, in pixels, at up to `count` places of a film.

    All networks are judged on the same pixels: those that `start` sees in the frame between.
    """

    def __init__(
        self, examine: Callable[[FlowNetwork], Examination], film: Dataset, count: int, start: FlowNetwork
    ) -> None:
        self.examine, predictor = examine, Predictor(start)

        def triple(pair: Sample) -> tuple[np.ndarray, ...]:
            assert pair.image0 is not None  # only such are given
            return pair.image0, pair.image1, pair.image2, np.asarray(predictor.both(pair.image0, pair.image1).visible1)

        places = [index for index in range(len(film)) if before(film, index) is not None]
        pairs = (WithPrevious(film)[places[which]] for which in evenly(len(places), count))
        triples = side_by_side(triple, (pair for pair in pairs if pair.image0 is not None))
        self.triples = [(*frames, seen) for *frames, seen in triples if seen.any()]

    def __call__(self, network: FlowNetwork) -> Examination:
        """The examination, with one more figure where the film has three frames in a row."""
        predictor = Predictor(network)

        def apart(triple: tuple[np.ndarray, ...]) -> float:
            one, two, three, seen = triple
            first, second, whole = (np.asarray(predictor(*pair)) for pair in ((one, two), (two, three), (one, three)))
            return endpoint_error(first + warp(second, first), whole)[seen].mean()

        errors = list(side_by_side(apart, self.triples))
        found = self.examine(network)
        return replace(found, figures=found.figures | {COMPOSED: float(np.mean(errors))}) if errors else found
