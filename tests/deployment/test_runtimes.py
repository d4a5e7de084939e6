"""Networks where people deploy them. FastFlowNet's turn is in test_export.py, which exports it anyway."""

import numpy as np
import pytest
import torch

from mdflow.deployment.export import to_onnx, write_model
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError
from mdflow.networks import create
from teachers import has_shipped, load

RAFT = {"coarse_iterations": 1, "iterations": 2, "fine_iterations": 0, "finest_iterations": 0}


@pytest.mark.parametrize(("name", "options"), [("raft", RAFT), ("pwcnet", {}), ("lightflow", {})])
def test_a_student_gives_its_flow_in_every_runtime(check_runtimes, name, options):
    torch.manual_seed(0)
    network = load(name, **options) if has_shipped(name) else create(name, **options).eval()
    check_runtimes(network, to_onnx(network, (100, 180)), (100, 180))


def test_a_shrunk_fastflownet_with_odd_levels_gives_its_flow_in_every_runtime(check_runtimes):
    network = load("fastflownet", "older", shrink=2, border="replicate")
    check_runtimes(network, to_onnx(network, (150, 190)), (150, 190))


def test_fastflownet_with_its_head_gives_its_flow_in_every_runtime(check_runtimes):
    network = load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)
    check_runtimes(network, to_onnx(network, (150, 190)), (150, 190))


def test_ladderflow_gives_its_flow_in_every_runtime(check_runtimes, ladderflow_to_export):
    check_runtimes(ladderflow_to_export, to_onnx(ladderflow_to_export, (72, 104)), (72, 104))


def test_ladderflow_for_any_size_has_the_levels_of_each(runtimes, pan, check_tensorrt, tmp_path):
    network = load("ladderflow")
    model = to_onnx(network, (64, 96), dynamic=True)
    write_model(model, tmp_path / "m.onnx")
    predictor, own = OnnxPredictor(tmp_path / "m.onnx", threads=1), runtimes.by_pytorch(network, network.stride)
    for size in ((17, 23), (72, 1024), (72, 1025), (1100, 70), (70, 2049), (40, 4096)):
        images = pan(*size, step=size[1] // 50 + 1)
        assert runtimes.distance(predictor.session.run(None, images)[0], own(images)) < 1e-3, size
    with pytest.raises(InputError, match="sides of up to 4096 px, got 16x4097"):
        predictor(*np.zeros((2, 16, 4097, 3), np.uint8))
    with pytest.raises(InputError, match="leave out --dynamic"):
        to_onnx(network, (4320, 7680), dynamic=True)
    check_tensorrt(model)
