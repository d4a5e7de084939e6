"""A training can be looked at before it starts, watched by its true error, and repeated."""

from pathlib import Path

import pytest
import torch
import yaml
from films import write_moving
from safetensors.torch import load_file
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator

from mdflow import Predictor, __version__, open_dataset
from mdflow.commands import main
from mdflow.evaluation.evaluate import evaluate
from mdflow.training.runs.history import read_metrics

SMALL = "--data frames --size 64x64 --batch-size 1 --set data.frame=64x64 --set score_pairs=1 --set data.workers=0"
PRETRAIN = f"pretrain --network ladderflow --set score_every=1 --set reference_flow=false {SMALL}"
JUDGE = "synthetic?length=1&size=[64,64]&texture_count=2"
ERROR = f"EPE, {JUDGE}"


@pytest.fixture(autouse=True)
def frames(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_moving(tmp_path / "frames", count=4, step=3)


def call(line):
    assert main(line.split()) == 0


def curve(run, stage="pretrain"):
    return {step: row[ERROR] for step, row in read_metrics(Path(run))[f"{stage}/held-out"].items()}


def in_tensorboard(run, tag):
    return {one.step: one.value for one in EventAccumulator(run).Reload().Scalars(tag)}


def test_the_true_error_is_a_curve_and_changes_no_weight():
    call(f"{PRETRAIN} --steps 3 --judge {JUDGE} -o judged")
    call(f"{PRETRAIN} --steps 3 -o plain")
    errors = curve("judged")
    assert list(errors) == [1, 2, 3] and in_tensorboard("judged", f"pretrain/held-out/{ERROR}") == pytest.approx(errors)
    result = Predictor(checkpoint="judged/network.safetensors")
    assert errors[3] == pytest.approx(evaluate(result, open_dataset(JUDGE))["epe"])
    assert ["True error on" in Path(run, "report.html").read_text() for run in ("judged", "plain")] == [True, False]
    judged, plain = (load_file(f"{run}/network.safetensors") for run in ("judged", "plain"))
    assert all(torch.equal(judged[key], plain[key]) for key in plain)


def test_a_resumed_and_a_repeated_run_keep_the_judge_and_name_their_versions(capsys, monkeypatch):
    call(f"{PRETRAIN} --steps 1 --judge {JUDGE} -o run")
    monkeypatch.setattr("mdflow.training.runs.folder.__version__", "99.0")
    for line in "--resume --steps 2 -o run", "--config run/config.yaml -o again":
        capsys.readouterr()
        call(f"pretrain {line}")
        assert list(curve(line.split()[-1])) == [1, 2] and ERROR in capsys.readouterr().out
    assert Path("run/config.yaml").read_text().startswith(f"# Run by mdflow {__version__}\n# Run by mdflow 99.0\n")
    assert Path("again/config.yaml").read_text().count("# Run by") == 1


def test_a_distillation_has_a_curve_for_each_role_and_its_plan_keeps_the_judge(capsys):
    call(f"distill --teacher ladderflow --student-init teacher {SMALL} --steps 2 --judge {JUDGE} -o run")
    for role in "student", "teacher":
        assert in_tensorboard("run", f"{role}/validation/{ERROR}") == pytest.approx(curve("run", f"round1_{role}"))
    capsys.readouterr()
    call("distill --config run/plan.yaml -o again")
    assert curve("again", "round1_student") and ERROR in capsys.readouterr().out


@pytest.mark.parametrize("verb", ["pretrain", "supervise"])
def test_a_dry_run_prints_the_settings_and_writes_nothing(verb, capsys):
    call(f"{verb} --dry-run --data {JUDGE} --steps 7 -o run")
    said, settings = capsys.readouterr().out.split("will have them:")
    assert "for 7 steps" in said and yaml.safe_load(settings)["steps"] == 7 and not Path("run").exists()
    call(f"{verb} --dry-run --data missing --init published -o run")
    warned = capsys.readouterr().err
    assert "downloads no weights" in warned and "The run would stop here" in warned
    assert main([verb, "--dry-run", "--data", JUDGE, "--init", "missing.safetensors"]) == 2


@pytest.mark.parametrize("verb", ["pretrain", "supervise", "distill"])
@pytest.mark.parametrize("out", ["frames/0.png", "frames/0.png/run"])
def test_a_dry_run_refuses_a_file_as_its_folder(verb, out, capsys):
    assert main(f"{verb} --dry-run --data {JUDGE} -o {out}".split()) == 2
    assert "0.png' is a file; give a folder" in capsys.readouterr().err
