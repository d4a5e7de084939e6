import numpy as np
import pytest
from noisy import exact_flow, panning

from mdflow.evaluation._five_frames import DRIFT, FLOOR, PHOTOMETRIC, figures_on
from mdflow.evaluation._validation import is_clear_gain

FRAMES = panning(noise=10)


def figures(changed):
    return figures_on(lambda one, two: np.float32(changed(exact_flow(FRAMES)(one, two))), [FRAMES])


def test_drift_is_the_share_by_which_chained_flows_miss():
    assert figures(lambda flow: flow)[DRIFT] == pytest.approx(FLOOR)
    # Two flows are 3 px off together, the skipping one 1.5; the chain is 5 px long.
    assert figures(lambda flow: flow + np.array([0, 1.5]))[DRIFT] == pytest.approx(100 * 1.5 / 5.5 + FLOOR)


def test_flow_that_is_consistent_but_too_short_has_a_photometric_error():
    assert figures(lambda flow: 0.8 * flow)[PHOTOMETRIC] > 2 * figures(lambda flow: flow)[PHOTOMETRIC]


def test_the_true_flow_is_a_gain_on_a_noisy_one_and_zero_flow_is_none():
    rng = np.random.default_rng(0)
    noisy = figures(lambda flow: flow + rng.normal(0, 0.3, flow.shape))
    assert is_clear_gain(figures(lambda flow: flow), noisy)
    assert not is_clear_gain(figures(np.zeros_like), noisy)
