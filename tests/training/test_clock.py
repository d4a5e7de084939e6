from types import SimpleNamespace

import pytest

from mdflow.config import PretrainConfig
from mdflow.errors import InputError
from mdflow.training import clock as _clock
from mdflow.training.clock import Clock
from mdflow.training.runs.folder import RunFolder, open_run


@pytest.fixture
def time(monkeypatch):
    fake = SimpleNamespace(now=1000.0, monotonic=lambda: fake.now)
    monkeypatch.setattr(_clock, "time", fake)
    return fake


def steps_taken(clock, stage, share, time, start=0, stop_after=None, folder=None):
    """As the training loop asks, with steps of half a second; a `folder` gets a checkpoint every 40 and at the end."""
    clock.allot(stage, share)
    (steps, replan), finished = clock.plan(stage), start
    while finished < steps and finished != stop_after:
        time.now += 0.5
        finished += 1
        steps = replan(finished) if replan else steps
        if folder and (finished % 40 == 0 or finished == steps):
            folder.save({})
    return finished


def test_stages_share_the_minutes_that_are_left(tmp_path, time):
    clock = Clock(2, RunFolder(tmp_path), began=time.now - 20)
    assert [steps_taken(clock, "one", 0.25, time), steps_taken(clock, "other", 1, time)] == [50, 150]
    assert clock.now() == 120


@pytest.mark.parametrize(("reserve", "seconds"), [(10, 20), (100, 15)])
def test_a_stage_leaves_time_for_its_validation_but_keeps_half_of_its_share(tmp_path, time, reserve, seconds):
    assert Clock(2, RunFolder(tmp_path)).allot("one", 0.25, reserve) == seconds


def test_a_killed_run_gets_back_the_time_of_lost_steps_and_of_its_second_start(tmp_path, time):
    folder = RunFolder(tmp_path)
    clock = Clock(2, folder)
    steps_taken(clock, "one", 0.25, time, folder=folder)
    steps_taken(clock, "other", 1, time, stop_after=119, folder=folder)
    clock = Clock(2, folder, began=time.now - 10)
    time.now += 50  # pseudo-labels are made again
    assert steps_taken(clock, "one", 0.25, time, start=60) == 60
    assert steps_taken(clock, "other", 1, time, start=80) == 181  # the first step, which labels, is free


def test_a_run_that_is_resumed_after_a_million_steps_takes_its_minutes(tmp_path, time):
    assert steps_taken(Clock(1, RunFolder(tmp_path)), "one", 1, time, start=3_000_000) == 3_000_120


def test_neither_compiling_nor_a_slow_start_takes_the_minutes(tmp_path, time, monkeypatch):
    monkeypatch.setattr(_clock, "compile_kernels", lambda: setattr(time, "now", time.now + 100))
    assert steps_taken(Clock(1, RunFolder(tmp_path), began=time.now), "one", 1, time) == 120
    assert steps_taken(Clock(1, RunFolder(tmp_path), began=time.now - 70, reserve=70), "one", 1, time) == 72


def test_more_minutes_go_to_the_last_stage_of_a_finished_run_once(tmp_path, time):
    done = [0, 0]
    for minutes, expected in ((1, [60, 60]), (2, [60, 181]), (2, [60, 181])):
        folder = open_run(PretrainConfig(out=tmp_path, minutes=minutes), resume=True)
        clock = Clock(minutes, folder)
        done = [steps_taken(clock, f"{n}", share, time, done[n], folder=folder) for n, share in enumerate((0.5, 1))]
        assert done == expected


def test_a_stage_that_begins_after_the_end_gets_half_of_its_time(tmp_path, time):
    clock = Clock(2, RunFolder(tmp_path))
    steps_taken(clock, "one", 0.25, time)
    time.now += 500  # a validation on a busy machine
    assert steps_taken(clock, "other", 1, time) == 90


def test_a_damaged_record_is_named(tmp_path):
    folder = RunFolder(tmp_path)
    (tmp_path / "checkpoints" / "clock.json").write_text("{")
    with pytest.raises(InputError, match=r"clock\.json' is damaged"):
        Clock(1, folder)
