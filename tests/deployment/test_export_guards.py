"""What an export does beside its file: to other threads, without ONNX Script's internals, and with a bad pixel."""

import io
import warnings
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
import torch
from noisy import panning

from mdflow.commands.export import _warn_of_worst_pixel
from mdflow.data.sample import Sample
from mdflow.deployment import export, optimizer
from mdflow.deployment.traced_head import LastStep
from mdflow.networks.layers import subtract_mean
from mdflow.networks.pooling import binned
from mdflow.networks.zero import ZeroFlow
from mdflow.ops.geometry import enlarge, is_exporting


class Centring(ZeroFlow):
    """Its flow is the binned first frame less the pair's mean, in gray levels."""

    def __init__(self):
        super().__init__()
        self.name, self.stride, self.white = "centring", 2, torch.nn.Parameter(torch.tensor(255.0))

    def forward(self, image1, image2, last_only=False):
        return [enlarge(self.white * subtract_mean(binned(image1, 2), binned(image2, 2))[0][:, :2], 2)]


def test_the_mean_of_a_large_binned_frame_is_exact_even_without_the_private_rules(tmp_path, monkeypatch):
    monkeypatch.setattr(optimizer, "rewriter", SimpleNamespace(rewrite=optimizer.rewriter.rewrite))
    frames = panning(2, size=(1080, 1920)) // 64 + 200
    export.write_model(export.to_onnx(Centring(), (1080, 1920)), file := tmp_path / "mean.onnx")
    assert export.compare(Centring(), file, [Sample("", *frames)]).largest < 1e-3


def test_other_threads_do_not_see_the_trace_of_an_export():
    seen = []

    class Asking(torch.nn.Module):
        def forward(self, maps):
            with ThreadPoolExecutor(1) as other:
                seen.append((is_exporting(), other.submit(is_exporting).result()))
            return [-maps]

    with warnings.catch_warnings(action="ignore"):
        torch.onnx.export(LastStep(Asking(), {}), (torch.ones(1),), io.BytesIO(), dynamo=False)
    assert seen == [(True, False)]


@pytest.mark.parametrize(("largest", "is_told"), [(0.03, False), (1.4, True)])
def test_a_large_worst_pixel_gets_a_warning(largest, is_told, capsys):
    _warn_of_worst_pixel(export.Difference(largest, 1e-4, 50))
    assert ("worst pixel" in capsys.readouterr().err) == is_told
