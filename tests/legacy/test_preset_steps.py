"""What LadderFlow is shown of labelled footage."""

from itertools import islice

import cv2
import numpy as np
import pytest
import torch

from mdflow.config import AdaptConfig
from mdflow.data.sample import Sample
from mdflow.inference.presets import SKETCHERS
from mdflow.legacy._fine_tuning.preset_steps import SHRINK, lessons, shrinks_for, terms_of, view
from mdflow.ops.geometry import inside_frame, warp
from mdflow.ops.padding import FITS
from mdflow.training.loop import make_optimiser, to_device, total, update
from teachers import load


def shifted(height=160, width=224, valid=None):
    """A smooth texture that moves by (8, -4)."""
    noise = np.random.default_rng(0).normal(size=(height, width, 3)).astype(np.float32)
    image = np.clip(128 + 500 * cv2.GaussianBlur(noise, (0, 0), 4), 0, 255).astype(np.uint8)
    flow = np.full((height, width, 2), (8, -4), np.float32)
    return Sample("pair", image, np.roll(image, (-4, 8), (0, 1)), flow12=flow, flow21=-flow, valid1=valid)


@pytest.mark.parametrize("speed", SHRINK)
def test_frames_are_shrunk_as_the_speed_does(speed):
    assert FITS[SKETCHERS[speed].fit]((64, 128), 8).inner == (64 // SHRINK[speed], 128 // SHRINK[speed])


@pytest.mark.parametrize(
    ("speeds", "larger", "shrinks"),
    [(["fast"], 1, [4]), (["fast"], 2.05, [2, 4]), (["fast", "balanced"], 1.3, [2, 4]), (["balanced"], 4.1, [1, 2])],
)
def test_labels_of_large_footage_are_shrunk_less(speeds, larger, shrinks):
    assert shrinks_for(speeds, larger) == shrinks


@pytest.mark.parametrize("shrink", [1, 2, 4])
@pytest.mark.parametrize("exact", [False, True])
def test_the_flow_of_a_view_warps_its_frames_onto_each_other(shrink, exact):
    batch = to_device(
        {name: one[None] for name, one in view(shifted(), shrink, exact, np.random.default_rng(1)).items()}, "cpu"
    )
    first, second, flow = batch["image1"], batch["image2"], batch["flow12"]
    inside = inside_frame(flow).bool().expand_as(first)
    along, still = ((other - first).abs()[inside].median() for other in (warp(second, flow), second))
    assert along < still / 8
    assert first.shape[2] % 8 == first.shape[3] % 8 == 0


def test_a_label_that_is_not_confirmed_does_not_bleed_into_its_neighbours():
    pair = shifted(valid=np.indices((160, 224))[1] % 4 > 0)
    pair.flow12[~pair.valid1] = 500
    found = view(pair, 4, False, np.random.default_rng(0))
    assert torch.allclose(found["flow12"], torch.tensor([2.0, -1]).view(2, 1, 1))
    assert torch.allclose(found["valid1"], torch.tensor(0.75))


@pytest.mark.parametrize(("frame", "size"), [((20, 30), (8, 8)), ((1100, 440), (272, 104))])
def test_tiny_and_upright_frames_have_views(frame, size):
    assert view(shifted(*frame), 4, True, np.random.default_rng(0))["image1"].shape == (3, *size)


def test_a_resumed_stream_goes_on_where_it_was():
    config = AdaptConfig(scenes=0)
    third = next(islice(lessons([shifted()], config, [2, 4], 0), 2, None))
    resumed = next(lessons([shifted()], config, [2, 4], 2))
    assert len(third) == 8 and all(torch.equal(value, resumed[name]) for name, value in third.items())


@pytest.mark.parametrize("share", [0, 1])
def test_only_a_shaken_view_moves_otherwise_than_the_footage(share):
    flow = next(lessons([shifted()], AdaptConfig(scenes=0, exact=0, shaken=share), [2], 0))["shrunk2_flow12"]
    assert (flow[:, 0].std().item() > 1e-3) == bool(share)


def test_the_network_learns_a_motion_that_it_cannot_see():
    gray, flow = np.full((72, 72, 3), 128, np.uint8), np.full((72, 72, 2), 8, np.float32)
    network, config = load("ladderflow").train(), AdaptConfig(scenes=0, exact=0, shaken=0)
    optimiser, losses = make_optimiser(network, config.optimiser), []
    for batch in islice(lessons([Sample("", gray, gray, flow12=flow, flow21=flow)], config, [2], 0), 20):
        loss = total(terms_of(network, config, to_device(batch, "cpu")))
        update(network, loss, optimiser, 1.0)
        losses.append(loss.item())
    assert losses[-1] < 0.7 * losses[0]


@pytest.mark.parametrize(("sparing", "with_scenes"), [(0, [0, 1, 2, 3, 4]), (6, [0, 4])])
def test_beside_sparing_steps_few_have_scenes(sparing, with_scenes):
    batches = zip(range(5), lessons([shifted()], AdaptConfig(sparing=sparing), [2], 0), strict=False)
    assert [number for number, batch in batches if "scenes_flow12" in batch] == with_scenes


def test_replay_takes_the_place_of_those_scenes_and_pulls_only_at_what_has_changed(monkeypatch):
    monkeypatch.setattr("mdflow.legacy._fine_tuning.preset_steps._REPLAYED", 1)
    config, start = AdaptConfig(sparing=6, never_worse=True), load("ladderflow").train()
    batches = list(islice(lessons([shifted()], config, [4], 0), 5))
    sizes = {number: batch["old_image1"].shape[2:] for number, batch in enumerate(batches) if "old_image1" in batch}
    assert sizes == {0: (160, 512), 4: (80, 256)} and "scenes_flow12" not in batches[0]
    pulls = []
    for factor in (1, 0.5):
        network = load("ladderflow").train()
        network.head2.weight.data.mul_(factor)
        terms_of(network, config, to_device(batches[4], "cpu"), start)["drift"].backward()
        pulls.append(network.head2.weight.grad.norm())
    assert pulls[0] < 0.01 * pulls[1]
