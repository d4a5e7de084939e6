"""Training passes over repeated frames, but not over a camera that stands still."""

import numpy as np
import pytest
from noisy import panning, written

from mdflow import open_dataset
from mdflow.data._division import Division, ForTraining


@pytest.mark.parametrize(
    ("times", "are_repeats"),
    [
        ([6] * 4, True),
        ([2] * 6, True),
        ([1, 1, 2, 1, 1, 2, 1], True),
        ([30], False),
        ([8, 1, 1, 1, 8, 1, 1], False),
        ([20, 20], False),
    ],
    ids=str,
)
def test_each_frame_so_many_times(times, are_repeats, tmp_path):
    numbers = np.arange(len(times)).repeat(times)
    frames = panning(len(times), step=4)[numbers]
    written(tmp_path / "clip", frames ^ np.random.default_rng(0).integers(0, 2, frames.shape, np.uint8))
    places = range(len(video := open_dataset(tmp_path / "clip")))
    training = ForTraining(video, Division([], frozenset(), places, len(video), screened=False))
    assert [training.own(place) is None for place in places] == list((np.diff(numbers) == 0) & are_repeats)
