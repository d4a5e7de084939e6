"""What recorded outputs of random weights cannot tell: negative costs, rising residuals, and preprocessing."""

import json

import pytest
import torch
import torch.nn.functional as F
from safetensors.torch import save_file

from mdflow import Predictor
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.fixed_point import Stop, solve
from mdflow.ops.correlation import LocalCorrelation
from teachers import RELEASES, load


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)
    with torch.no_grad():
        yield


def released(name, path, **options):
    torch.save(dict(create(RELEASES[name].network).state_dict()), path)
    return load(name, path, **options)


def signed_features(network):
    pyramids = network.eval().encode(*torch.rand(2, 1, 3, 128, 128))
    return [[torch.randn_like(level) for level in pyramid] for pyramid in pyramids]


@pytest.mark.parametrize(
    ("name", "decoder", "slope"),
    [("fastflownet", "decoder2", 1), ("pwcnet", "dense.2", 0.1), ("liteflownet2", "levels.3.match.doubling", 0.1)],
)
def test_negative_costs_reach_a_decoder_as_in_its_release(name, decoder, slope):
    network, costs, inputs = create(name, **RELEASES[name].options), [], []
    for module in network.modules():
        if isinstance(module, LocalCorrelation):
            module.register_forward_hook(lambda _, __, cost: costs.append(cost.clone()))
    network.get_submodule(decoder).register_forward_pre_hook(lambda _, given: inputs.append(given[0]))
    network.estimate(*signed_features(network))
    cost, seen = costs[-1], inputs[-1][:, : costs[-1].shape[1]]
    assert cost.min() < -0.1
    torch.testing.assert_close(seen / seen.max(), F.leaky_relu(cost, slope) / cost.max())  # mmflow sums, others average


@pytest.mark.parametrize("name", ["raft", "raft_small", "raft_mdflow", "gma", "deqflow"])
def test_rafts_look_up_signed_costs_at_the_very_pixel(name):
    network, costs = create(RELEASES[name].network, **RELEASES[name].options, iterations=1), []
    network.update.register_forward_pre_hook(lambda _, given: costs.append(given[2]))
    features1, features2 = signed_features(network)
    network.estimate(features1, features2)
    expected = (features1[0] * features2[0]).sum(1) / features1[0].shape[1] ** 0.5
    assert expected.min() < -1
    assert (costs[0][:, (2 * network.radius + 1) ** 2 // 2] - expected).abs().max() < 1e-3


def test_stored_fastflownets_keep_their_costs(tmp_path):
    network = released("fastflownet", tmp_path / "fastflownet_gtav.pth")
    save_network(tmp_path / "new.safetensors", network)
    assert not load("fastflownet", tmp_path / "new.safetensors").activate_costs
    old = {"network": "fastflownet", "options": json.dumps({"normalize": False})}
    save_file({key: one.contiguous() for key, one in network.state_dict().items()}, tmp_path / "old.safetensors", old)
    assert load("fastflownet", tmp_path / "old.safetensors").activate_costs


@pytest.mark.parametrize(
    ("file", "options", "is_bgr", "is_said"),
    [
        ("fastflownet_ft_mix", {}, True, True),
        ("fastflownet_chairs", {}, True, True),
        ("fastflownet_kitti", {}, False, False),
        ("renamed", {}, False, True),
        ("renamed", {"preprocessing": "bgr"}, True, False),
    ],
)
def test_a_fastflownet_gets_the_images_of_its_repository(tmp_path, caplog, file, options, is_bgr, is_said):
    network = released("fastflownet", tmp_path / f"{file}.pth", **options)
    images = torch.rand(2, 3, 64, 64) * torch.tensor([1, 0.7, 0.3]).view(3, 1, 1)
    meant = (images - images.mean((0, 2, 3), keepdim=True)).flip(1) if is_bgr else images - images.mean()
    assert (network.encode(*images.chunk(2))[0][0] - network.finest_features(meant)[:1]).abs().max() < 1e-4
    assert ("preprocessing=" in caplog.text) == is_said


def test_resizing_is_that_of_mdflows_evaluation(tmp_path):
    network, images = released("fastflownet", tmp_path / "fastflownet_kitti.pth"), torch.rand(2, 3, 94, 155)
    flow = network(*F.interpolate(images, (128, 128), mode="bilinear").chunk(2))[-1]
    meant = F.interpolate(flow, (94, 155), mode="bilinear") * torch.tensor([155 / 128, 94 / 128]).view(2, 1, 1)
    assert (Predictor(network, "resize", (128, 128))(*images.chunk(2)) - meant).abs().max() < 1e-3


def test_deqflows_files_are_solved_as_its_authors_do(tmp_path):
    network = released("deqflow", tmp_path / "ours.pth")
    assert network.stop == Stop(12, 1e-3)
    torch.save(
        {key.replace("features.", "fnet."): one for key, one in network.state_dict().items()}, tmp_path / "a.pth"
    )
    assert load("deqflow", tmp_path / "a.pth").stop == Stop(60, 1e-3, slack=1)


@pytest.mark.parametrize(("slack", "steps"), [(None, 6), (1, 4), (0, 2)])
def test_a_state_is_kept_only_if_its_residual_allows(slack, steps):
    residuals = [5, 2, 2.75, 3.5, 6, 5]
    changes = iter(residuals)
    found = solve(lambda state: state + next(changes), torch.zeros(1, 1), "naive", Stop(6, slack=slack))
    assert (found.step, found.state) == (steps, sum(residuals[:steps]))


@pytest.mark.parametrize(
    ("name", "file", "has_learned"),
    [
        ("raft", "raft-things.pth", False),
        ("gma", "gma-sintel.pth", True),
        ("pwcnet", "pwc_net.pth.tar", True),
        ("pwcnet", "pwc_net_chairs.pth.tar", False),
        ("fastflownet", "fastflownet_ft_sintel.pth", True),
        ("fastflownet", "fastflownet_sintel.pth", False),
        ("raft_mdflow", "raft_sintel.pth", False),
    ],
)
def test_weights_that_have_learned_sintel_are_known_by_name(tmp_path, name, file, has_learned):
    assert ("sintel" in released(name, tmp_path / file)._trained_on) == has_learned
