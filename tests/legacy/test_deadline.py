"""Steps by the clock."""

from types import SimpleNamespace

import pytest

from mdflow.training import deadline


@pytest.mark.parametrize(
    ("early", "late", "steps"), [(1, 1, 600), (1, 5, 200), (4, 0.5, 500), (99, 99, 50), (0.1, 0.1, 999)]
)
def test_the_time_is_used_however_the_machine_changes(monkeypatch, early, late, steps):
    now, finished = 0, 0
    monkeypatch.setattr(deadline, "time", SimpleNamespace(monotonic=lambda: now))
    replan = deadline.Deadline(600, 300, 50, 999)
    while finished < replan.steps:
        now, finished = now + (early if finished < 100 else late), finished + 1
        replan(finished)
    assert finished == steps
