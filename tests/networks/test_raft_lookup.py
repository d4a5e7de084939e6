"""The lookup of an exported RAFT."""

import pytest
import torch

from mdflow.networks import raft_lookup
from mdflow.networks.raft_correlation import AllPairs
from mdflow.ops.geometry import target_points


@pytest.mark.parametrize("all_pairs", [0, 1000])
@pytest.mark.parametrize("size", [(17, 22), (5, 9)])
def test_it_finds_the_costs_of_all_pairs(size, all_pairs, monkeypatch):
    monkeypatch.setattr(raft_lookup, "ALL_PAIRS", all_pairs)
    monkeypatch.setattr(raft_lookup, "GATHERED", 100)
    torch.manual_seed(0)
    features, flow = torch.randn(2, 2, 8, *size), 9 * torch.randn(2, 2, *size)
    expected = AllPairs(*features, 3)(target_points(flow))
    assert torch.allclose(raft_lookup.PortableLookup(*features, 3)(flow), expected, atol=1e-4)
