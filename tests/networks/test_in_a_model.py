"""A network inside someone else's model, which freezes it, casts it, saves it and scales its images."""

import warnings

import numpy as np
import pytest
import torch
from pretended_gpu import pretended_gpus
from torch.fx.experimental.proxy_tensor import make_fx
from torch.optim.swa_utils import AveragedModel, update_bn

from mdflow import InputError, Predictor
from mdflow.kernels.native import without_kernels
from mdflow.networks import create
from mdflow.networks.checkpoint import digest, save_network
from mdflow.networks.modes import evaluating, start_training
from teachers import load

RESULT = {"shrink": 2, "fine_iterations": 0, "head": True}


@pytest.fixture
def pan():
    """Two frames whose flow is (3, 0)."""
    coarse = torch.rand(1, 3, 12, 24, generator=torch.Generator().manual_seed(0))
    wide = torch.nn.functional.interpolate(coarse, (64, 131), mode="bicubic").clamp(0, 1)
    return wide[..., 3:], wide[..., :-3]


@pytest.mark.filterwarnings("error:The flow network")
@pytest.mark.parametrize(("name", "options"), [("fastflownet", RESULT), ("fastflownet", {}), ("lightflow", {})])
def test_a_frozen_network_keeps_its_flow_and_statistics_in_a_model_that_trains(name, options, pan):
    network = load(name, **options).requires_grad_(False)
    flow, back, state = network(*pan)[-1], network.both_directions(*pan)[1][-1], digest(network.state_dict())
    torch.nn.Sequential(network).train()
    assert torch.equal(network(*pan)[-1], flow) and torch.equal(network.both_directions(*pan)[1][-1], back)
    assert digest(network.state_dict()) == state and all(one.training for one in network.modules())


def test_a_frozen_network_compiles_to_one_graph_with_the_same_flow(pan):
    network = load("lightflow").requires_grad_(False)
    expected = network(*pan)[-1]
    found = torch.compile(network.train(), backend="eager", fullgraph=True)(*pan)[-1]
    assert torch.allclose(found, expected, atol=1e-3) and network.training


def test_a_result_that_learns_says_what_training_mode_leaves_out_unless_mdflow_trains_it(pan):
    start_training(network := load("fastflownet", "older", **RESULT))
    with warnings.catch_warnings(action="error"):
        with evaluating(network):
            network(*pan)
        network(*pan)
    with pytest.warns(UserWarning, match=r"without its head.*eval\(\)"):
        network.train()(*pan)


@pytest.mark.parametrize(("name", "options"), [("fastflownet", RESULT), ("lightflow", {})])
def test_a_predictor_keeps_its_flow_when_its_network_trains(name, options, pan):
    predictor = Predictor(network := load(name, **options))
    arrays = [(255 * one[0]).byte().permute(1, 2, 0).numpy() for one in pan]
    expected = predictor(*pan), predictor(*arrays)
    network.train()
    assert torch.equal(predictor(*pan), expected[0]) and np.array_equal(predictor(*arrays), expected[1])
    assert network.training


@pytest.mark.parametrize("name", ["ladderflow", "lightflow"])
@pytest.mark.parametrize(
    ("scale", "shift", "remedy"), [(255, 0, "divide by 255"), (2, -1, "add 1"), (4.4, -2.1, "undo its normalisation")]
)
def test_images_in_another_range_are_refused_with_the_remedy(name, scale, shift, remedy, pan):
    (network := load(name))(*pan)
    for call in (network, network.both_directions):
        with pytest.raises(InputError, match=remedy):
            call(pan[0], scale * pan[1] + shift)


def test_a_gpu_waits_for_the_range_only_until_a_pair_has_passed(pan):
    network = create("zero")
    with pretended_gpus():
        images = [one.to("cuda") for one in pan]
        for _ in range(2):
            with pytest.raises(InputError, match="divide by 255"):
                network(*(255 * one for one in images))
        network(*images)
        network(*(255 * one for one in images))


@pytest.mark.parametrize("kind", [torch.float16, torch.bfloat16, torch.float64])
def test_a_result_that_was_cast_finds_the_motion_and_passes_gradients(kind, pan):
    network, images = load("fastflownet", "older", **RESULT).to(kind), [one.to(kind).requires_grad_() for one in pan]
    flow = network(*images)[-1]
    assert flow.dtype == kind and (flow[:, 0] - 3).abs().mean() < 0.2
    flow.mean().backward()
    assert images[1].grad.any() and network.decoder2.conv7.weight.grad.dtype == kind


@pytest.mark.parametrize("name", ["ladderflow", "raft_small", "pwcnet", "liteflownet2", "deqflow"])
@torch.no_grad()
def test_other_networks_that_were_cast_give_the_flow_of_their_rounded_weights(name, pan):
    network, images = create(name).eval().half(), [one.half() for one in pan]
    found = network.both_directions(*images)[0][-1]
    assert torch.equal(found, network.float().both_directions(*(one.float() for one in images))[0][-1].half())


def test_copied_tensors_keep_the_trained_head(tmp_path, caplog, pan):
    network = load("fastflownet", "older", **RESULT)
    network.refinement.steps[3].last.bias += 0.3
    torch.save({"model": dict(network.state_dict())}, path := tmp_path / "last.pth")
    assert digest(load("fastflownet", path).state_dict()) == digest(network.state_dict())
    assert "does not say its input scale" in caplog.text
    assert torch.equal(load("fastflownet", path, shrink=2)(*pan)[-1], network(*pan)[-1])
    with pytest.warns(UserWarning, match="refinement head, which this FastFlowNet leaves out"):
        create("fastflownet").load_state_dict(network.state_dict())


@pytest.mark.parametrize(("name", "options"), [("fastflownet", RESULT), ("ladderflow", {})])
def test_a_checkpoint_alone_makes_a_predictor(name, options, tmp_path, pan):
    save_network(path := tmp_path / "own.safetensors", network := load(name, **options))
    assert torch.equal(Predictor(checkpoint=path)(*pan), Predictor(network)(*pan))


def test_update_bn_measures_the_statistics_of_a_frozen_network(pan):
    model = torch.nn.Sequential(network := create("raft", iterations=1).requires_grad_(False))
    model.forward = lambda pair: network(*pair)
    update_bn([torch.stack(pan)], model)
    assert all(one.running_mean.any() for one in network.modules() if isinstance(one, torch.nn.BatchNorm2d))


def test_a_head_without_limits_is_averaged_into_a_later_one_with_its_flow(pan):
    stored = load("fastflownet", "older", fine_iterations=0, head=True)
    stored.load_state_dict({key: one for key, one in stored.state_dict().items() if "still_limits" not in key})
    (mean := AveragedModel(create("fastflownet", **stored.options)).eval()).update_parameters(stored)
    assert torch.equal(mean(*pan)[-1], stored(*pan)[-1])


def test_the_decoder_that_the_head_replaces_gets_a_gradient_of_zero(pan):
    (network := load("fastflownet", "older", fine_iterations=0, head=True))(*pan)[-1].mean().backward()
    assert all(one.grad is not None for one in network.parameters() if one.requires_grad)
    assert network.decoder3.conv7.weight.grad.any() and not network.decoder2.conv7.weight.grad.any()


def test_make_fx_traces_a_network(pan):
    network = load("lightflow")
    with without_kernels():
        traced = make_fx(lambda *pair: network(*pair)[-1])(*pan)
    assert torch.allclose(traced(*pan[::-1]), network(*pan[::-1])[-1], atol=1e-3)
