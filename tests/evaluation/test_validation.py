import math

import numpy as np
import pytest
import torch
from noisy import panning
from toy import Pairs, Translation

from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.evaluation._reference import VIEWS, flow_in_view
from mdflow.evaluation._validation import Validation, is_ahead, is_clear_gain
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.refiner._stored import with_plan
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.networks import create
from teachers import load


@pytest.fixture(scope="module")
def validation():
    return Validation.on_pairs(Pairs(size=96), 2, (64, 96))


def test_a_trained_network_is_ahead_of_no_flow_and_of_an_untrained_one(validation):
    torch.manual_seed(0)
    trained = validation(load("ladderflow"))
    for other in (create("zero"), create("ladderflow")):
        assert all(trained[name] < validation(other)[name] for name in ("score", "warped"))
        assert is_ahead(trained, validation(other)) and not is_ahead(validation(other), trained)
    assert not is_ahead(trained, trained)


def test_weights_that_changed_in_place_are_measured_anew(validation):
    network = Translation(0, 0)
    before = validation(network)
    assert validation(Translation(0, 0)) is before
    network.motion.data[0] = 30
    assert validation(network)["warped"] > before["warped"]


def test_other_scenes_veto_nothing():
    assert is_ahead({"reference": 0.9, "rendered": 9.0}, {"reference": 1.0, "rendered": 2.0})


def test_the_distance_from_the_reference_flow_is_the_true_error(validation):
    for dx, dy in ((2, 0), (2.5, 0), (-1, 4)):
        assert validation(Translation(dx, dy))["reference"] == pytest.approx(math.hypot(dx - 2, dy), abs=0.05)


@pytest.mark.parametrize("view", VIEWS)
def test_each_view_gives_the_flow_of_the_frames_as_they_are(view):
    image = panning(1, size=(400, 440))[0]
    flow = flow_in_view(Predictor(speed="balanced"), Sample("", image[3:, :-4], image[:-3, 4:]), view)
    assert np.median(flow, (0, 1)) == pytest.approx([-4, 3], abs=0.1)


def test_what_is_not_finite_is_behind_everything():
    poor, broken = {"reference": 90.0}, {"reference": math.nan}
    assert is_ahead(poor, broken) and not is_ahead(broken, poor)


def test_presets_that_share_a_network_are_told_apart_by_speed_and_refiner():
    validation, network = Validation.on_windows(["pan"], [panning(noise=10)]), load("ladderflow")
    shipped = validation(AtSpeed(network, "fast"))
    assert validation(AtSpeed(network, "fast")) is shipped
    assert validation(AtSpeed(network, "balanced")) != shipped
    network._refiners = {
        "fast": with_plan(PLANS["fast"], {place: step / 2 for place, step in weights_of("fast").items()})
    }
    assert validation(AtSpeed(network, "fast")) != shipped


@pytest.mark.parametrize(("drift", "photometric", "clear"), [(0.94, 0.94, True), (0.91, 1, False), (0.1, 1.02, False)])
def test_a_clear_gain_is_a_tenth_of_the_product_with_neither_figure_rising(drift, photometric, clear):
    assert is_clear_gain({"drift": drift, "photometric": photometric}, {"drift": 1, "photometric": 1}) == clear
