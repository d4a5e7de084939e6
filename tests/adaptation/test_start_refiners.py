"""A run of `adapt` goes on with the plans that it began with."""

import pytest

from mdflow.adaptation._start_refiners import as_begun
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.refiner._stored import plan_in, released
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.inference.refiner.plans import COARSE, PLANS, Solve, _shared_steps, weights_of
from mdflow.training.runs.folder import RunFolder
from teachers import load


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "checkpoints").mkdir()
    with RunFolder(tmp_path) as opened:
        yield opened


def test_a_run_keeps_its_plan_when_another_is_shipped(folder, monkeypatch):
    start, plan = AtSpeed(load("ladderflow"), "fast"), PLANS["fast"]
    assert as_begun(start, folder) is start
    folder.save({}, "last_turn1_balanced")
    assert as_begun(start, folder) is start
    monkeypatch.setitem(PLANS, "fast", (*plan, Solve(1)))
    assert _plan_of("fast", as_begun(start, folder).network)[0] == plan


def test_a_run_that_recorded_no_plan_has_that_of_its_release(folder):
    folder.save({}, "last_turn1_balanced")
    begun = as_begun(AtSpeed(load("ladderflow"), "best"), folder)
    assert _plan_of("best", begun.network)[0] == plan_in(released("best"), "best") != PLANS["best"]


def test_best_takes_only_those_steps_of_balanced_that_it_has_too():
    assert _shared_steps(PLANS["best"], PLANS["balanced"], weights_of("balanced"))[0] == 1 + len(COARSE)
    old = released("balanced")
    end, shared = _shared_steps(PLANS["best"], plan_in(old, "balanced"), old)
    assert end == 5 and list(shared) == ["3", "4"] and shared["3"] is old["2"]
