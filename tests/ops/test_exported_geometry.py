"""What an export computes in place of grid_sample and antialiasing."""

import pytest
import torch
import torch.nn.functional as F

from mdflow.networks.layers import warp_inside
from mdflow.ops.geometry import _antialiased, warp


@pytest.fixture(autouse=True)
def seed():
    torch.manual_seed(0)


@pytest.mark.parametrize("size", [(6, 9), (1, 2)])
@pytest.mark.parametrize("padding", ["zeros", "border"])
@pytest.mark.parametrize("align_corners", [True, False])
@pytest.mark.parametrize("channels", [3, 5])
def test_an_export_warps_as_the_network_does(channels, size, padding, align_corners, monkeypatch):
    arguments = torch.randn(2, channels, *size), size[0] * torch.randn(2, 2, *size), padding, align_corners
    expected = warp(*arguments)
    monkeypatch.setattr(torch.compiler, "is_exporting", lambda: True)
    monkeypatch.setattr(F, "grid_sample", None)
    assert torch.allclose(warp(*arguments), expected, atol=1e-5)


@pytest.mark.parametrize("kind", [torch.float16, torch.bfloat16])
@pytest.mark.parametrize("channels", [2, 3])
def test_a_fraction_of_a_pixel_is_kept_in_16_bits_far_from_the_origin(channels, kind, monkeypatch):
    image, flow = torch.rand(1, channels, 4, 2000), torch.full((1, 2, 4, 2000), 0.3)
    expected = warp_inside(image, flow)
    monkeypatch.setattr(torch.compiler, "is_exporting", lambda: True)
    assert (warp_inside(image.to(kind), flow.to(kind)) - expected).abs().max() < 0.01


@pytest.mark.parametrize("size", [(17, 30), (18, 32), (3, 7), (1, 1), (34, 20), (50, 59)])
def test_shrinking_is_pytorchs(size):
    image = torch.rand(2, 3, 34, 60)
    expected = F.interpolate(image, size, mode="bilinear", antialias=True)
    assert torch.allclose(_antialiased(image, size), expected, atol=1e-5)
