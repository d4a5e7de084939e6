"""Which labels count, and where steps are spent."""

from dataclasses import replace

import numpy as np
import pytest

from mdflow.data.sample import Sample
from mdflow.legacy._fine_tuning.ensemble import Confirmed
from mdflow.legacy._fine_tuning.hard_examples import Disputed, around
from mdflow.networks import create

IMAGE = np.zeros((128, 192, 3), np.uint8)
FLOW = np.zeros((128, 192, 2), np.float32)
FLOW[32:64, 128:160, 0] = 6
STILL = Sample("still", IMAGE, IMAGE, flow12=0 * FLOW, flow21=0 * FLOW)
MOVING = Sample("moving", IMAGE, IMAGE, flow12=FLOW, flow21=-np.roll(FLOW, 6, 1))


class Pairs(list):
    name = "pairs"


def draws(*pairs):
    labels, rng = Disputed(Pairs(pairs), create("zero")), np.random.default_rng(0)
    return labels, [labels.draw(rng) for _ in range(300)]


def on_the_thing(drawn):
    return np.mean([pair.flow12[int(row), int(column)].any() for pair, (row, column) in drawn])


def test_disputed_places_are_drawn_and_mostly_forwards():
    labels, drawn = draws(STILL, MOVING)
    assert labels.mean == pytest.approx(FLOW[..., 0].mean() / 2)
    assert on_the_thing(drawn) > 0.75
    assert 0.15 < np.mean([pair.flow12.min() < 0 for pair, _ in drawn]) < 0.4


def test_a_label_that_does_not_count_attracts_no_steps():
    _, drawn = draws(replace(MOVING, valid1=~MOVING.flow12.any(2), valid2=~MOVING.flow21.any(2)))
    assert on_the_thing(drawn) < 0.1


@pytest.mark.parametrize("place", [(0, 0), (127, 191), (60, 100)])
def test_a_part_has_its_size_and_shows_its_place(place):
    marked = IMAGE.copy()
    marked[place] = 255
    part = around(replace(MOVING, image1=marked), np.array(place), (32, 64), np.random.default_rng(0))
    assert part.image1.any() and part.flow12.shape == (32, 64, 2)


def test_a_label_counts_unless_the_way_back_contradicts_it():
    agreed, contradicted = Confirmed(Pairs([MOVING, replace(MOVING, flow21=0 * FLOW)]))
    assert agreed.known1[32:64, 128:160].all() and not agreed.known1[32:64, 160:166].any()  # that is covered
    assert np.array_equal(contradicted.known1, ~FLOW.any(2))
