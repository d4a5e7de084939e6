"""The groups of parameters that networks name for fine-tuning."""

import pytest
import torch

from mdflow.config import OptimiserConfig
from mdflow.networks import create
from mdflow.training.optimiser import set_rate, with_rates


@pytest.mark.parametrize(("name", "options"), [("fastflownet", {"head": True}), ("ladderflow", {})])
def test_each_part_of_a_group_has_parameters(name, options):
    network = create(name, **options)
    names = [name for name, _ in network.named_parameters()]
    assert "encoder" in network.parameter_groups
    for parts in network.parameter_groups.values():
        assert all(any(name.startswith(part) for name in names) for part in parts)


@pytest.mark.parametrize("name", ["fastflownet", "ladderflow", "raft_small", "pwcnet"])
def test_the_encoder_takes_steps_of_its_own_rate(name):
    network, config = create(name), OptimiserConfig(learning_rate=1e-3, weight_decay=0, warm_up=0, decay_biases=False)
    before = {key: weight.detach().clone() for key, weight in network.named_parameters()}
    optimiser = with_rates(network, config, {"encoder": 7})
    set_rate(optimiser, config, 1 / 100)
    for weight in network.parameters():
        weight.grad = torch.ones_like(weight)
    optimiser.step()
    steps = {key: round(1000 * (before[key] - one).mean().item()) for key, one in network.named_parameters()}
    assert steps == {key: 7 if key.startswith(network.parameter_groups["encoder"]) else 1 for key in steps}
    assert set(steps.values()) == {1, 7}
