"""The rule that trades error against time from 720p on, and the size that it gives a network without a trial."""

import math
from types import SimpleNamespace

import pytest

from mdflow.config import DistillConfig
from mdflow.distillation.decide import best_size
from mdflow.distillation.facts import Facts, binnings, candidates
from mdflow.distillation.training_data import Material
from mdflow.networks import create
from mdflow.networks.scale import Scale
from mdflow.networks.sizes import WITH_HEAD, best_trade


@pytest.mark.parametrize(
    ("errors", "works", "taken"),
    [
        ([2, 2.22], [3, 1], 1),
        ([2, 2.26], [3, 1], 0),
        ([0.1, 0.19], [3, 1], 1),
        ([0.1, 0.21], [3, 1], 0),
        ([2, 2.48], [9, 1], 1),
        ([2, 2.1], [1.2, 1], 0),
        ([0.1, 0.1, 0.25], [9, 3, 1], 1),  # the second step is not paid by what the first one has saved
        ([1, math.nan], [9, 1], 0),
        ([1, math.inf], [9, 1], 0),
    ],
)
def test_a_third_of_the_time_is_worth_12_percent_or_a_tenth_of_a_pixel(errors, works, taken):
    assert best_trade(errors, works) == taken


def chosen(errors, binning, typed, head=True, camera="turns", tried=()):
    """The shrink of a network that has these errors at a shrink of 4, 2 and 1."""
    config = DistillConfig(refiner=head, teacher={"options": typed})
    material = Material(config, None, SimpleNamespace(binning=binning), None, dict.fromkeys(tried, 0.2), True)
    validation = SimpleNamespace(sizes=lambda *_: WITH_HEAD, by_size=lambda _, sizes: [*errors, 9][: len(sizes)])
    facts = Facts(frame=(1080, 1920), camera=camera, binnings=binnings(material))
    sizes = candidates(material, validation, "teacher", create("fastflownet"))
    size = best_size(facts.model_copy(update={"sizes": {"teacher": sizes}}), "teacher")
    assert size.binning == binning
    return size.shrink


@pytest.mark.parametrize(("binning", "camera", "shrink"), [(1, "turns", 4), (2, "turns", 2), (1, "fixed", 2)])
def test_at_a_typed_binning_the_rule_counts_the_videos_pixels_and_spares_a_fixed_camera(binning, camera, shrink):
    assert chosen([0.15, 0.102, 0.1], binning, {"binning": binning}, camera=camera) == shrink


@pytest.mark.parametrize(("typed", "head", "shrink"), [({}, True, 4), ({"head": False}, True, 1), ({}, False, 1)])
def test_the_scale_that_was_chosen_with_the_binning_holds_only_with_the_head(typed, head, shrink):
    assert chosen([9, 9, 1], 2, typed, head, tried=[Scale(2, 2), Scale(2, 4), Scale(1, 2)]) == shrink
