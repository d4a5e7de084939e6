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


@torch.no_grad()
def test_gma_has_the_flow_of_raft():
    images = torch.rand(2, 1, 3, 64, 96, generator=torch.Generator().manual_seed(0))
    assert torch.allclose(*(load(name, iterations=3)(*images)[-1] for name in ("gma", "raft")), atol=1e-3)


@pytest.mark.parametrize("iterations", [12, 40])
def test_deqflow_sees_a_pan(iterations):
    assert error_of(load("deqflow", iterations=iterations)) < 0.1 * MOTION
