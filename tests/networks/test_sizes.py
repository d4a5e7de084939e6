"""FastFlowNet on shrunk frames."""

import numpy as np
import pytest
import torch
import torch.nn.functional as F
from noisy import panning

from mdflow import Predictor
from mdflow.deployment.export import to_onnx, write_model
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.networks.checkpoint import save_network
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.pooling import pooled, pooled_rows
from mdflow.networks.sizes import SIZES, at_size
from teachers import load

PAIR = panning(2, step=12, size=(224, 288))


@pytest.mark.parametrize("size", SIZES, ids=str)
def test_each_size_finds_a_pan_and_stays_with_the_file(size, tmp_path):
    save_network(
        file := tmp_path / "net.safetensors", resized := at_size(shipped := load("fastflownet", "older"), size)
    )
    flow = Predictor(load("fastflownet", file))(*PAIR)
    assert np.median(flow, (0, 1)) == pytest.approx([-12, 0], abs=0.3)
    assert np.array_equal(flow, Predictor(resized)(*PAIR)) and shipped.shrink == shipped.options["shrink"] == 1


def test_the_pyramid_sees_halved_frames_and_the_fine_iteration_the_real_ones():
    images, whole = torch.rand(2, 1, 3, 128, 128), load("fastflownet", "older", fine_iterations=0)
    *pyramid, fine = load("fastflownet", "older", shrink=2).encode(*images)[0]
    torch.testing.assert_close(pyramid, whole.encode(*(F.avg_pool2d(one, 2) for one in images))[0], atol=1e-3, rtol=0)
    torch.testing.assert_close(fine, whole.encode(*images)[0][0])


@pytest.mark.parametrize("asked", [{"fit": "half"}, {"speed": "fast"}, {"speed": "fastest"}])
def test_nothing_shrinks_twice(asked):
    one, other = (Predictor(load("fastflownet", "older", shrink=shrink), **asked)(*PAIR) for shrink in (1, 2))
    assert np.array_equal(one, other)


@pytest.mark.parametrize("size", [(1, 2), (7, 4), (6, 9), (3, 3)])
def test_both_forms_of_pooling_are_the_adaptive_one(size):
    maps = torch.rand(1, 2, *size)
    wanted = F.adaptive_avg_pool2d(maps, [(side + 1) // 2 for side in size])
    torch.testing.assert_close([pooled(maps), pooled_rows(pooled_rows(maps).mT).mT], [wanted, wanted])


def test_padded_pooling_learns_in_the_layout_whose_gradient_is_right_on_cuda():
    maps = torch.rand(2, 4, 6, 9).contiguous(memory_format=torch.channels_last).requires_grad_()
    assert pooled(maps).grad_fn._saved_self.is_contiguous()


@pytest.mark.slow
def test_a_file_for_any_size_has_the_flow_at_even_and_odd_levels(tmp_path):
    network = load("fastflownet", "older", shrink=2)
    write_model(to_onnx(network, (64, 64), dynamic=True), tmp_path / "net.onnx")
    exported = OnnxPredictor(tmp_path / "net.onnx")
    for height, width in ((128, 256), (224, 288), (190, 250), (40, 96)):
        pair = PAIR[:, :height, :width].copy()
        assert np.abs(exported(*pair) - Predictor(network)(*pair)).mean() < 1e-3


def test_at_full_scale_and_without_further_passes_it_is_the_papers_network():
    scaled, images = load("fastflownet", "older", fine_iterations=0), torch.rand(2, 1, 3, 64, 128)
    paper = FastFlowNet(scaled.normalize, scaled.activate_costs, scaled.preprocessing, scaled.border).eval()
    paper.load_state_dict(scaled.state_dict())
    assert all(map(torch.equal, paper(*images), scaled(*images), strict=True))
