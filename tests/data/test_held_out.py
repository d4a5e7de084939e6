import numpy as np
import pytest
from noisy import panning, written
from toy import Pairs

from mdflow import open_dataset
from mdflow.data.held_out import split
from mdflow.data.split import split_sources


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


def shots(lengths):
    """One clip, in which each shot pans over a texture of its own."""
    pans = [panning(length, step=1, seed=seed, size=(96, 128)) for seed, length in enumerate(lengths)]
    return np.concatenate(pans)


@pytest.mark.parametrize("as_clips", [False, True])
def test_of_several_shots_or_clips_a_whole_one_is_held_out(as_clips, tmp_path):
    frames = shots([8, 9, 7, 8])
    for number, part in enumerate(np.split(frames, [8, 17, 24]) if as_clips else [frames]):
        written(tmp_path / str(number), part)
    video = open_dataset(tmp_path)
    training, held_out = split_sources(video, by_shots=True)

    def shots_at(places):
        return {int(np.searchsorted([8, 17, 24], first_frame(place), "right")) for place in places}

    def first_frame(place):
        return next(number for number, frame in enumerate(frames) if np.array_equal(frame, video[place].image1))

    assert shots_at(held_out) == {2} and len(held_out) >= 6 and shots_at(training) == {0, 1, 3}


def test_one_long_take_is_split_into_stretches(tmp_path):
    video = open_dataset(written(tmp_path / "clip", shots([40])))
    assert split_sources(video, by_shots=True) == split_sources(video)
