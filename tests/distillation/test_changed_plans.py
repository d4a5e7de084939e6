"""Runs whose plan.yaml was damaged or edited."""

from pathlib import Path

import pytest
import yaml
from noisy import panning, written

from mdflow.commands import main
from mdflow.training.runs.resuming import PLAN_COPY

PLAN = Path("run/plan.yaml")
BRIEF = "--size 64x64 --set score_pairs=1 --set student_steps=0 --set data.workers=0 --set never_worse=false"


@pytest.fixture(autouse=True)
def run_of_one_step(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("mdflow.distillation.session.conclude", lambda *_: None)
    written(Path("clip"), panning(4, step=3, noise=1, size=(96, 128)))
    assert distill(f"--data clip --student ladderflow --steps 1 {BRIEF}") == 0


def distill(flags, out="run"):
    return main(f"distill -o {out} {flags}".split())


def last_turn(run="run"):
    return yaml.safe_load(Path(run, "plan.yaml").read_text())["turns"][-1]


def test_a_run_goes_on_as_planned_once_its_damaged_plan_is_removed(capsys):
    turn = last_turn()
    PLAN.write_text("turns: [{stage: round1")
    assert distill("--resume --steps 2") == 2 and "is damaged; remove it, and resume" in capsys.readouterr().err
    PLAN.unlink()
    assert distill("--resume --steps 2") == 0 and last_turn() == turn | {"steps": 2}


def test_without_a_copy_nobody_is_told_to_remove_the_plan(capsys):
    PLAN.write_text("turns: 3")
    Path("run", PLAN_COPY).unlink()
    assert distill("--resume --steps 2") == 2 and "is damaged; mend it, or start over" in capsys.readouterr().err


@pytest.mark.parametrize(("flags", "out"), [(f"--config {PLAN}", "again"), ("--resume", "run")])
def test_an_edited_kind_of_video_brings_its_values_but_for_those_that_were_edited_too(flags, out):
    plan = yaml.safe_load(PLAN.read_text())
    plan["turns"][-1] |= {"noisy": True, "noise_factor": 2, "camera": "travels", "plain": 0.1}
    plan["turns"][-1]["settings"]["optimiser"]["learning_rate"] = 1e-5
    PLAN.write_text(yaml.safe_dump(plan))
    assert distill(flags, out) == 0
    turn = last_turn(out)
    assert (turn["noise_factor"], turn["plain"], turn["settings"]["optimiser"]["learning_rate"]) == (2, 0.1, 1e-5)
    assert (turn["lower_edge"], turn["head_rate"]) == (0.5, 1e-3)
