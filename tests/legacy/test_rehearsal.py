"""What holds an adapted network to its start, and the turns that the parts of a step take."""

from itertools import islice

import numpy as np
import pytest
import torch

from mdflow.config import AdaptConfig
from mdflow.data.sample import Sample
from mdflow.legacy._fine_tuning import footage
from mdflow.legacy._fine_tuning.rehearsal import drift, lacks_speed, rehearsals
from mdflow.training.loop import to_device, total
from teachers import load

CPU = torch.device("cpu")
IMAGE = np.random.default_rng(0).integers(0, 256, (130, 200, 3), np.uint8)
FLOW = np.tile(np.float32([3, 0]), (130, 200, 1))
LABELS = [Sample("pair", IMAGE, np.roll(IMAGE, 3, 1), flow12=FLOW, flow21=-FLOW)]


class Labels(list):
    name = "labels"


@pytest.fixture(scope="module")
def scenes():
    """A small scene and an enlarged one."""
    batches = rehearsals(load("fastflownet"), 0, 0)
    return [to_device(next(one for one in batches if one["old_large"] == large), CPU) for large in (False, True)]


def config_with(**changes):
    small = {"data": {"workers": 0, "frame": (96, 96)}, "augment": {"crop": (64, 64)}, "scenes": 0}
    return AdaptConfig.model_validate(small | changes)


@pytest.mark.parametrize("name", ["fastflownet", "ladderflow"])
def test_nothing_pulls_at_a_network_that_is_as_it_started(scenes, name):
    network = load(name).train()
    drift(network, load(name).train(), scenes[0], True, 0.4).backward()
    assert max(weight.grad.abs().max() for weight in network.parameters() if weight.grad is not None) < 1e-2


@pytest.mark.parametrize(
    ("level", "large", "finest", "pulled"),
    [(2, 0, True, True), (2, 0, False, False), (2, 1, True, False), (3, 1, False, True)],
)
def test_a_level_that_has_drifted_is_pulled_back_where_it_counts(scenes, level, large, finest, pulled):
    network = load("fastflownet").train()
    bias = getattr(network, f"decoder{level}").conv7.bias
    bias.data += torch.tensor([0.1, -0.1])  # two pixels each way
    drift(network, load("fastflownet").train(), scenes[large], finest, 0.4).backward()
    assert bias.grad.sign().tolist() == [1, -1] if pulled else bias.grad is None


def test_fast_motion_is_rehearsed_only_beside_slow_footage():
    assert lacks_speed(Labels(LABELS)) and not lacks_speed(Labels([Sample("", IMAGE, IMAGE, flow12=25 * FLOW)]))
    batches = list(islice(rehearsals(load("fastflownet"), 0, 0, fast=False), 12))
    assert {batch["old_image1"].shape[2:] if batch else None for batch in batches} == {(256, 320), None}


@pytest.mark.parametrize(("speed", "large"), [(1, True), (25, False)])
def test_sparing_steps_rehearse_seldom_what_the_footage_lacks_also_in_a_resumed_run(speed, large):
    labels, config = Labels([Sample("", IMAGE, IMAGE, flow12=speed * FLOW)]), config_with(scenes=0.5, sparing=6)
    network = load("fastflownet")
    steps = list(islice(footage.old_scenes(labels, network, config, 0), 10))
    assert {number: bool(one["old_large"]) for number, one in enumerate(steps) if one} == {0: large, 8: large}
    assert torch.equal(next(footage.old_scenes(labels, network, config, 8))["old_image2"], steps[8]["old_image2"])


@pytest.mark.parametrize(("settings", "finest"), [({"detail": 0}, False), ({"coarse": False, "features": 0}, True)])
def test_sparing_steps_rehearse_the_level_that_learns(settings, finest):
    config = config_with(scenes=0.5, sparing=6, **settings)
    batch = next(footage.stream_of(Labels(LABELS), load("fastflownet"), config, 0))
    assert (bool(batch["old_detail"]), bool(batch["old_large"])) == (finest, not finest)


def test_crops_and_detail_have_their_shares_of_the_steps_also_in_a_resumed_run():
    config, network = config_with(crops=0.25, detail=0.5), load("fastflownet")
    steps = list(islice(footage.stream_of(Labels(LABELS), network, config, 0), 8))
    assert [number for number, batch in enumerate(steps) if "flow12" in batch] == [0, 4]
    assert [number for number, batch in enumerate(steps) if batch["detail"]] == [0, 2, 4, 6]
    for batch, resumed in zip(steps[3:], footage.stream_of(Labels(LABELS), network, config, 3), strict=False):
        assert batch.keys() == resumed.keys()
        assert all(torch.equal(value, resumed[name]) for name, value in batch.items())


@pytest.mark.parametrize("wide", [0, 1])
def test_the_finest_level_is_rehearsed_only_beside_whole_frames(wide):
    first = next(footage.stream_of(Labels(LABELS), load("fastflownet"), config_with(wide=wide, scenes=0.5), 0))
    assert first["detail"] and bool(first["old_detail"]) == bool(wide)


@pytest.mark.parametrize(
    ("name", "changes"),
    [
        ("fastflownet", {"wide": 0, "close": 0}),
        ("fastflownet", {"wide": 0}),
        ("fastflownet", {"close": 0}),
        ("fastflownet", {"detail": 0}),
        ("ladderflow", {"wide": 0}),
    ],
)
def test_whatever_is_left_out_a_step_has_something_to_learn(name, changes):
    config, network = config_with(crops=0, **changes), load(name).train()
    batch = to_device(next(footage.stream_of(Labels(LABELS), network, config, 1)), CPU)
    assert total(footage.terms_of(network, config, batch)).requires_grad


def test_a_step_has_the_drift_unless_nothing_learns_that_it_would_judge(scenes):
    config, network = config_with(wide=0), load("fastflownet").train()
    batch = to_device(next(footage.stream_of(Labels(LABELS), network, config, 1)), CPU) | scenes[0]
    start = load("fastflownet").train()
    assert "drift" in footage.terms_of(network, config, batch, start)
    with footage.resting(footage.coarse_weights(network) + footage.feature_weights(network)):
        assert "drift" not in footage.terms_of(network, config, batch, start)
        assert "drift" in footage.terms_of(network, config, batch | {"old_detail": torch.tensor(True)}, start)
