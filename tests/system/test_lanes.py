"""Two pieces of work at once."""

import threading

import numpy as np
import pytest
import torch

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.inference.predictor import Predictor
from mdflow.system.lanes import LANES, in_lanes, opened, side_by_side
from teachers import load


@pytest.mark.usefixtures("lanes")
def test_two_pieces_are_at_work_together_and_come_in_their_order():
    both = threading.Barrier(2, timeout=20)

    def work(number):
        both.wait()
        return number, torch.get_num_threads(), list(side_by_side(abs, [-number]))

    assert list(side_by_side(work, range(6))) == [(number, 1, [number]) for number in range(6)]


@pytest.mark.usefixtures("lanes")
def test_items_are_read_by_the_caller_and_not_far_ahead():
    readers = []
    items = (readers.append(threading.current_thread()) for _ in range(100))
    next(side_by_side(str, items))
    assert readers == [threading.current_thread()] * (LANES + 1)


@pytest.mark.usefixtures("two_threads")
def test_an_error_reaches_the_caller_and_the_threads_are_as_before():
    with pytest.raises(ZeroDivisionError), in_lanes():
        list(side_by_side(lambda number: 1 / number, [2, 1, 0, 3]))
    assert (opened.get(), torch.get_num_threads()) == (None, 2)
    assert not [thread for thread in threading.enumerate() if thread.name.startswith("lane")]


@pytest.mark.usefixtures("two_threads")
@pytest.mark.parametrize(("threads", "wanted"), [(1, True), (2, False)])
def test_no_lanes_on_one_thread_or_where_none_are_wanted(threads, wanted):
    torch.set_num_threads(threads)
    with in_lanes(wanted):
        assert set(side_by_side(lambda _: threading.current_thread(), range(4))) == {threading.current_thread()}
        assert torch.get_num_threads() == threads


@pytest.mark.usefixtures("two_threads")
@pytest.mark.parametrize("way", ["fastflownet", "raft_small", "fast", "balanced"])
def test_one_predictor_gives_each_lane_what_it_gives_alone(way):
    predict = Predictor(speed=way) if way in ("fast", "balanced") else Predictor(load(way))
    scenes = Synthetic(6, (64, 96), (1, 8), 0, texture_count=2)
    pairs = [(scenes[index].image1, scenes[index].image2) for index in range(6)]
    with in_lanes():
        together = list(side_by_side(lambda pair: predict(*pair), pairs))
        assert all(np.array_equal(flow, predict(*pair)) for flow, pair in zip(together, pairs, strict=True))
