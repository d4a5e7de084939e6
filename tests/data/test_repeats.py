"""Training passes over repeated frames, but not over a camera that stands still."""

import cv2
import numpy as np
import pytest
from films import encode
from noisy import panning, written

from mdflow import open_dataset
from mdflow.data.split import Division, ForTraining, divide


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


def for_training(path, frames, **options):
    places = range(len(video := open_dataset(encode(path, frames, **options))))
    return ForTraining(video, Division([], frozenset(), places, len(video), screened=False))


def passed_over(training):
    return np.array([training.own(place) is None for place in training.places])


def stamped(frames):
    for number, frame in enumerate(frames):
        cv2.putText(frame, f"12:00:{40 * number:04d}", (4, 16), 0, 0.5, (255, 255, 255), 2)
    return frames


@pytest.mark.parametrize("has_timecode", [False, True])
@pytest.mark.parametrize("times", [2, 4])
@pytest.mark.parametrize(
    "options", [{"crf": "32", "g": "10"}, {"codec": "mpeg4", "b": "60k"}, {"codec": "mjpeg"}], ids=str
)
def test_compressed_repeats_are_found(options, times, has_timecode, tmp_path):
    numbers = np.arange(24) // times
    frames = panning(12, step=5, size=(96, 160))[numbers]
    found = passed_over(for_training(tmp_path / "clip.mkv", stamped(frames) if has_timecode else frames, **options))
    assert found[np.diff(numbers) == 0].mean() > 0.85 and not found[np.diff(numbers) > 0].any()


@pytest.mark.parametrize("kind", ["nothing", "a timecode", "a small thing", "a slow pan"])
def test_key_frames_make_no_repeats_of_a_calm_scene(kind, tmp_path):
    frames = panning(24, step=int(kind == "a slow pan"), noise=4, size=(96, 160))
    for number, frame in enumerate(frames if kind == "a small thing" else ()):
        frame[40:48, 20 + 2 * number :][:, :8] = 255
    frames = stamped(frames) if kind == "a timecode" else frames
    assert not passed_over(for_training(tmp_path / "clip.mp4", frames, crf="32", g="6")).any()


def test_a_repeat_is_replaced_by_the_nearest_pair_that_moves_and_does_not_validate(tmp_path):
    training = for_training(tmp_path / "clip.mp4", panning(25, step=5, size=(96, 160)).repeat(4, 0), crf="32", g="10")
    taken = [int(training[place].name[-6:]) for place in training.places]
    assert taken == [min(place // 4 * 4 + 3, 95) for place in training.places]
    assert {int(pair.name[-6:]) % 4 for pair in divide(training.video, 4).pairs} == {3}
