"""Validation's figures of a flow on pairs of frames."""

from collections.abc import Mapping, Sequence

import numpy as np

from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment.camera_motion import at_rest
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample, _Pairs, spread
from mdflow.evaluation._reference import mean_error
from mdflow.evaluation.examine import image_planes
from mdflow.evaluation.quality import label_free_scores
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.system import ranks

SCORE, WARPED, RENDERED = "score", "warped", "rendered"
SEED = 2_000_003  # of no training


def with_exact_flow(pairs: Sequence[Sample], count: int, size: tuple[int, int]) -> dict[str, list[Sample]]:
    """WARPED: their frames under a known warp, with things pasted in. RENDERED: scenes that stand for other video."""
    views = HardViews(_Pairs(map(at_rest, pairs)), size, SEED)
    scenes = Synthetic(2 * count, size, (0.5, size[1] / 10), SEED, hard=0.3, texture_count=2 * count)
    return {WARPED: [views.sample(number) for number in range(count)], RENDERED: spread(scenes, len(scenes))}


def figures_on(
    predictor: Predictor, pairs: Sequence[Sample], labelled: Mapping[str, Sequence[Sample]]
) -> dict[str, float]:
    """SCORE, the mean label-free score of the pairs, and the geometric mean of the EPE on each labelled set."""

    def score(pair: Sample) -> float:
        both = predictor.both(pair.image1, pair.image2)
        images = image_tensor(pair.image1), image_tensor(pair.image2)
        flows = image_planes(np.asarray(both.flow12)), image_planes(np.asarray(both.flow21))
        return label_free_scores(*images, *flows)[SCORE]

    errors = {name: mean_error(predictor, samples) for name, samples in labelled.items()}
    return {SCORE: float(np.mean(ranks._divided(score, pairs))), **errors}
