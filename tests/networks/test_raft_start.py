import pytest
import torch
import torch.nn.functional as F

from mdflow.networks import create
from mdflow.networks._raft_start import start_as_matcher


@pytest.mark.parametrize("name", ["raft", "raft_small", "gma", "deqflow"])
@torch.no_grad()
def test_an_untrained_network_follows_a_pan_in_both_directions(name):
    torch.manual_seed(0)
    start_as_matcher(network := create(name).eval())
    image = F.interpolate(torch.rand(1, 3, 16, 16), scale_factor=8, mode="bilinear")
    both = network.both_directions(image, image.roll((-4, 7), (2, 3)))
    for flows, sign in zip(both, (1, -1), strict=True):
        assert (flows[-1].flatten(2).median(2).values - sign * torch.tensor([7, -4])).norm() < 3
