"""The views of footage that adaptation learns from."""

from itertools import islice

import cv2
import numpy as np
import pytest
import torch

from mdflow.config import AdaptConfig
from mdflow.data.sample import Sample
from mdflow.legacy._fine_tuning.freezing import coarse_weights, feature_weights, resting
from mdflow.legacy._fine_tuning.views import size_for, view_losses, views
from mdflow.ops.geometry import warp
from mdflow.training.loop import to_device
from teachers import load

IMAGE = np.random.default_rng(0).integers(0, 256, (200, 320, 3), np.uint8)
FLOW = np.tile(np.float32([3, 0]), (200, 320, 1))
LABELS = [Sample("pair", IMAGE, np.roll(IMAGE, 3, 1), flow12=FLOW, flow21=-FLOW)]
CONFIG = AdaptConfig(scenes=0, exact=0, shaken=0, moved=0)


@pytest.mark.parametrize(("frame", "size"), [((375, 1242), (375, 1242)), ((1080, 1920), (526, 935))])
def test_only_large_footage_is_shrunk(frame, size):
    assert size_for(frame) == size


@pytest.mark.parametrize(("name", "size"), [("wide", (192, 256)), ("close", (128, 192))])
def test_views_are_as_their_labels_say_in_both_directions(name, size):
    batches = list(islice(views(LABELS, CONFIG, 64, 0), 8))
    one, two, flow = (torch.cat([b[f"{name}_{part}"] for b in batches]) for part in ("image1", "image2", "flow12"))
    assert one.shape[2:] == size
    assert flow[:, 0].unique().tolist() == [-3, 3]
    assert (warp(two.float(), flow) - one)[..., 3:-3].abs().max() < 0.1


def test_a_resumed_run_sees_what_it_would_have_seen():
    later, resumed = next(islice(views(LABELS, CONFIG, 64, 0), 3, None)), next(views(LABELS, CONFIG, 64, 3))
    assert all(torch.equal(value, resumed[name]) for name, value in later.items())


def test_the_close_view_alone_goes_through_fine_iterations():
    batch = to_device(next(views(LABELS, CONFIG, 64, 0)), torch.device("cpu"))
    networks = [load("fastflownet", fine_iterations=count).train() for count in (0, 1)]
    plain, fine = (view_losses(network, CONFIG, batch) for network in networks)
    assert plain["wide"] == fine["wide"] and plain["close"] != fine["close"]
    assert fine["close"].requires_grad and networks[1].training
    assert not view_losses(networks[1], AdaptConfig(wide=0, close=0), batch)


def test_exact_views_have_things_that_the_footage_has_not():
    assert next(views(LABELS, AdaptConfig(scenes=0, exact=1, shaken=0, moved=0), 64, 0))["wide_flow12"][:, 1].any()


@pytest.mark.parametrize(("name", "wide"), [("wide", 1), ("close", 0)])
def test_the_view_that_is_learned_has_a_camera_that_the_footage_has_not(name, wide):
    config = AdaptConfig(scenes=0, exact=0, shaken=1, wide=wide)
    moves = [bool(batch[f"{name}_flow12"][:, 1].all()) for batch in islice(views(LABELS, config, 64, 0), 8)]
    assert any(moves) and all(moves) == bool(wide)


@pytest.mark.parametrize(("name", "least", "most"), [("wide", 4, 14), ("close", 15, 20)])
def test_of_a_moving_camera_some_views_have_exact_labels_whatever_the_footages_say(name, least, most):
    smooth = cv2.GaussianBlur(IMAGE, (0, 0), 2)
    labels = [Sample("wrong", smooth, smooth[::-1].copy(), flow12=pace * FLOW) for pace in (1, 3)]
    exact = 0
    for batch in islice(views(labels, AdaptConfig(scenes=0, exact=0, moved=0.9), 64, 0), 20):
        one, two, flow = (batch[f"{name}_{part}"].float() for part in ("image1", "image2", "flow12"))
        exact += (warp(two, flow) - one).abs().median() < 1
        assert not (name == "close" and batch["own"] and flow[:, 1].any())  # or windows would be learned in its place
    assert least <= exact <= most


def test_an_overview_holds_the_encoder_to_a_cameras_motion_but_costs_nothing_while_that_rests():
    config, network = AdaptConfig(scenes=0, wide=0, close=0, shaken=0, overview=1), load("fastflownet").train()
    batch = to_device(next(views(LABELS, config, 64, 0)), torch.device("cpu"))
    assert batch["wide_flow12"][:, 1].all()
    with resting(coarse_weights(network)):
        view_losses(network, config, batch)["wide"].backward()
        assert all(weight.grad.any() for name, weight in network.named_parameters() if name.startswith("pconv"))
        with resting(feature_weights(network)):
            assert not view_losses(network, config, batch)


def test_without_detail_the_finest_level_is_not_run():
    network = load("fastflownet").train()
    terms = view_losses(network, CONFIG, to_device(next(views(LABELS, CONFIG, 64, 0)), torch.device("cpu")), False)
    assert list(terms) == ["wide"]
    terms["wide"].backward()
    assert network.decoder3.conv7.weight.grad.any() and network.decoder2.conv7.weight.grad is None
