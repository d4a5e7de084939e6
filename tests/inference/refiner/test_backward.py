"""The review's second opinion, from image 2 to image 1."""

import cv2
import numpy as np
import pytest
import torch

from mdflow.inference.core.preset import shipped
from mdflow.inference.refiner.plans import PLANS, Settle, Vote, weights_of
from scripts.make_weights.refiner.backward import inverse, sketch_back

ONE = cv2.resize(np.random.default_rng(0).integers(0, 256, (25, 38, 3), np.uint8), (151, 99))
TWO = np.roll(ONE, (-2, 6), (0, 1))


def test_the_inverse_leads_back_and_leaves_what_is_uncovered_to_the_other_flow():
    flow = np.zeros((2, 20, 30), np.float32)
    flow[0] = 5
    back = inverse(flow, np.full_like(flow, 9))
    assert np.allclose(back[..., 5:], -flow[..., 5:]) and (back[..., :3] == 9).all()


def test_the_sketch_goes_back_in_cells_and_draws_no_random_number():
    shipped.cache_clear()
    state = torch.get_rng_state()
    flow = sketch_back([cv2.cvtColor(image, cv2.COLOR_RGB2RGBA) for image in (ONE, TWO)])
    assert flow.shape == (2, 50, 76)
    assert np.median(flow, (1, 2)) == pytest.approx([-3, 1], abs=0.2)
    assert torch.equal(state, torch.get_rng_state())


@pytest.mark.parametrize("speed", PLANS)
def test_a_preset_has_weights_for_its_learned_steps_and_no_others(speed):
    learned = {str(place) for place, step in enumerate(PLANS[speed]) if isinstance(step, Vote | Settle)}
    assert set(weights_of(speed)) == learned
