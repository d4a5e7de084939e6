import numpy as np
import pytest
from toy import Pairs

from mdflow.distillation.validation.reference import is_clearly_worse
from mdflow.evaluation.ratios import mean_distance

PAIR = Pairs()[0]


def flow_with(noise=0.0, factor=1.0):
    rng = np.random.default_rng(0)

    def flow_of(image1, _):
        sign = 1 if np.array_equal(image1, PAIR.image1) else -1
        return sign * factor * PAIR.flow12 + noise * rng.standard_normal(PAIR.flow12.shape, np.float32)

    return flow_of


@pytest.mark.parametrize("wrong", [flow_with(noise=0.5), flow_with(factor=0), flow_with(factor=np.nan)])
def test_labels_that_scatter_stand_still_or_are_not_finite_are_clearly_worse(wrong):
    good, alike, bad = (
        mean_distance([one(PAIR.image1, None)], [PAIR]) for one in (flow_with(0.1), flow_with(0.11), wrong)
    )
    assert is_clearly_worse(bad, good) and not is_clearly_worse(good, bad) and not is_clearly_worse(alike, good)
