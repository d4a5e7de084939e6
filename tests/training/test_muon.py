"""Muon for convolutions."""

import copy

import pytest
import torch
from torch import nn

from mdflow.training.muon import Orthogonal, evened


@pytest.mark.parametrize("shape", [(8, 30), (30, 8)])
def test_directions_stay_and_their_strengths_are_evened(shape):
    left, _, right = torch.linalg.svd(torch.randn(shape), full_matrices=False)
    found = left.T @ evened(left * torch.logspace(0, 2, 8) @ right) @ right.T
    assert (found - torch.eye(8)).abs().max() < 0.35


@pytest.mark.parametrize("rank", [1, 5, 32])
def test_a_wide_matrix_is_evened_as_the_same_one_without_its_empty_columns(rank):
    torch.manual_seed(0)
    narrow = torch.randn(32, rank) * torch.logspace(0, 4, rank) @ torch.randn(rank, 48)
    wide = torch.cat([narrow, torch.zeros(32, 200)], 1)
    assert (evened(wide)[:, :48] - evened(narrow.double())).abs().max() < 1e-3


def test_a_step_moves_the_flow_of_a_wide_head_no_further_than_that_of_a_narrow_one():
    def moved(channels):
        head, x = nn.Conv2d(channels, 2, 3, bias=False), torch.ones(1, channels, 3, 3)
        (before := head(x).mean()).backward()
        Orthogonal(head.parameters(), 1e-3, weight_decay=0).step()
        return (before - head(x).mean()).item()

    assert [moved(16), moved(32), moved(565)] == pytest.approx([0.144, 0.288, 0.288], rel=1e-3)


def test_it_learns_and_goes_on_alike_from_its_state():
    torch.manual_seed(0)
    network, x = nn.Sequential(nn.Conv2d(2, 8, 3, padding=1), nn.Conv2d(8, 2, 1)), torch.randn(4, 2, 8, 8)

    def learn(network, optimiser):
        for _ in range(40):
            optimiser.zero_grad()
            loss = (network(x) - x).square().mean()
            loss.backward()
            optimiser.step()
        return loss.item()

    optimiser = Orthogonal(network.parameters(), 0.02, fused=True)
    assert learn(network, optimiser) < 0.1  # from about 1
    twin = copy.deepcopy(network)
    resumed = Orthogonal(twin.parameters(), 0.02, fused=True)
    resumed.load_state_dict(copy.deepcopy(optimiser.state_dict()))
    assert learn(network, optimiser) == learn(twin, resumed)
