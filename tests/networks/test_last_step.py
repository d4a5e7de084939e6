"""The last step behind FastFlowNet's head: in tensor operations, by the core's kernel, and in stored files."""

from pathlib import Path

import numpy as np
import pytest
import single_kernels
import torch

from mdflow import Predictor, open_dataset
from mdflow.inference.predictor import image_tensor
from mdflow.kernels.core_library import has_core
from mdflow.networks.checkpoint import save_network
from mdflow.networks.head import LAST, shipped_head
from mdflow.networks.head_frames import KernelFrames, TensorFrames
from mdflow.networks.last_step import INPUTS
from mdflow.ops.geometry import resize_flow
from mdflow.ops.last_step_evidence import evidence_of
from mdflow.training.head import learning_head
from teachers import load

needs_core = pytest.mark.skipif(not has_core(), reason="needs a compiler")
LANE = np.s_[250:310, 240:400]  # of the sample dashcam
SIZE = {"shrink": 2, "fine_iterations": 0}


@pytest.fixture(scope="module")
def pair():
    return open_dataset(Path(__file__).parents[2] / "data" / "drive_test")[0]


@pytest.fixture(scope="module")
def given(pair):
    """Both frames, a refined flow whose road stands, and the true flow as the network's."""
    images = [image_tensor(one[8:, 16:-16]) for one in (pair.image1, pair.image2)]
    truth = torch.from_numpy(pair.flow12[8:, 16:-16]).permute(2, 0, 1)[None]
    refined = resize_flow(truth, (176, 304)).contiguous()
    refined[..., 116:150, 100:200] = 0
    return images, refined, resize_flow(truth, (44, 76)).contiguous()


@needs_core
def test_tensor_operations_give_the_cores_evidence(given):
    (images, refined, first), wanted = given, torch.empty(INPUTS + 2, 44, 76)
    pixels = map(torch.from_numpy, KernelFrames(*images).at(1)[0])
    single_kernels.call("last_evidence", [*pixels, refined[0], first[0], wanted], [352, 608, 8])
    frames = TensorFrames(*images)
    found = torch.cat(evidence_of(frames.at(1), (frames.grays(2), frames.grays(4)), refined, first), 1)[0]
    assert (found - wanted).abs().mean((1, 2)).tolist() == pytest.approx([0] * len(wanted), abs=1e-3)


@needs_core
@pytest.mark.parametrize("takes_camera", [True, False])
def test_both_forms_give_a_standing_road_the_networks_flow(given, takes_camera):
    (images, refined, first), step = given, shipped_head().last()
    by_tensors, by_kernel = (
        step.take(kind(*images), refined, first, takes_camera) for kind in (TensorFrames, KernelFrames)
    )
    assert (by_tensors - by_kernel).abs().mean() < 1e-3
    assert by_tensors[0, 1, 125:145, 120:180].mean() > 0.7 * 4 * first[0, 1, 31:36, 30:45].mean()


def test_a_stored_head_without_the_step_keeps_its_flow_and_one_with_it_keeps_the_step(pair, tmp_path):
    new, old = (load("fastflownet", "older", head=True, **SIZE) for _ in range(2))
    delattr(old.refinement, LAST)
    flows = []
    for network in new, old:
        save_network(tmp_path / "weights.safetensors", network)
        torch.save(network.state_dict(), tmp_path / "weights.pt")
        flows.append(Predictor(network)(pair.image1, pair.image2))
        for file in "weights.safetensors", "weights.pt":
            assert np.array_equal(Predictor(load("fastflownet", tmp_path / file))(pair.image1, pair.image2), flows[-1])
    assert not np.array_equal(*flows)


def test_the_step_stays_frozen_while_the_head_learns():
    network = load("fastflownet", "older", head=True, **SIZE)
    with learning_head(network):
        learning = {name.split(".")[0] for name, one in network.refinement.named_parameters() if one.requires_grad}
    assert learning == {"steps"}
