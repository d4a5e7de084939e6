"""Whether a student is better than its corrected flow, so that it passes on its own. Rendered pairs tell."""

from collections.abc import Sequence

import numpy as np

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample
from mdflow.distillation.samples import rendered_scenes
from mdflow.evaluation.ratios import geometric_mean, ratio_of
from mdflow.inference.predictor import Predictor
from mdflow.labels.default_flow import WithDefault
from mdflow.labels.sources import OwnFlow, RefinedFlow
from mdflow.networks.network import FlowNetwork
from mdflow.ops.arrays import length
from mdflow.system import ranks

PAIRS, SEED = 4, 1 << 31  # no training draws scenes of this seed by default
SMALLEST, LARGEST = (144, 256), (448, 1024)  # sizes of the rendered frames
SLOWEST = 1.0  # pixels a frame


def rendered_like(pairs: Sequence[Sample]) -> Synthetic:
    """Scenes that move about as fast as the default finds these pairs to, at about their size."""
    predict = Predictor(speed="fast")
    speed = max(float(np.median([length(predict(pair.image1, pair.image2)).mean() for pair in pairs])), SLOWEST)
    height, width = np.clip(pairs[0].image1.shape[:2], SMALLEST, LARGEST).tolist()
    return rendered_scenes(PAIRS, (height, width), (speed / 2, 2 * speed), SEED)


def own_flow_ratio(student: FlowNetwork, scenes: Synthetic) -> float:
    """The error of a student's own flow, as a share of the lesser of its corrected flow's and the default's.

    All ranks measure together.
    """
    own, refined, default = OwnFlow(student), RefinedFlow(student, refiner=True), WithDefault()

    def errors(index: int) -> list[float]:
        pair = scenes[index]
        images = pair.image1, pair.image2
        flows = own(*images), *default.both_flows(*images, refined(*images))
        return [float(length(flow - pair.flow12)[pair.known1].mean()) for flow in flows]

    of_own, *others = map(geometric_mean, np.transpose(ranks.divided_among(errors, range(len(scenes)))))
    return min(ratio_of(of_own, min(others)), 1e3)  # a plan holds no infinity
