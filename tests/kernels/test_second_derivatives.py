"""A gradient penalty through a kernel has the derivative that differences of the kernel's own gradient give."""

import copy
from collections.abc import Callable, Sequence

import pytest
import torch
from torch import Tensor

import teachers
from mdflow.kernels.census import CensusDistance
from mdflow.kernels.cosines import cosines
from mdflow.kernels.listed_correlation import listed_correlation
from mdflow.kernels.native import panel, without_kernels
from mdflow.kernels.normalization import InstanceNormFunction
from mdflow.kernels.warp import Warp
from mdflow.kernels.windows import windows
from mdflow.kernels.winograd import WinogradConvolution
from mdflow.networks.solver import relaxed
from mdflow.ops.correlation import backend

MAPS = 2, 32, 6, 7
POINTS = 6 * torch.rand(2, 2, 6, 7, generator=torch.Generator().manual_seed(0))
INNER = torch.nn.functional.pad(torch.full((5, 6), 0.5), (0, 1, 0, 1))  # the solver's ties are zero at the border
KERNELS: dict[str, tuple[Callable[..., Tensor], list[tuple[int, ...]]]] = {
    "convolution": (lambda *all: WinogradConvolution.apply(*all, 1, 0.1, 2) / 9, [MAPS, (32, 32, 3, 3), (32,)]),
    "warp": (lambda maps, flow: Warp.apply(maps, (0.5 + flow / 16).mT), [MAPS, (2, 2, 7, 6)]),
    "warp by its own flow": (lambda maps: Warp.apply(maps, 0.5 + maps[:, :2] / 16), [MAPS]),
    "norm": (lambda maps: InstanceNormFunction.apply(maps, 1e-5, True), [MAPS]),
    "census": (lambda *grays: CensusDistance.apply(*grays, 2) / 9, [(2, 1, 6, 7)] * 2),
    "cosines": (lambda *maps: torch.cat(cosines(*maps, 0.1)), [MAPS] * 2),
    "listed": (lambda *maps: listed_correlation(*maps, [(0, 1), (-2, 1)]), [MAPS] * 2),
    "windows": (lambda maps, *levels: windows(maps, list(levels), POINTS, 1), [MAPS, MAPS, (2, 32, 3, 3)]),
    "sweeps": (lambda terms, beyond: relaxed(terms * INNER, beyond), [(7, 2, 6, 7), (4,)]),
}

pytestmark = pytest.mark.skipif(panel() is None, reason="no kernels for this processor, or no compiler")


def gradient(function: Callable[..., Tensor], inputs: Sequence[Tensor], recorded: bool = False) -> Tensor:
    """All gradients in a row, of a loss whose own gradient has no step where an output passes zero."""
    outputs = function(*inputs)
    loss = (outputs.square() * torch.linspace(0, 1, outputs.numel()).view(outputs.shape)).sum()
    return torch.cat([one.flatten() for one in torch.autograd.grad(loss, inputs, create_graph=recorded)])


@pytest.mark.parametrize("name", KERNELS)
def test_a_kernel_has_second_derivatives(name: str) -> None:
    torch.manual_seed(0)
    function, shapes = KERNELS[name]
    inputs, steps = [torch.randn(shape, requires_grad=True) for shape in shapes], list(map(torch.randn, shapes))
    first = gradient(function, inputs, recorded=True)
    assert (first - gradient(function, inputs)).norm() < 1e-4 * first.norm()
    parts = torch.autograd.grad(first, inputs, torch.cat([step.flatten() for step in steps]))
    second = torch.cat([part.flatten() for part in parts])
    before, after = (
        gradient(function, [one + far * step for one, step in zip(inputs, steps, strict=True)]) for far in (-2e-4, 2e-4)
    )
    assert ((after - before) / 4e-4 - second).norm() < 0.02 * second.norm()


@pytest.mark.parametrize(("name", "options"), [("fastflownet", {"head": True}), ("raft_small", {"iterations": 2})])
def test_a_penalty_through_a_frozen_network_is_that_of_autograd_in_float64(
    name: str, options: dict[str, object]
) -> None:
    def of_penalty(network: torch.nn.Module, images: Tensor) -> Tensor:
        flow = network(*images.requires_grad_())[-1]
        (first,) = torch.autograd.grad(flow.square().mean(), images, create_graph=True)
        return torch.autograd.grad(first.square().sum(), images)[0]

    torch.manual_seed(0)
    network = (
        teachers.load(name, "shipped", fine_iterations=0, finest_iterations=0, **options).eval().requires_grad_(False)
    )
    scene = torch.nn.functional.interpolate(torch.rand(1, 3, 16, 16), (128, 131), mode="bicubic").clamp(0, 1)
    images = torch.stack([scene[..., 3:], scene[..., :-3]])
    with backend("plain"), without_kernels():
        wanted = of_penalty(copy.deepcopy(network).double(), images.double())
    assert (of_penalty(network, images) - wanted).norm() < 0.02 * wanted.norm()
