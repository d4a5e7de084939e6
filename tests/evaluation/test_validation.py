import math

import pytest
import torch
from noisy import panning
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.evaluation._validation import Validation, improves_on, is_ahead, is_clear_gain
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.refiner.plans import weights_of
from mdflow.networks import create
from mdflow.training._rounds import Selection, turns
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


def test_a_gain_on_the_video_does_not_pay_for_forgetting_other_scenes():
    start = {"score": 10.0, "warped": 2.0, "rendered": 2.0}
    assert improves_on(start | {"warped": 1.0, "rendered": 2.01}, start)
    assert not improves_on(start | {"warped": 1.0, "rendered": 2.1}, start)


@pytest.mark.parametrize(("dis", "kept"), [(1.0, True), (3.0, False)])
def test_a_network_behind_dis_has_nothing_to_forget(dis, kept):
    config, start, trained = DistillConfig(), Translation(0, 0), Translation(1, 0)
    figures = {start: {"score": 10, "warped": 2, "rendered": 2}, trained: {"score": 10, "warped": 1, "rendered": 2.1}}
    selection = Selection(config, trained, start, lambda network: figures.get(network, {"rendered": dis}))
    assert selection.keeps(turns(config, 1)[1], trained, start) == kept


def test_what_is_not_finite_is_behind_everything():
    poor, broken = (
        {"score": 28.0, "warped": 90.0, "rendered": 90.0},
        {"score": 1.0, "warped": math.nan, "rendered": 1.0},
    )
    assert is_ahead(poor, broken) and not is_ahead(broken, poor)


def test_presets_that_share_a_network_are_told_apart_by_speed_and_refiner():
    validation, network = Validation.on_windows(["pan"], [panning(noise=10)]), load("ladderflow")
    shipped = validation(AtSpeed(network, "fast"))
    assert validation(AtSpeed(network, "fast")) is shipped
    assert validation(AtSpeed(network, "balanced")) != shipped
    network._refiners = {"fast": {place: step / 2 for place, step in weights_of("fast").items()}}
    assert validation(AtSpeed(network, "fast")) != shipped


@pytest.mark.parametrize(("drift", "photometric", "clear"), [(0.94, 0.94, True), (0.91, 1, False), (0.1, 1.02, False)])
def test_a_clear_gain_is_a_tenth_of_the_product_with_neither_figure_rising(drift, photometric, clear):
    assert is_clear_gain({"drift": drift, "photometric": photometric}, {"drift": 1, "photometric": 1}) == clear
