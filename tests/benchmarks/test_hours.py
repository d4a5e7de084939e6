"""The error over the hours of a run."""

import numpy as np
import pytest
from noisy import swirling, written

import mdflow
from benchmarks import hours
from benchmarks.three_scripts import errors
from mdflow.data.sample import Sample
from teachers import load


@pytest.mark.slow
def test_the_curve_leads_from_the_start_to_the_result(tmp_path):
    frames, truth = swirling(0, 3)
    settings = {"keep": 9, "checkpoint_every": 1, "student_steps": 0, "never_worse": False, "score_pairs": 1}
    given = {"teacher": "ladderflow", "student_init": "teacher", "size": (64, 64), "settings": settings}
    run = mdflow.distill(written(tmp_path / "clip", frames), tmp_path / "run", steps=4, **given)
    pairs = [Sample("", *frames[:2], truth.astype(np.float32))]
    found = hours.errors_along(run.out, 2, {"swirl": pairs})
    assert list(found) == [0, 2, 4] and found[0] != found[4]
    assert found[0] == pytest.approx(errors(load("ladderflow"), [pairs]), rel=1e-4)
    assert found[4] == pytest.approx(errors(run.network, [pairs]), rel=1e-4)


def test_a_folder_without_a_run_is_refused(tmp_path):
    with pytest.raises(SystemExit, match="no checkpoints"):
        hours.errors_along(tmp_path, 2, {})


def test_measured_runs_need_no_checkpoints_and_can_follow_each_other(tmp_path):
    (tmp_path / "hours.json").write_text('{"0": {"a": 4}, "10": {"a": 4}, "5": {"a": 3}}')
    curve = hours.curve_of(f"{tmp_path}=60,{tmp_path}=30", 2, {"a": []})
    assert curve == {0: (0, [4]), 0.5: (5, [3]), 1: (10, [4]), 1.25: (15, [3]), 1.5: (20, [4])}
    with pytest.raises(SystemExit, match="no checkpoints"):
        hours.curve_of(f"{tmp_path}=60", 2, {"b": []})
