import math
from itertools import permutations

import numpy as np
import pytest
import torch
from noisy import panning
from toy import Pairs, Translation

from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.evaluation._by_reference import ByReference, with_median
from mdflow.evaluation._reference import VIEWS, flow_in_view
from mdflow.evaluation._validation import Validation, is_ahead, is_clear_gain
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.refiner._stored import with_plan
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.networks import create
from mdflow.networks._sizes import SIZES, size_of
from teachers import load


@pytest.fixture(scope="module")
def validation():
    return ByReference([Pairs(size=96)[number] for number in range(2)])


def test_a_trained_network_is_ahead_of_no_flow_and_of_an_untrained_one(validation):
    torch.manual_seed(0)
    assert all(validation.error(load("ladderflow")) < validation.error(create(one)) for one in ("zero", "ladderflow"))


def test_weights_that_changed_in_place_are_measured_anew(validation):
    network = Translation(0, 0)
    before = validation.error(network)
    assert validation.knows(Translation(0, 0))
    network.motion.data[0] = 30
    assert validation.error(network) > before


def test_the_distance_from_the_reference_flow_is_the_true_error(validation):
    for dx, dy in ((2, 0), (2.5, 0), (-1, 4)):
        assert validation.error(Translation(dx, dy)) == pytest.approx(math.hypot(dx - 2, dy), abs=0.05)
    assert validation.error(Translation(math.nan, 0)) == math.inf


def test_mirrored_frames_decide_a_close_case_alone(validation):
    """A constant flow does not turn with the frames, so it is twice its length from its mirrored self."""
    assert validation.compared(Translation(1, 0), Translation(3, 0)) == pytest.approx((1 + 2, 1 + 6), abs=0.1)
    assert validation.compared(Translation(0, 0), Translation(3, 0)) == pytest.approx((2, 1), abs=0.1)


@pytest.mark.parametrize("order", list(permutations([-20, 3, 40])))
def test_the_reference_counts_where_its_flows_disagree_but_not_where_it_leaves_the_frame(order):
    found = with_median(Pairs()[0], *(np.full((64, 64, 2), [one, 0], np.float32) for one in order))
    assert (found.flow12 == [3, 0]).all() and found.known1[:, :60].all() and not found.known1[:, 61:].any()


@pytest.mark.parametrize(
    ("errors", "start", "typed", "side", "chosen"),
    [
        ([0, 1.2, 1.04, 1.1, 1], (1, 1), [], 480, (2, 1)),
        ([0, 1.2, 1.1, 1.1, 1], (1, 0), [], 480, (1, 1)),
        ([1, 1, 1, 1, 1], (1, 1), [], 720, (4, 1)),
        ([1, 1, 1, 1, 2], (1, 1), [], 240, (1, 1)),
        ([1, 1, 1, 2, 3], (1, 1), ["shrink"], 480, (1, 0)),
        ([1, 3, 1, 2, 1], (1, 0), ["fine_iterations"], 480, (1, 0)),
        ([1, 1, 1, 1, 1], (2, 1), [], 720, (2, 1)),
        ([2, 2, 2, 2, 1], (2, 1), [], 720, (1, 1)),
    ],
)
def test_the_fastest_size_near_the_least_error_is_chosen(validation, monkeypatch, errors, start, typed, side, chosen):
    monkeypatch.setattr(validation, "pairs", [Sample("", np.zeros((side, 999, 3)), None)])
    monkeypatch.setattr(validation, "error", lambda one: errors[SIZES.index(size_of(one))])
    network = create("fastflownet", shrink=start[0], fine_iterations=start[1])
    assert tuple(validation.best_size(network, dict.fromkeys(typed)).values()) == chosen


@pytest.mark.parametrize("view", VIEWS)
def test_each_view_gives_the_flow_of_the_frames_as_they_are(view):
    image = panning(1, size=(400, 440))[0]
    flow = flow_in_view(Predictor(speed="balanced"), Sample("", image[3:, :-4], image[:-3, 4:]), view)
    assert np.median(flow, (0, 1)) == pytest.approx([-4, 3], abs=0.1)


def test_a_tie_is_no_gain_and_other_figures_veto_nothing():
    assert not is_ahead({"reference": 1.0}, {"reference": 1.0})
    assert is_ahead({"reference": 0.9, "rendered": 9.0}, {"reference": 1.0, "rendered": 2.0})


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
