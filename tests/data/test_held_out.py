import numpy as np
import pytest
from toy import Pairs

from mdflow.data.held_out import split


@pytest.mark.parametrize("step", [1, 3])
@pytest.mark.parametrize(("length", "stretches", "held"), [(30, 1, 3), (60, 2, 6), (200, 4, 20), (100_000, 4, 256)])
def test_whole_stretches_are_held_out_and_share_no_frame_with_the_rest(length, stretches, held, step):
    video = Pairs(length)
    video.before = lambda place: place - step if place >= step else None
    training, held_out = split(video)
    assert len(held_out) == held and (np.diff(held_out) > 1).sum() == stretches - 1
    assert len(training) == length - held - 2 * step * stretches
    assert {*training, *np.add(training, step)}.isdisjoint({*held_out, *np.add(held_out, step)})


def test_four_seconds_of_video_are_validated_in_each_of_them():
    assert {place // 30 for place in split(Pairs(119)).held_out} == {0, 1, 2, 3}


@pytest.mark.parametrize("length", [1, 5])
def test_a_few_pairs_both_train_and_validate(length):
    assert split(Pairs(length)) == (range(length), range(length))
