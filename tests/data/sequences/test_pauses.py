"""Frames that are named by the clock."""

from datetime import datetime, timedelta
from pathlib import Path

import pytest

from mdflow.data.sequences.films import arrange


def starts(pattern, seconds):
    times = [datetime(2023, 12, 31, 23, 40) + timedelta(seconds=second) for second in seconds]
    names = [pattern.format(t=time, unix=time.timestamp(), n=number) for number, time in enumerate(times)]
    return arrange(Path(f"{name}.png") for name in names).starts


@pytest.mark.parametrize(
    ("pattern", "interval"),
    [
        ("radar_{t:%Y%m%d_%H%M}", 600),
        ("{t:%Y-%m-%dT%H-%M-%S}Z", 1.3),
        ("{t:%Y%m%d%H%M%S%f}", 0.1),
        ("{n}_{t:%Y%m%d%H}", 3600),
        ("{t:%Y%m%d_%H%M%S}_{n:04d}", 7),
        ("{t:%Y-%m-%d}", 30.4 * 86400),
        ("{unix:.6f}", 0.2331),
        ("{unix:.0f}", 10.4),
    ],
)
def test_a_pause_is_a_gap_and_midnight_is_none(pattern, interval):
    assert starts(pattern, [interval * n for n in range(10)]) == {0}
    assert starts(pattern, [interval * (n + 40 * (n > 5)) for n in range(10)]) == {0, 6}


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        ([0, 60, 121, 240, 299, 360], {0, 3}),  # one frame is missing
        ([0, 1, 5000, 5001, 9000, 9001], {0, 2, 4}),  # bursts of two
        ([0, 10, 20, 30, 40, 100, 160, 220], {0}),  # the rate was lowered
        ([0, 10, 35, 50, 90, 97], {0}),  # by hand
    ],
)
def test_gaps_go_by_the_usual_interval(seconds, expected):
    assert starts("{t:%Y%m%d_%H%M%S}", seconds) == expected


def test_a_counter_behind_a_date_is_no_time():
    assert starts("20240131_{n:04d}", range(120)) == {0}
