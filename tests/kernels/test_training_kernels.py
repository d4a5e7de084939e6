"""The kernels that only a training step takes give the values and gradients of PyTorch's operations in float64."""

import pytest
import torch
import torch.nn.functional as F

from mdflow.errors import InputError
from mdflow.kernels.native import panel, without_kernels
from mdflow.kernels.normalization import InstanceNormFunction
from mdflow.kernels.sweeps import KernelSweeps, swept
from mdflow.kernels.warp import Warp, has_warp
from mdflow.ops.geometry import warp

pytestmark = pytest.mark.skipif(panel() is None, reason="no kernels for this processor, or no compiler")


@pytest.fixture(autouse=True, params=["own registers", "other registers"])
def on_two_threads(request, on_threads):
    if request.param == "other registers":
        request.getfixturevalue("other_registers")
    torch.manual_seed(0)
    with on_threads(2):
        yield


def assert_alike(kernel, plain, *maps):
    maps = [one.requires_grad_() for one in maps]
    found, expected = kernel(*maps), plain(*(one.double() for one in maps)).float()
    pull = torch.randn(expected.shape)
    both = [(one, *torch.autograd.grad(one, maps, pull)) for one in (found, expected)]
    torch.testing.assert_close(*both, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("shape", [(3, 64, 9, 7), (1, 32, 2, 2)])
def test_warp_inside_and_beyond_the_border(shape):
    assert_alike(Warp.apply, warp, torch.randn(shape), shape[-1] / 3 * torch.randn(shape[0], 2, *shape[2:]))


def test_a_wild_flow_reads_nothing_and_nan_stays_nan():
    flow = torch.tensor([1e30, -1e30, torch.nan, 0]).view(1, 1, 2, 2).expand(1, 2, 2, 2)
    found = Warp.apply(torch.ones(1, 32, 2, 2), flow)[0, 0].flatten()
    torch.testing.assert_close(found, torch.tensor([0, 0, torch.nan, 1]), equal_nan=True)


def test_only_a_training_step_takes_the_warp():
    maps, flow = torch.ones(1, 32, 2, 2, requires_grad=True), torch.ones(1, 2, 2, 2)
    assert has_warp(maps, flow)
    assert not any(has_warp(other, flow) for other in (maps.detach(), maps.double(), maps[:, :3], maps[:, :, :1]))
    with without_kernels():
        assert not has_warp(maps, flow)


@pytest.mark.parametrize(("count", "half_row", "halves"), [(45, 4, 8), (3, 1, 3), (64, 0, 2)])
def test_sweeps(count, half_row, halves):
    inside = torch.ones(2, 9, count)
    inside[0, 8, 0] = inside[1, 6, -1] = 0  # the two ties that would lead from the first row to the last
    ways = (lambda one, far, way=way: way(one * inside, far, half_row) for way in (KernelSweeps.apply, swept))
    assert_alike(*ways, 0.5 * torch.rand(2, 9, count), 1 + torch.rand(halves))


@pytest.mark.parametrize("relu", [False, True])
@pytest.mark.parametrize("channels", [5, 24, 64])
def test_instance_norm(channels, relu):
    def plain(x):
        return F.instance_norm(x).relu() if relu else F.instance_norm(x)

    assert_alike(lambda x: InstanceNormFunction.apply(x, 1e-5, relu), plain, 3 + 2 * torch.randn(2, channels, 23, 29))


@pytest.mark.parametrize(
    ("kernel", "given"),
    [
        (Warp, (torch.ones(1, 32, 4, 4), torch.ones(1, 2, 4, 3))),
        (Warp, (torch.ones(1, 30, 4, 4), torch.ones(1, 2, 4, 4))),
        (KernelSweeps, (torch.ones(2, 7, 9), torch.ones(2), 1)),
        (InstanceNormFunction, (torch.ones(1, 8, 4, 4).bfloat16(), 1e-5, True)),
    ],
)
def test_what_does_not_fit_is_refused(kernel, given):
    with pytest.raises(InputError, match="The kernel needs"):
        kernel.apply(*given)
