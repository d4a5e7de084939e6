"""The shipped weights of the networks that `distill` takes as students."""

import pytest
import torch

from mdflow.networks import create
from mdflow.networks.checkpoint import read_network
from teachers import WEIGHTS, load
from teachers.recognise import MOTION, error_of


@pytest.mark.parametrize(("name", "share"), [("raft", 0.1), ("pwcnet", 0.1), ("lightflow", 0.5)])
def test_they_see_a_pan_and_have_the_published_tensors_in_half_precision(name, share):
    assert error_of(load(name)) < share * MOTION
    *_, state = read_network(WEIGHTS / f"{name}.safetensors")
    assert {tensor.dtype for tensor in state.values() if tensor.is_floating_point()} == {torch.float16}
    create(name).load_state_dict(state)
