"""The benchmark of error against time: shares, medians, and what is on the frontier."""

import sys

import numpy as np

from benchmarks import frontier
from benchmarks.frontier import Way
from benchmarks.timing import Turn


def measured(name, *milliseconds, **errors):
    return Way(name, None, turns=[Turn(2 * one, one) for one in milliseconds], errors=errors)


YARDSTICK = measured("DIS, medium", 10, 20, 40, chairs=2.0, kitti2015=10.0)
WAYS = [
    YARDSTICK,
    measured("slow and good", 100, 200, 400, chairs=1.0, kitti2015=2.0),
    measured("slow and bad", 50, 100, 900, chairs=4.0, kitti2015=10.0),
    measured("fast", 5, 10, 20, chairs=3.0, kitti2015=15.0),
]


def test_times_are_ratios_of_each_round():
    assert WAYS[1].times_of(YARDSTICK) == (10, 10)
    assert WAYS[2].times_of(YARDSTICK) == (5, 5)  # the last round was loud


def test_the_frontier_has_what_nothing_beats_in_both():
    assert [way.name for way in frontier.frontier(WAYS, YARDSTICK)] == ["fast", "DIS, medium", "slow and good"]


def test_the_table():
    lines = frontier.table(WAYS, YARDSTICK).splitlines()
    assert lines[2].split() == ["fast", "0.50", "0.50", "10", "1.50", "1.50", "1.50", "1.50", "*"]
    assert lines[-1].split()[-3:] == ["0.50", "0.35", "*"]


def test_opencv_finds_a_shift():
    rng = np.random.default_rng(0)
    scene = np.kron(rng.integers(0, 256, (20, 24, 3)), np.ones((8, 8, 1))).astype(np.uint8)
    for way in frontier.opencv_ways():
        flow = way.predict(scene[:, 2:], scene[:, :-2])
        assert abs(np.median(flow[..., 0]) - 2) < 0.5, way.name


def test_the_manuals_command_measures_a_set_and_a_size(monkeypatch, capsys):
    words = "frontier --data synthetic?length=1&texture_count=2 --only fastest --size 96x128 --runs 1"
    monkeypatch.setattr(sys, "argv", words.split())
    monkeypatch.setattr(frontier, "prepare", lambda _: None)
    monkeypatch.setattr(frontier.cv2, "setNumThreads", lambda _: None)
    frontier.main()
    rows = [line.split() for line in capsys.readouterr().out.splitlines() if line.startswith("--speed")]
    assert [row[1] for row in rows] == ["fastest"] * 2 and 0 < float(rows[0][5]) < 2
