"""Tracks through videos whose motion is known, from Python and from the command line."""

import runpy
from pathlib import Path

import cv2
import numpy as np
import pytest
from films import blocks, encode, write_moving

from benchmarks.tracking import figures, lucas_kanade, make_clip, make_scenes
from mdflow import InputError, track
from mdflow.applications._points import read_points
from mdflow.commands import main
from mdflow.data.decoding.video import Video

WIDE = cv2.GaussianBlur(blocks(400), (0, 0), 1)
PAN = [WIDE[:, 2 * number : 2 * number + 128] for number in range(12)]


def test_a_point_moves_on_behind_an_occluder_and_is_found_again():
    frames, points = np.stack(PAN), np.array([[80, 40], [9, 40]])
    frames[3:9, 20:60, 48:92] = WIDE[:40, -44:]
    positions, visible = track(frames, points)
    assert visible.T.tolist() == [[True] * 3 + [False] * 6 + [True] * 3, [True] * 5 + [False] * 7]
    error = np.linalg.norm(positions - points + np.arange(12)[:, None, None] * [2, 0], axis=2)
    assert error[visible].max() < 0.3
    assert error[~visible].mean() < 3  # 7.5 if they stood still


def test_a_slow_surface_drifts_less_than_with_lucas_kanade():
    frames, truth = make_clip(make_scenes(slow=True, seed=0, frames=20), 0, slow=True)
    ours, theirs = (figures(tracker(frames, truth[0][0].copy()), truth) for tracker in (track, lucas_kanade))
    assert ours[0] < theirs[0]
    assert ours[3] > 0.98


def test_the_benchmarks_figures_of_a_hit_a_near_miss_and_a_hidden_point():
    truth = np.zeros((2, 3, 2)), np.array([[True] * 3, [True, True, False]])
    found = np.tile([[0, 0], [3, 0], [0, 0]], (2, 1, 1)), np.ones((2, 3), bool)
    assert figures(found, truth) == pytest.approx([1.5, 0.8, 2 / 3, (2 / 4 + 3 * 2 / 3) / 5])


def test_a_track_depends_neither_on_other_points_nor_on_a_reused_buffer():
    buffer, corners = PAN[0].copy(), np.random.default_rng(0).uniform(0, 79, (33000, 1, 2))
    many = track((cv2.copyTo(frame, None, buffer) for frame in PAN[:2]), corners)[0]
    np.testing.assert_allclose(many[:, -99:], track(PAN[:2], corners[-99:])[0], atol=1e-3)


def test_gray_of_16_bits_is_tracked():
    positions, _ = track([frame[..., 0] + np.uint16(7000) for frame in PAN[:3]], [[60, 40]])
    assert positions[-1, 0] == pytest.approx([56, 40], abs=0.2)


@pytest.mark.parametrize(
    ("frames", "points", "sentence"),
    [
        (PAN, [[1, 1], [40, 100]], r"Point 1 at \(40, 100\) is outside"),
        (PAN, [[1, np.nan]], "Point 0 is NaN"),
        (PAN, [1, 2], r"Expected points \(N,2\)"),
        (PAN[:1], [[1, 1]], "two or more frames"),
        (PAN[0], [[1, 1]], "two or more frames"),
        ([PAN[0], WIDE], [[1, 1]], "Frame 1 .* same size"),
        ([PAN[0] / 255, PAN[1] * np.nan], [[1, 1]], "Frame 1 has NaN"),
        ("clip.mp4", [[1, 1]], "mdflow track"),
    ],
)
def test_unusable_input_is_refused(frames, points, sentence):
    with pytest.raises(InputError, match=sentence):
        track(frames, points)


@pytest.mark.parametrize(
    "text",
    ["1.5,2\n3,4", "\ufeffY;X\r\n2;1,5\r\n;\r\n4;3", "# y x\n2  1.5e0\n4 3", "Ants\n ,Area,X,Y\n1,0,1.5,2\n2,0,3,4"],
)
def test_points_are_read_as_programs_write_them(tmp_path, text):
    (tmp_path / "points.csv").write_bytes(text.encode())
    assert read_points(tmp_path / "points.csv").tolist() == [[1.5, 2], [3, 4]]


def test_three_unnamed_columns_are_not_guessed_at(tmp_path):
    (tmp_path / "points.csv").write_text("0,10,20")
    with pytest.raises(InputError, match="Line 1"):
        read_points(tmp_path / "points.csv")


def test_the_command_writes_a_table_and_a_video(tmp_path):
    frames = write_moving(tmp_path / "frames", count=4, step=3)
    assert main(["track", str(frames), "-o", str(tmp_path), "--grid", "40"]) == 0
    table = np.genfromtxt(tmp_path / "tracks.csv", delimiter=",", names=True).reshape(4, 6)
    assert list(table[3, 4]) == pytest.approx([3, 4, 49 - 9, 59, 1], abs=0.3)
    assert len(Video(tmp_path / "tracks.mp4")) == 4


def test_the_example_takes_out_the_shake_and_keeps_the_pan(tmp_path):
    shaky = encode(tmp_path / "shaky.mp4", [WIDE[:, n + 5 * (n % 2) :][:, :128].copy() for n in range(18)])
    runpy.run_path(str(Path(__file__).parents[2] / "examples/stabilise.py"))["stabilise"](shaky, tmp_path / "new.mp4")
    positions, _ = lucas_kanade(list(Video(tmp_path / "new.mp4")), np.float32([[70, 40]]))
    assert np.diff(positions[:, 0, 0]) == pytest.approx([-1.1] * 17, abs=0.3)
