"""A frame that is missing, unreadable or dropped shifts no later time, in any file that a command writes."""

import io
import os
from types import SimpleNamespace

import cv2
import numpy as np
import pytest
import tifffile
from films import encode
from noisy import panning, written

from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.data.reading.piped import PipedFootage

FRAMES = panning(12, size=(48, 64))
PAIRS = [0, 1, 2, 5, 6, 7, 8, 9, 10]  # without frame 4


@pytest.fixture(params=["missing", "unreadable"])
def clip(request, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    frame = written(tmp_path / "clip", FRAMES) / "0004.png"
    frame.unlink() if request.param == "missing" else frame.write_bytes(b"")


def table(path):
    return np.loadtxt(path, delimiter=",", skiprows=1)


def run(command):
    assert main(command.split()) == 0


def test_measurements_and_pictures_keep_the_places_of_their_pairs(clip):
    run("predict clip -o out --network dis --format tif --grid 48 --interval 2s --pictures mp4")
    assert table("out/vectors.csv")[:, 0].tolist() == PAIRS
    planes = tifffile.imread("out/flow.tif")[:, 0]
    assert np.flatnonzero(np.isfinite(planes).all(axis=(1, 2))).tolist() == PAIRS and np.isnan(planes[3:5]).all()
    assert 24 * Video("out/colour.mp4").seconds == pytest.approx(PAIRS)


def test_pairs_count_from_the_first_that_is_chosen(clip):
    run("predict clip -o out --network dis --grid 48 --from 2 --to 7")
    assert table("out/vectors.csv")[:, 0].tolist() == [0, 3, 4]


def test_gray_pictures_have_a_file_for_each_number(clip, tmp_path):
    run("predict clip -o out --network dis --format jpg")
    assert sorted(int(file.stem[-5:]) for file in tmp_path.glob("out/flow_x*")) == list(range(1, 12))


def test_tracks_have_the_numbers_of_their_frames(clip, tmp_path):
    (tmp_path / "points.csv").write_text("frame,x,y\n6,30,20\n")
    run("track clip -o out --points points.csv --speed fastest")
    frames, _, x, *_ = table("out/tracks.csv").T
    assert frames.tolist() == [0, 1, 2, 3, *range(5, 12)] and x == pytest.approx(42 - 2 * frames, abs=0.4)
    assert 24 * Video("out/tracks.mp4").seconds == pytest.approx(frames)


def test_interpolation_fills_the_gap(clip):
    run("interpolate clip -o out.mp4 --factor 1")
    shown = [np.abs(FRAMES.astype(int) - frame).mean(axis=(1, 2, 3)).argmin() for frame in Video("out.mp4")]
    assert shown == list(range(12))


def test_frames_that_a_camera_dropped_shift_no_time(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    times = np.array([0, 40, 80, 200, 240, 280, 320])
    encode(tmp_path / "clip.mkv", FRAMES[times // 40], times)
    run("predict clip.mkv -o out --network dis --format tif --grid 48 --interval 40ms")
    assert table("out/vectors.csv")[:, -1] == pytest.approx(times[:-1])
    assert 1000 * Video("out/colour.mp4").seconds == pytest.approx(times[:-1])
    assert "finterval" not in tifffile.tiffcomment("out/flow.tif")
    run("track clip.mkv -o tracks --speed fastest")
    assert 1000 * Video("tracks/tracks.mp4").seconds == pytest.approx(times)


def test_a_damaged_frame_in_a_pipe_keeps_its_number(monkeypatch):
    pictures = [cv2.imencode(".png", frame[:16, :16])[1].tobytes() for frame in FRAMES[:6]]
    start = pictures[3].index(b"IDAT") + 4
    pictures[3] = pictures[3][:start] + bytes(20) + pictures[3][start + 20 :]
    reading, writing = os.pipe()
    with io.FileIO(writing, "w") as end:
        end.write(b"".join(pictures))
    with io.FileIO(reading) as pipe:
        monkeypatch.setattr("sys.stdin", SimpleNamespace(fileno=pipe.fileno, isatty=lambda: False))
        footage = PipedFootage()
        assert [(int(name), footage.timing.place) for name, *_ in footage.pairs()] == [(0, 0), (1, 1), (4, 4)]
    assert "Frame 3 of the pipe" in footage.unreadable[0]
