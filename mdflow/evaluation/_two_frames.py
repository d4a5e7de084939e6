"""Validation's figures of a flow on pairs of frames."""

from collections.abc import Mapping, Sequence

import numpy as np

from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment.camera_motion import at_rest
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample, _Pairs, spread
from mdflow.evaluation.examine import image_planes
from mdflow.evaluation.metrics import endpoint_error
from mdflow.evaluation.quality import label_free_scores
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.system.lanes import side_by_side

SCORE, WARPED, RENDERED = "score", "warped", "rendered"
SEED = 2_000_003  # of no training
EACH = 2  # warped frames, and rendered scenes, for each real pair
FLOOR = 0.05  # pixels added to an error, so that a pair which is nearly exact does not decide a geometric mean


def with_exact_flow(pairs: Sequence[Sample], count: int, size: tuple[int, int]) -> dict[str, list[Sample]]:
    """WARPED: their frames under a known warp, with things pasted in. RENDERED: scenes that stand for other video."""
    views = HardViews(_Pairs(map(at_rest, pairs)), size, SEED)
    scenes = Synthetic(EACH * count, size, (0.5, size[1] / 10), SEED, hard=0.3, texture_count=EACH * count)
    return {WARPED: [views.sample(number) for number in range(EACH * count)], RENDERED: spread(scenes, len(scenes))}


def figures_on(
    predictor: Predictor, pairs: Sequence[Sample], labelled: Mapping[str, Sequence[Sample]]
) -> dict[str, float]:
    """SCORE, the mean label-free score of the pairs, and the geometric mean of the EPE on each labelled set."""

    def score(pair: Sample) -> float:
        both = predictor.both(pair.image1, pair.image2)
        images = image_tensor(pair.image1), image_tensor(pair.image2)
        flows = image_planes(np.asarray(both.flow12)), image_planes(np.asarray(both.flow21))
        return label_free_scores(*images, *flows)[SCORE]

    def error(pair: Sample) -> float:
        assert pair.flow12 is not None  # it is labelled
        return endpoint_error(np.asarray(predictor(pair.image1, pair.image2)), pair.flow12)[pair.known1].mean()

    figures = {SCORE: float(np.mean(list(side_by_side(score, pairs))))}
    for name, samples in labelled.items():
        errors = list(side_by_side(error, [pair for pair in samples if pair.known1.any()]))
        figures[name] = float(np.exp(np.log(np.add(errors, FLOOR)).mean()) - FLOOR)
    return figures
