"""spatial-correlation-sampler as a back end; scripts/parity.sh builds it."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import torch

from mdflow.ops import correlation
from mdflow.ops import sampler as _sampler
from mdflow.ops.correlation import backend, local_correlation, usual_backend
from teachers import load


@pytest.fixture
def sampler(monkeypatch):
    package = pytest.importorskip("spatial_correlation_sampler")
    monkeypatch.setattr(package, "spatial_correlation_sample", spy := Mock(wraps=package.spatial_correlation_sample))
    torch.manual_seed(0)
    return spy


@pytest.mark.filterwarnings("ignore:'saved_variables' is deprecated")
@pytest.mark.parametrize("displacements", [None, [(2, 0), (0, 0), (-1, 3)]])
@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
@pytest.mark.parametrize("size", [(1, 1), (5, 9)])
def test_values_and_gradients_are_the_plain_ones(sampler, displacements, dtype, size):
    maps = [torch.randn(2, *size, 6, dtype=dtype).movedim(-1, 1).requires_grad_() for _ in range(2)]
    found = []
    for name in ("sampler", "plain"):
        with backend(name):
            cost = local_correlation(*maps, 3, displacements)
        found.append((cost, *torch.autograd.grad(cost.sin().sum(), maps)))
    torch.testing.assert_close(*found)
    assert all(one.is_contiguous() for one in sampler.call_args.args)  # its CUDA kernel refuses others


@torch.no_grad()
def test_fastflownet_gives_the_same_flow(sampler):
    network, image = load("fastflownet", "older", fine_iterations=0), torch.rand(1, 3, 64, 128)
    with backend("sampler"):
        flow = network(image, image.roll(2, 3))[-1]
    assert sampler.call_count == 5
    assert (flow - network(image, image.roll(2, 3))[-1]).abs().max() < 1e-2


@pytest.mark.parametrize(
    ("device", "triton", "installed", "stream", "expected"),
    [
        ("cuda", True, True, 0, "triton"),
        ("cuda", False, True, 0, "sampler"),
        ("cuda", False, True, 1, "plain"),
        ("cuda", False, False, 0, "plain"),
        ("cpu", False, True, 0, "banded"),
    ],
)
def test_it_is_chosen_on_a_gpu_without_triton(monkeypatch, device, triton, installed, stream, expected):
    monkeypatch.setattr(correlation, "HAS_TRITON", triton)
    monkeypatch.setattr(correlation, "triton_runs", lambda _: True)
    monkeypatch.setattr(correlation, "has_listed_correlation", lambda _: False)
    monkeypatch.setattr(_sampler, "has_sampler", lambda: installed)
    monkeypatch.setattr(torch.cuda, "current_stream", lambda _: stream)
    monkeypatch.setattr(torch.cuda, "default_stream", lambda _: 0)
    assert usual_backend(SimpleNamespace(device=torch.device(device))) == expected


def test_a_build_for_another_pytorch_is_explained(tmp_path, monkeypatch):
    (tmp_path / "stale_sampler.py").write_text("raise ImportError('undefined symbol')")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(_sampler, "PACKAGE", "stale_sampler")
    with pytest.warns(match="undefined symbol"):
        assert not _sampler.has_sampler.__wrapped__()
