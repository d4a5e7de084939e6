"""Steps that spare what other scenes use."""

import copy

import pytest
import torch
from torch import nn

from mdflow.config import AdaptConfig
from mdflow.kernels.native import without_kernels
from mdflow.legacy._fine_tuning import projected_muon as sparing
from mdflow.legacy._fine_tuning.projected_muon import Sparing, input_moments, inverted, optimiser_for, patches, spared
from mdflow.legacy._fine_tuning.rehearsal import rehearsals
from mdflow.training.muon import Orthogonal, evened
from teachers import load

pytestmark = pytest.mark.usefixtures("small_rehearsals")


@pytest.mark.parametrize("shape", [(2, 8, 30), (1, 30, 8)])
def test_a_step_is_muons_in_whitened_coordinates(shape):
    torch.manual_seed(0)
    gradient, inputs = torch.randn(shape), torch.randn(shape[0], 200, shape[2]) * torch.logspace(0, -2, shape[2])
    inverse = inverted(inputs.mT @ inputs)
    values, vectors = torch.linalg.eigh(inverse.double())
    roots = vectors * values[:, None].sqrt() @ vectors.mT
    plain = torch.stack([evened(one @ root) @ root for one, root in zip(gradient.double(), roots, strict=True)])
    assert (spared(gradient, inverse) - plain).norm() < 1e-2 * plain.norm()


def test_no_gradient_is_no_step():
    assert not spared(torch.zeros(1, 8, 9), inverted(torch.zeros(1, 9, 9))).any()


@pytest.mark.parametrize(
    "options", [{"padding": 1}, {"stride": 2, "padding": (0, 2)}, {"dilation": 2, "groups": 2}, {"kernel_size": (1, 5)}]
)
def test_patches_are_what_the_weights_are_multiplied_with(options):
    layer, maps = nn.Conv2d(4, 8, **{"kernel_size": 3} | options, bias=False), torch.randn(2, 4, 9, 11)
    seen = patches(layer, maps, torch.Generator())
    found = (layer.weight.flatten(1).unflatten(0, (layer.groups, -1)) @ seen.mT).flatten(0, 1)
    assert torch.allclose(found.sort().values, layer(maps).transpose(0, 1).flatten(1).sort().values, atol=1e-5)


def test_as_much_is_learned_as_by_muon_and_far_less_is_forgotten():
    torch.manual_seed(0)
    old = torch.randn(1, 16, 20, 20) * torch.tensor([1.0] * 8 + [0.01] * 8).view(16, 1, 1)
    new = torch.randn(1, 8, 20, 20).repeat(1, 2, 1, 1)  # what there is to learn, either half of the inputs can tell
    start, wanted = nn.Conv2d(16, 8, 1), nn.Conv2d(16, 8, 1)(new).detach()
    nn.init.zeros_(start.bias)
    wanted -= wanted.mean((2, 3), keepdim=True)

    def learned(optimiser_of):
        layer = copy.deepcopy(start)
        optimiser = optimiser_of(layer.weight)
        for _ in range(200):
            layer.zero_grad()
            loss = (layer(new) - wanted).square().mean()
            loss.backward()
            optimiser.step()
        return loss.item(), (layer(old) - start(old)).square().mean().item()

    seen = patches(start, old, torch.Generator())
    group = {"lr": 0.02, "weight_decay": 0}
    left, forgotten = learned(lambda one: Sparing([{"params": [one]} | group], {one: inverted(seen.mT @ seen)}, 1))
    plain_left, plain_forgotten = learned(lambda one: Orthogonal([one], fused=True, **group))
    assert max(left, plain_left) < 0.01 and forgotten < plain_forgotten / 100


def way_after(steps, fading, rate=0.01):
    """How far a weight comes whose gradient never changes, at a rate that was 0.01 at first."""
    weight = nn.Parameter(torch.ones(8, 9))
    groups = [{"params": [weight], "lr": 0.01, "weight_decay": 0}]
    optimiser = Sparing(groups, {weight: torch.eye(9)[None]}, 1, fading=fading)
    optimiser.param_groups[0]["lr"], weight.grad = rate, torch.eye(8, 9)
    for _ in range(steps):
        optimiser.step()
    return (weight - 1).norm().item()


def test_a_long_training_ends_no_farther_from_its_start_than_a_short_one():
    assert way_after(400, 0) == pytest.approx(4 * way_after(100, 0), rel=1e-3)
    assert way_after(400, 0.05) == pytest.approx(way_after(100, 0.05), rel=0.01)
    assert way_after(400, 0.05) == pytest.approx(way_after(19, 0), rel=1e-3)  # the sum of 0.95^n


def test_a_falling_rate_does_not_let_what_was_learned_fade():
    assert way_after(600, 0.05, rate=0.002) == pytest.approx(way_after(400, 0.05), rel=0.05)


@pytest.mark.parametrize(
    ("name", "slow", "other"),
    [
        ("fastflownet", ["pconv1_1.0", "pconv3_3.0", "decoder6.conv1.0"], ["decoder4.conv1.0", "rconv2.0"]),
        ("ladderflow", ["half1.0", "quarter3.0", "eighth3.0"], ["context.0", "update"]),
    ],
)
def test_what_all_motions_share_learns_at_the_slow_pace(monkeypatch, name, slow, other):
    monkeypatch.setattr(sparing, "SCENES", 1)

    def ways(slow_pace):
        network, start = load(name), load(name)
        optimiser = optimiser_for(network, AdaptConfig(sparing=6, slow_pace=slow_pace))
        for weight in network.parameters():
            weight.grad = weight.detach().clone()
        optimiser.step()
        return [
            (network.get_submodule(one).weight - start.get_submodule(one).weight).norm().item() for one in slow + other
        ]

    shares = [slowed / plain for slowed, plain in zip(ways(0.25), ways(1), strict=True)]
    assert shares == pytest.approx([0.25] * len(slow) + [1] * len(other), rel=1e-2)


@pytest.mark.parametrize("name", ["fastflownet", "ladderflow"])
def test_every_wide_convolution_is_heard_as_without_the_kernels(name):
    network = load(name)
    scenes = [next(scene for scene in rehearsals(network, 0, 0) if not scene["old_large"])]
    found = input_moments(network, scenes)
    with without_kernels():
        plain = input_moments(network, scenes)
    layers = [name for name, one in network.named_modules() if isinstance(one, nn.Conv2d) and one.out_channels > 2]
    assert sorted(found) == sorted(layers)
    assert all((found[name] - plain[name]).norm() < 1e-2 * plain[name].norm() for name in layers)


def test_a_resumed_run_takes_the_same_step(monkeypatch):
    monkeypatch.setattr(sparing, "SCENES", 1)
    networks = load("ladderflow").train(), load("ladderflow").train()
    optimisers = [optimiser_for(network, AdaptConfig(sparing=6, fading=0.1)) for network in networks]
    images = torch.rand(2, 1, 3, 64, 64)

    def step(which):
        optimisers[which].zero_grad()
        sum((flow - 1).abs().mean() for flow in networks[which](*images)).backward()
        optimisers[which].step()

    step(0)
    assert not torch.equal(networks[0].update.weight, networks[1].update.weight)
    assert torch.equal(networks[0].head2.weight, networks[1].head2.weight)
    networks[1].load_state_dict(networks[0].state_dict())
    optimisers[1].load_state_dict(copy.deepcopy(optimisers[0].state_dict()))
    step(0), step(1)
    assert all(map(torch.equal, networks[0].parameters(), networks[1].parameters()))


@pytest.mark.parametrize(("name", "alone"), [("fastflownet", True), ("ladderflow", False)])
def test_less_fades_where_the_finest_decoder_learns_alone(monkeypatch, name, alone):
    monkeypatch.setattr(sparing, "SCENES", 1)
    network, settings = load(name), {"sparing": 6, "fading": 0.01}
    whole, detail = (optimiser_for(network, AdaptConfig(**settings, coarse=one, features=one)) for one in (1, 0))
    assert (detail.fading < whole.fading) == (len(detail.inverses) < len(whole.inverses)) == alone
    assert all(weight.requires_grad for weight in network.parameters())


def test_without_detail_the_finest_level_stays_even_if_it_has_a_gradient(monkeypatch):
    monkeypatch.setattr(sparing, "SCENES", 1)
    network, start = load("fastflownet").train(), load("fastflownet").state_dict()
    optimiser = optimiser_for(network, AdaptConfig(sparing=6, detail=0))
    network(*torch.rand(2, 1, 3, 64, 64))[-1].abs().mean().backward()
    optimiser.step()
    moved = {name.split(".")[0] for name, one in network.state_dict().items() if not torch.equal(one, start[name])}
    assert "decoder3" in moved and not moved & {"decoder2", "rconv2"}


@pytest.mark.parametrize("settings", [{}, {"sparing": 6, "scenes": 0}])
def test_unasked_or_without_scenes_the_steps_are_plain(settings):
    assert type(optimiser_for(load("ladderflow"), AdaptConfig(**settings))) is Orthogonal
