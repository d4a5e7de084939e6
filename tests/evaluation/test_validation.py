import math
from dataclasses import replace
from itertools import pairwise, permutations

import numpy as np
import pytest
import torch
from noisy import panning
from toy import Pairs, Translation

from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.distillation.pretraining import best_size
from mdflow.distillation.validation.by_reference import ByReference, Measured
from mdflow.distillation.validation.reference import VIEWS, flow_in_view, inside_frame, reliable, with_median
from mdflow.evaluation.validation import digest_of
from mdflow.inference.at_speed import AtSpeed
from mdflow.networks import create
from mdflow.networks.sizes import SIZES, size_of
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
    found = inside_frame(with_median(Pairs()[0], [np.full((64, 64, 2), [one, 0], np.float32) for one in order]))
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
        ([3, 1, 1, 2, 1], (4, 1), [], 240, (1, 1)),
        ([1, 3, 3, 2, 1], (4, 1), [], 240, (4, 1)),
        ([3, 1, 1, 2, 1], (4, 1), ["shrink"], 240, (4, 1)),
        ([9, 9, [1.2] * 7 + [10], 99, [1] * 7 + [20]], (1, 1), [], 480, (1, 1)),  # one hard pair does not decide
        ([9, 99, [1] * 7 + [20], 99, [1.2] * 7 + [10]], (1, 1), [], 480, (2, 1)),
        # As measured on TartanAir, where the full size is better on most pairs and has twice the true error.
        (
            [9, 99, [2.9, 4, 1.5, 1.1, 3, 4.7, 2.7, 3.8], 99, [2.1, 2.5, 0.9, 1.1, 14, 7.1, 3.3, 2]],
            (1, 1),
            [],
            480,
            (2, 1),
        ),
        ([9, math.nan, 2, 3, 3], (1, 1), [], 480, (2, 1)),
    ],
)
def test_the_fastest_size_near_the_least_error_is_chosen(validation, monkeypatch, errors, start, typed, side, chosen):
    monkeypatch.setattr(validation, "pairs", [Sample("", np.zeros((side, 999, 3)), None)])
    found = [Measured(0, np.broadcast_to(one, 8), None, np.zeros(8), []) for one in errors]
    monkeypatch.setattr(validation, "measured", lambda one: found[SIZES.index(size_of(one))])
    network = create("fastflownet", shrink=start[0], fine_iterations=start[1])
    assert tuple(best_size(network, validation, typed).values()) == (*chosen, False)


def walkers(count):
    """A noisy camera that stands still above a faint floor, over which six small things move by 3 pixels a frame."""
    rng, frames = np.random.default_rng(1), panning(1, size=(336, 352)).repeat(count, 0) / 8 + 100
    for number, thing in enumerate(panning(6, step=12, seed=2, size=(18, 10))):
        for time, frame in enumerate(frames):
            frame[30 + 50 * number :, 60 + 40 * number + (-1) ** number * 3 * time :][:18, :10] = thing
    frames = (frames + rng.normal(0, 3, frames.shape)).clip(0, 255).astype(np.uint8)
    return [Sample("", *both) for both in pairwise(frames)]


def test_no_size_is_chosen_that_loses_small_moving_things():
    assert best_size(load("fastflownet", "older"), ByReference(walkers(3)), [])["shrink"] == 1


def test_the_error_on_small_moving_things_is_given_apart_and_their_pair_is_shown_first():
    one, two = panning(1, size=(192, 256)).repeat(2, 0)
    one[80:104, 100:124] = two[80:104, 103:127] = panning(1, seed=2, size=(24, 24))[0]
    moving, still = Sample("", one, two), Sample("", one, one)
    validation = ByReference([still, moving])
    found = validation.measured(create("zero"))
    assert found.error < 0.2 and 1 < found.on_moving < 3.5 and validation.by_motion()[0].image1 is moving.image1
    assert ByReference([still]).measured(create("zero")).on_moving is None


class Painted(Translation):
    """Gives one flow (H,W,2), whatever the frames are."""

    def __init__(self, flow):
        super().__init__()
        self.register_buffer("flow", torch.from_numpy(flow).permute(2, 0, 1)[None])

    def estimate(self, *_):
        return [self.flow]


def voted_by(monkeypatch, third):
    """A validation on a pair that moves right by 2 pixels, whose pseudo-labels are the flow `third`."""
    monkeypatch.setattr("mdflow.distillation.validation.by_reference.RefinedFlow", lambda *_, **__: lambda *_: third)
    return ByReference([Pairs(size=96)[0]])


def test_a_turn_is_not_judged_where_the_flows_of_the_reference_disagree(monkeypatch):
    right = Pairs(size=96)[0].flow12
    disputed, slightly_off = right.copy(), right + np.float32([0, 0.5])
    disputed[:48] += 8
    validation = voted_by(monkeypatch, disputed)
    assert validation.error(Painted(disputed)) > 5 * validation.error(Painted(slightly_off))
    assert validation.ratio(Painted(disputed), Painted(slightly_off)) < 0.5


def test_reliable_pixels_are_valid_and_visible_and_have_no_outlier():
    flows = np.zeros((3, 1, 5, 2), np.float32)
    flows[0, 0, :2, 0] = 2.9, 3.1
    reference = Sample("", *np.zeros((2, 1, 5, 3)), flows[1], np.array([[1, 1, 0, 1, 1]], bool))
    assert reliable(reference, np.array([[1, 1, 1, 0, 1]], bool), flows).tolist() == [[1, 0, 0, 0, 1]]
    assert np.array_equal(reliable(reference, np.zeros((1, 5), bool), flows), reference.known1)


def test_a_turn_that_loses_a_small_moving_thing_is_behind_one_that_errs_more_on_the_floor(monkeypatch):
    still, truth = np.zeros((2, 96, 96, 2), np.float32)
    truth[40:50, 40:50, 0] = 2
    monkeypatch.setattr(
        "mdflow.distillation.validation.reference.with_median", lambda pair, _: replace(pair, flow12=truth)
    )
    validation = ByReference([Sample("", *panning(2, step=0, noise=2, size=(96, 96)))])
    blind, shifted = Painted(still), Painted(truth + 0.05)
    assert validation.error(blind) < validation.error(shifted) and validation.ratio(blind, shifted) > 1


@pytest.mark.parametrize("view", VIEWS)
def test_each_view_gives_the_flow_of_the_frames_as_they_are(view):
    image = panning(1, size=(400, 440))[0]
    flow = flow_in_view(Predictor(speed="balanced"), Sample("", image[3:, :-4], image[:-3, 4:]), view)
    assert np.median(flow, (0, 1)) == pytest.approx([-4, 3], abs=0.1)


def test_presets_are_told_apart_by_their_names():
    assert digest_of(AtSpeed("fast")) == digest_of(AtSpeed("fast")) != digest_of(AtSpeed("balanced"))
