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
