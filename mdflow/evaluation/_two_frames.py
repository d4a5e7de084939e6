"""The label-free score of a flow on pairs of frames, for video that has no five frames in a row."""

from collections.abc import Sequence

import numpy as np

from mdflow.data.sample import Sample
from mdflow.evaluation.examine import image_planes
from mdflow.evaluation.quality import label_free_scores
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.system import ranks

SCORE = "score"


def figures_on(predictor: Predictor, pairs: Sequence[Sample]) -> dict[str, float]:
    """SCORE, as the mean over the pairs."""

    def score(pair: Sample) -> float:
        both = predictor.both(pair.image1, pair.image2)
        images = image_tensor(pair.image1), image_tensor(pair.image2)
        flows = image_planes(np.asarray(both.flow12)), image_planes(np.asarray(both.flow21))
        return label_free_scores(*images, *flows)[SCORE]

    return {SCORE: float(np.mean(ranks._divided(score, pairs)))}
