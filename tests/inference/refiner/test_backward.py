"""The review's second opinion, from image 2 to image 1."""

import numpy as np
import pytest
import torch
from single_kernels import invert

from mdflow.inference.core.preset import backward_network, shipped
from mdflow.inference.refiner.plans import PLANS, Settle, Vote, weights_of
from mdflow.kernels.core_library import has_core


@pytest.mark.skipif(not has_core(), reason="needs a compiler")
def test_the_inverse_leads_back_and_leaves_what_is_uncovered_to_the_other_flow():
    flow = np.zeros((2, 20, 30), np.float32)
    flow[0] = 5
    back = invert(flow, np.full_like(flow, 9))
    assert np.allclose(back[..., 5:], -flow[..., 5:]) and (back[..., :3] == 9).all()


def test_opening_the_backward_network_draws_no_random_number():
    shipped.cache_clear()
    state = torch.get_rng_state()
    backward_network()
    assert torch.equal(state, torch.get_rng_state())


@pytest.mark.parametrize("speed", PLANS)
def test_a_preset_has_weights_for_its_learned_steps_and_no_others(speed):
    learned = {str(place) for place, step in enumerate(PLANS[speed]) if isinstance(step, Vote | Settle)}
    assert set(weights_of(speed)) == learned
