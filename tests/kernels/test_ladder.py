"""LadderFlow in integers, against the network itself."""

import pytest
import torch
import torch.nn.functional as F

from mdflow.errors import InputError
from mdflow.kernels.native import panel, without_kernels
from mdflow.networks import create
from teachers import load

pytestmark = pytest.mark.skipif(panel() is None, reason="needs a compiler and AVX2")


def moving(height, width):
    torch.manual_seed(0)
    wide = F.interpolate(torch.rand(2, 3, height // 4, width // 4), (height, width + 3), mode="bilinear")
    return wide[..., 3:], wide[..., :-3]


@torch.no_grad()
def difference(network, images):
    with without_kernels():
        plain = network.sketch(*images)
    return (network.sketch(*images) - plain).abs().mean()


@pytest.mark.parametrize(
    ("size", "options"),
    [((8, 8), {}), ((40, 104), {}), ((8, 1048), {}), ((96, 48), {"coarse_steps": 1, "finest_steps": 2, "shrink": 2})],
)
def test_it_differs_by_rounding_alone(size, options):
    assert 1e-5 < difference(load("ladderflow", **options), moving(*size)) < 0.01


def test_it_follows_weights_that_change():
    network, images = load("ladderflow").requires_grad_(False), moving(32, 32)
    before = network.sketch(*images)
    network.head2.weight.mul_(0.1)
    assert difference(network, images) < 0.01 < (network.sketch(*images) - before).abs().mean()


def test_what_the_kernel_cannot_do_is_left_to_pytorch():
    assert difference(create("ladderflow", hidden=32).eval(), moving(32, 32)) < 1e-4
    network = load("ladderflow")
    network.sketch(*moving(32, 32)).sum().backward()
    assert network.update.weight.grad.any()


@torch.no_grad()
def test_blank_frames_threads_and_wrong_sizes(on_threads):
    network, images, found = load("ladderflow"), moving(72, 80), []
    assert network.sketch(*torch.zeros(2, 1, 3, 32, 32)).isfinite().all()
    for threads in (1, 3):
        with on_threads(threads):
            found.append(network.sketch(*images))
    assert torch.equal(*found)
    with pytest.raises(InputError, match="multiples of 8"):
        network.sketch(*moving(30, 32))
