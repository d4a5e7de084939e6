"""The table of all kinds of video measures a student as `distill` lets it label."""

from pathlib import Path

import pytest

from benchmarks import kinds
from benchmarks.errors import error, pairs_at
from mdflow.kernels.core_library import has_core


@pytest.mark.skipif(not has_core(), reason="needs the C library")
def test_a_students_labels_are_refined_and_have_no_fine_iterations(monkeypatch):
    opened, load = [], kinds.load
    monkeypatch.setattr(kinds, "load", lambda *given, **options: opened.append(load(*given, **options)) or opened[-1])
    pairs = pairs_at(str(Path(__file__).parents[2] / "data" / "room_test"))[:2]
    own, labels = (error(way, pairs) for way in kinds.ways_of("raft_small").values())
    assert labels < 0.6 < own < 3
    assert opened[0].fine_iterations == opened[0].finest_iterations == 0
