"""The groups of parameters that networks name for fine-tuning."""

import pytest

from mdflow.networks import create


@pytest.mark.parametrize("name", ["fastflownet", "ladderflow"])
def test_each_part_of_a_group_has_parameters(name):
    network = create(name)
    names = [name for name, _ in network.named_parameters()]
    assert "slow" in network.parameter_groups
    for parts in network.parameter_groups.values():
        assert all(any(name.startswith(part) for name in names) for part in parts)


def test_each_parameter_of_fastflownet_is_frozen_with_one_group():
    network = create("fastflownet")
    groups = [network.parameter_groups[group] for group in ("coarse", "features", "finest")]
    assert {sum(name.startswith(parts) for parts in groups) for name, _ in network.named_parameters()} == {1}
