"""FastFlowNet's refinement head: against the core's kernel, against known motion, and in files."""

import copy
import json
import re

import cv2
import numpy as np
import pytest
import torch
from pretended_gpu import pretended_gpus
from safetensors import safe_open
from safetensors.torch import load_file, save_file
from torch.utils._python_dispatch import TorchDispatchMode

from mdflow import Predictor
from mdflow.deployment.profile import measure_cost
from mdflow.errors import InputError
from mdflow.kernels.core_library import has_core
from mdflow.kernels.native import without_kernels
from mdflow.networks import create
from mdflow.networks.checkpoint import digest, load_network, save_network
from mdflow.networks.head import shipped_head, trend_of
from mdflow.networks.head_frames import KernelFrames, TensorFrames
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import at_size
from teachers import load

needs_core = pytest.mark.skipif(not has_core(), reason="needs a compiler")
HALF = {"shrink": 2, "fine_iterations": 0}


def scene(height=128, width=192, seed=0):
    """Two frames of a texture that moves 2 px to the right, a square that moves 3 px down before it, and their flow."""
    rng = np.random.default_rng(seed)
    ground, square = (
        (85 * sum(cv2.resize(rng.random((90 // side, 120 // side, 3)), (400, 300)) for side in (1, 3, 9))).astype("u1")
        for _ in range(2)
    )
    one, two, flow = ground[:height, 2 : width + 2].copy(), ground[:height, :width].copy(), np.zeros((height, width, 2))
    top, left, side = height // 4, width // 4, min(height, width) // 3
    flow[..., 0], flow[top : top + side, left : left + side] = 2, (0, 3)
    one[top : top + side, left : left + side] = two[top + 3 : top + side + 3, left : left + side] = square[:side, :side]
    return one, two, flow


def batch(*scenes):
    return [
        torch.from_numpy(np.stack(frames)).permute(0, 3, 1, 2) / 255 for frames in list(zip(*scenes, strict=True))[:2]
    ]


def assert_alike(found, expected):
    """At a motion boundary the steps can amplify a rounding error in single cells."""
    apart = (found - expected).abs()
    assert apart.mean() < 1e-4 and apart.max() < 0.05


def with_own_head():
    """A network whose head differs from the shipped one, as a trained head does."""
    network = load("fastflownet", "older", **HALF, head=True)
    for step in network.refinement.steps:
        step.last.bias += 0.3
    return network


@pytest.mark.parametrize("shrink", [1, 2, 4])
def test_the_head_finds_the_motion_better_than_the_network_alone(shrink):
    one, two, truth = scene(256, 320)
    networks = (load("fastflownet", "older", shrink=shrink, fine_iterations=0, head=head) for head in (False, True))
    alone, refined = (np.linalg.norm(Predictor(network)(one, two) - truth, axis=2).mean() for network in networks)
    assert refined < 0.6 * alone


@needs_core
@pytest.mark.parametrize("cell", [8, 4, 2])
def test_the_evidence_in_tensors_is_the_kernels(cell):
    images = batch(scene(64, 96), scene(64, 96, seed=1))
    flow = 4 * torch.randn(2, 2, 64 // cell, 96 // cell, generator=torch.Generator().manual_seed(0))  # many leave
    found, expected = (
        kind(*images).evidence(cell, flow, trend_of(flow, cell)) for kind in (TensorFrames, KernelFrames)
    )
    assert torch.allclose(found, expected, atol=0.01)
    assert (found - expected).abs().mean() < 1e-4


@needs_core
@pytest.mark.parametrize("options", [HALF, {"shrink": 4}, {"fine_iterations": 0}, {"fine_iterations": 1}])
def test_the_flow_in_tensors_is_the_kernels_and_a_batch_is_its_pairs(options):
    network, images = load("fastflownet", "older", **options, head=True), batch(scene(), scene(seed=1))
    with torch.no_grad():
        expected, second = network(*images)[-1], network(*(one[1:] for one in images))[-1]
        with without_kernels():
            found = network(*images)[-1]
    assert_alike(found, expected)
    assert_alike(second, expected[1:])


@pytest.mark.parametrize("size", [(1, 1), (7, 45), (33, 31), (70, 129)])
def test_it_takes_every_frame_size_and_blank_frames(size):
    predictor, blank = Predictor(load("fastflownet", "older", **HALF, head=True)), np.zeros((*size, 3), np.uint8)
    flow = predictor(blank, blank)
    with without_kernels():
        assert predictor(blank, blank) == pytest.approx(flow, abs=0.01)
    assert flow.shape == (*size, 2)


def test_both_directions_have_the_head():
    network, (one, two) = load("fastflownet", "older", **HALF, head=True), batch(scene())
    with torch.no_grad():
        forth, back = network.both_directions(one, two)
        assert_alike(forth[-1], network(one, two)[-1])
        assert_alike(back[-1], network(two, one)[-1])


def test_it_runs_on_a_gpu():
    network, images = load("fastflownet", "older", **HALF, head=True), batch(scene())
    with torch.no_grad():
        expected = network(*images)[-1]
        with pretended_gpus():
            found = network.to("cuda")(*(one.to("cuda") for one in images))[-1].cpu()
    assert_alike(found, expected)


def test_a_gpu_gets_few_operations():
    class Counter(TorchDispatchMode):
        count = 0

        def __torch_dispatch__(self, function, types, args=(), kwargs=None):
            self.count += not function.is_view
            return function(*args, **(kwargs or {}))

    head, flow = shipped_head(), torch.zeros(1, 2, 16, 24)
    with torch.no_grad(), without_kernels(), Counter() as counter:
        head(*batch(scene()), flow, flow, 8)
    assert 500 < counter.count < 1800


def test_training_goes_without_the_head_and_a_gradient_passes_it_in_evaluation():
    plain, network = (load("fastflownet", "older", **HALF, head=head) for head in (False, True))
    images = batch(scene())
    assert torch.equal(network.train()(*images)[-1], plain.train()(*images)[-1])
    network.eval()(*images)[-1].sum().backward()
    assert network.decoder2.conv7.weight.grad.abs().sum() > 0


def test_the_option_draws_no_random_number():
    found = []
    for head in (False, True):
        torch.manual_seed(0)
        found.append((create("fastflownet", head=head).pconv1_1[0].weight.sum().item(), torch.rand(1).item()))
    assert found[0] == found[1]


@needs_core
def test_a_preset_runs_it_at_its_own_scale():
    (one, two, _), sizes = scene(), ({"shrink": 4, "fine_iterations": 1}, HALF)
    flows = [Predictor(load("fastflownet", "older", **size, head=True), speed="balanced")(one, two) for size in sizes]
    assert np.array_equal(*flows)
    assert not np.array_equal(flows[0], Predictor(load("fastflownet", "older", **HALF), speed="balanced")(one, two))


def test_a_file_carries_the_head_and_has_the_tensors_of_a_plain_network(tmp_path):
    network, path, (one, two, _) = with_own_head(), tmp_path / "own.safetensors", scene()
    save_network(path, network)
    assert load_file(path).keys() == ScaledFastFlowNet().state_dict().keys()
    with safe_open(path, "pt") as file:
        assert json.loads(file.metadata()["options"])["head"] and file.metadata()["sha256"] == digest(load_file(path))
    expected = Predictor(network)(one, two)
    assert np.array_equal(Predictor(load_network(path))(one, two), expected)
    assert not np.array_equal(Predictor(load("fastflownet", "older", **HALF, head=True))(one, two), expected)
    without = Predictor(load("fastflownet", path, head=False))
    assert np.array_equal(without(one, two), Predictor(load("fastflownet", "older", **HALF))(one, two))
    save_network(path, network, half=True)
    assert np.abs(Predictor(load_network(path))(one, two) - expected).mean() < 0.01


def test_a_state_dict_carries_the_head_and_fits_a_plain_network(tmp_path):
    network, plain = with_own_head(), ScaledFastFlowNet()
    torch.save(state := network.state_dict(), tmp_path / "own.pth")
    assert digest(load("fastflownet", tmp_path / "own.pth").state_dict()) == digest(state)
    plain.load_state_dict(state)
    kept = copy.deepcopy(network)
    kept.load_state_dict(plain.state_dict())
    assert digest(kept.state_dict()) == digest(state)


def test_a_damaged_head_is_refused(tmp_path):
    save_network(path := tmp_path / "own.safetensors", with_own_head())
    with safe_open(path, "pt") as file:
        metadata = file.metadata()
    for head in (metadata["head"][:-80] + 76 * "A" + metadata["head"][-4:], metadata["head"][:999], "?"):
        save_file(load_file(path), tmp_path / "damaged.safetensors", metadata | {"head": head})
        with pytest.raises(InputError, match="head does not fit its checksum"):
            load_network(tmp_path / "damaged.safetensors")


def test_another_size_leaves_the_network_its_own_head():
    network = with_own_head()
    before = digest(network.state_dict())
    assert at_size(network, {"head": False}).state_dict().keys() == ScaledFastFlowNet().state_dict().keys()
    assert digest(network.state_dict()) == digest(at_size(network, {"shrink": 1}).state_dict()) == before


def test_its_cost_is_counted_and_grows_as_the_pixels_do():
    def added(size):
        alone, whole = (measure_cost("fastflownet", HALF | {"head": head}, size) for head in (False, True))
        return whole.parameters - alone.parameters, whole.multiply_adds - alone.multiply_adds

    (weights, small), (_, large) = added((128, 256)), added((256, 512))
    assert weights == 22_736 + 99_908 and large == pytest.approx(4 * small, rel=0.01) and small > 0


def as_released(network):
    """The network with its head as release 0.2.0 stored one."""
    network.load_state_dict(
        {key: one for key, one in network.state_dict().items() if not re.search("still_limits|last_step", key)}
    )
    return network


@pytest.mark.parametrize("shrink", [1, 2, 4])
def test_blank_areas_stand_still_unless_the_texture_around_them_moves(shrink):
    predictor, rng = (
        Predictor(load("fastflownet", "older", shrink=shrink, fine_iterations=0, head=True)),
        np.random.default_rng(0),
    )
    one, two, _ = scene(192, 256)
    assert not predictor(0 * one, 0 * one).any()
    fixed = np.stack([(one + rng.normal(0, 2, one.shape)).clip(0, 255).astype("u1") for _ in range(2)])
    fixed[:, :90] = 255
    assert np.abs(predictor(*fixed)[:75]).max() < 0.05
    one[125:175, 150:200] = two[125:175, 152:202] = 255
    assert predictor(one, two)[140:160, 165:185].mean((0, 1)) == pytest.approx([2, 0], abs=0.5)


def test_at_full_scale_a_new_head_replaces_the_finest_decoder_and_a_stored_one_follows_it(tmp_path):
    new, images, runs = load("fastflownet", "older", fine_iterations=0, head=True), batch(scene()), []
    save_network(path := tmp_path / "old.safetensors", as_released(copy.deepcopy(new)))
    old = load_network(path).eval()
    for network in (new, old):
        network.decoder2.register_forward_hook(lambda module, *_: runs.append(module))
    with torch.no_grad():
        assert [one.shape for one in new(*images)] == [one.shape for one in old(*images)] and runs == [old.decoder2]
        assert old(*(0 * one for one in images))[-1].any()
        old.load_state_dict(new.state_dict())
        assert torch.equal(old(*images)[-1], new(*images)[-1])


def test_a_file_with_a_head_opens_without_the_shipped_one(tmp_path, monkeypatch):
    save_network(path := tmp_path / "own.safetensors", network := with_own_head())
    monkeypatch.setattr("mdflow.networks.head.SHIPPED", tmp_path / "missing")
    assert load_network(path).options == network.options


@pytest.mark.parametrize(("light", "step"), [(1, 0.125), (0.3, 0.125), (0.1, 3)])
def test_slow_or_dim_motion_is_not_taken_for_a_still_scene(light, step):
    one, rng = light * cv2.GaussianBlur(scene()[0].astype("f4"), (0, 0), 2), np.random.default_rng(0)
    two = cv2.warpAffine(one, np.float32([[1, 0, step], [0, 1, 0]]), (192, 128), borderMode=cv2.BORDER_REPLICATE)
    pair = [(8 + frame + rng.normal(0, 1, one.shape)).round().astype("u1") for frame in (one, two)]
    assert Predictor(load("fastflownet", "older", **HALF, head=True))(*pair)[..., 0].mean() == pytest.approx(
        step, rel=0.25
    )
