from types import SimpleNamespace

import pytest

from mdflow.errors import InputError
from mdflow.training import _clock
from mdflow.training._clock import Clock
from mdflow.training.runs.folder import RunFolder


@pytest.fixture
def time(monkeypatch):
    fake = SimpleNamespace(now=1000.0, monotonic=lambda: fake.now)
    monkeypatch.setattr(_clock, "time", fake)
    return fake


def steps_taken(clock, stage, share, time, start=0, stop_after=None):
    """As the training loop asks, with steps of half a second."""
    clock.allot(stage, share)
    (steps, replan), finished = clock.plan(stage), start
    while finished < steps and finished != stop_after:
        time.now += 0.5
        finished += 1
        steps = replan(finished) if replan else steps
    return finished


def test_stages_share_the_minutes_that_are_left(tmp_path, time):
    clock = Clock(2, RunFolder(tmp_path), began=time.now - 20)
    assert [steps_taken(clock, "one", 0.25, time), steps_taken(clock, "other", 1, time)] == [50, 150]
    assert clock.now() == 120


def test_a_killed_run_goes_on_for_the_rest_of_its_minutes(tmp_path, time):
    folder = RunFolder(tmp_path)
    clock = Clock(2, folder)
    steps_taken(clock, "one", 0.25, time)
    steps_taken(clock, "other", 1, time, stop_after=100)
    time.now += 5000
    clock, resumed = Clock(2, folder), time.now
    assert steps_taken(clock, "one", 0.25, time, start=60) == 60
    assert 180 <= steps_taken(clock, "other", 1, time, start=100) <= 180 + 2 * _clock.NOTED_EVERY
    assert 40 <= time.now - resumed <= 40 + _clock.NOTED_EVERY


def test_a_damaged_record_is_named(tmp_path):
    folder = RunFolder(tmp_path)
    (tmp_path / "checkpoints" / "clock.json").write_text("{")
    with pytest.raises(InputError, match=r"clock\.json' is damaged"):
        Clock(1, folder)
