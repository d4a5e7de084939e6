"""The table of all kinds of video measures a student as `distill` lets it label."""

import re
from dataclasses import replace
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


@pytest.mark.skipif(not has_core(), reason="needs the C library")
def test_the_confidence_table_counts_the_right_ones_among_the_sure_vectors():
    pair = pairs_at(str(Path(__file__).parents[2] / "data" / "room_test"))[0]
    sets = {"room": {"true": [pair], "false": [replace(pair, flow12=pair.flow12 + 50)]}}
    rows = kinds.confidence_rows(sets, [kinds.ROOT / "core" / "weights" / "presets.mdflow"], ["fast"])
    (right, sure), wrong, both = ([int(one) for one in re.findall(r"\d+", cell)] for *_, cell in rows)
    assert right > 90 and 30 < sure < 100 and wrong == [0, sure] and both == pytest.approx([right / 2, sure], abs=1)
