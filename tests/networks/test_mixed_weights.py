"""Weights between others."""

import pytest
import torch

from mdflow.networks.mixing import mixed_weights
from scripts.make_weights.ship_weights import mean_of


def layer(value: int) -> torch.nn.Module:
    made = torch.nn.BatchNorm1d(1)
    for one in made.state_dict().values():
        one.fill_(value)
    return made


def test_weights_are_mixed_and_counts_are_not():
    mixed = mixed_weights(layer(2).half().state_dict(), layer(10).state_dict(), 0.25)
    assert (mixed["weight"], mixed["running_var"], mixed["num_batches_tracked"]) == (4, 4, 10)


def test_each_network_has_the_same_part_in_a_mean():
    mean = mean_of([layer(1), layer(2), layer(9)])
    assert (mean.weight.item(), mean.num_batches_tracked) == (pytest.approx(4), 1)
