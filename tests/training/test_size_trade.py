"""The rule that trades error against time from 720p on, and the size that it gives a network without a trial."""

import math
from types import SimpleNamespace

import numpy as np
import pytest

from mdflow.evaluation._binning import Choice, Scale
from mdflow.networks import create
from mdflow.networks._sizes import WITH_HEAD, best_trade
from mdflow.training._size import Sizing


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


def validation(errors, is_fixed=False):
    """With these errors at a shrink of 4, 2 and 1."""
    return SimpleNamespace(
        candidates=lambda *_: WITH_HEAD,
        by_size=lambda *_: [np.full(2, one) for one in errors],
        is_fixed_camera=lambda: is_fixed,
    )


@pytest.mark.parametrize(("binning", "is_fixed", "shrink"), [(1, False, 4), (2, False, 2), (1, True, 2)])
def test_at_a_typed_binning_the_rule_counts_the_videos_pixels_and_spares_a_fixed_camera(binning, is_fixed, shrink):
    sizing = Sizing(SimpleNamespace(pixels=1080 * 1920), binning)
    size = sizing.best(validation([0.15, 0.102, 0.1], is_fixed), create("fastflownet"), {"binning": binning}, True)
    assert size["shrink"] == shrink and (sizing.accurate["binning"], sizing.accurate["shrink"]) == (binning, 1)


@pytest.mark.parametrize(("typed", "head", "shrink"), [({}, True, 4), ({"head": False}, True, 1), ({}, False, 1)])
def test_the_scale_that_was_chosen_with_the_binning_holds_only_with_the_head(typed, head, shrink):
    sizing = Sizing(SimpleNamespace(pixels=1080 * 1920), 2, Choice(Scale(2, 4), Scale(1, 2)))
    assert sizing.best(validation([9, 9, 1]), create("fastflownet"), typed, head)["shrink"] == shrink
