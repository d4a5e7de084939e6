"""The table of the presets' times."""

import sys
from functools import partial

import torch

from benchmarks import frontier, presets


def test_each_speed_is_timed_on_one_thread_and_on_two(monkeypatch):
    monkeypatch.setattr(frontier, "Synthetic", partial(frontier.Synthetic, texture_count=2))
    threads = torch.get_num_threads()
    try:
        rows = [line.split() for line in presets.times_at((64, 96), runs=1).splitlines()[-3:]]
    finally:
        torch.set_num_threads(threads)
    assert [(row[0], row[3], row[-1]) for row in rows] == [
        ("fastest", "fast", "yes"),
        ("fast", "medium", "yes"),
        ("balanced", "medium", "yes"),
    ]


def test_a_python_without_the_package_is_named(monkeypatch):
    monkeypatch.setattr(presets, "FIRST_FLOW", "import no_such_core")
    assert "not measured: ModuleNotFoundError" in presets.first_flow(sys.executable, runs=1)
