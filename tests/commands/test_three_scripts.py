"""`pretrain` and `distill` with their own defaults, at a few pixels and steps."""

import hashlib

import numpy as np
import pytest
import torch
import yaml
from films import write_moving
from noisy import swirling, written
from safetensors.torch import load_file

from mdflow import Predictor
from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.system.settings import build
from mdflow.training.runs.history import read_metrics
from teachers import load

SMALL = ["--size", "64x64", "--set", "data.frame=64x64", "--set", "score_pairs=2", "--set", "data.workers=0"]
LADDER = ["--teacher", "ladderflow", "--student-init", "teacher"]


@pytest.fixture
def call(tmp_path):
    frames = write_moving(tmp_path / "frames", count=4, step=3)
    return lambda verb, *flags: main(
        [verb, "--data", str(frames), "-o", str(tmp_path / verb), *SMALL, *map(str, flags)]
    )


@pytest.fixture
def settings(call, tmp_path, monkeypatch):
    """The config that flags give a distillation."""
    monkeypatch.setattr("mdflow.distillation.method.take", lambda *_: False)
    monkeypatch.setattr("mdflow.distillation.session.conclude", lambda *_: None)

    def of(*flags):
        assert call("distill", *flags) == 0
        return build(DistillConfig, tmp_path / "distill" / "config.yaml")

    return of


def same(one, other):
    return all(torch.equal(value, other[name]) for name, value in one.items())


@pytest.mark.parametrize(("rate", "gains"), [(3e-3, True), (0.5, False)])
def test_beside_a_student_that_knows_nothing_a_gain_is_kept_and_harm_refused(tmp_path, capsys, rate, gains):
    clip, run = written(tmp_path / "clip", swirling(0, 12)[0]), tmp_path / "run"
    words = ["distill", "--teacher", "ladderflow", "--student", "ladderflow", "--student-init", "untrained", *SMALL]
    words += ["--steps", 40 if gains else 4, "--set", "student_steps=1", "--set", f"optimiser.learning_rate={rate}"]
    assert main(list(map(str, [*words, "--data", clip, "-o", run]))) == 0
    other, truth = swirling(99, 2)
    before, trained, after = (
        np.linalg.norm(Predictor(load("ladderflow", file))(*other) - truth, axis=2).mean()
        for file in (
            None,
            run / f"checkpoints/{'best' if gains else 'refused'}_round1_teacher.safetensors",
            run / "teacher.safetensors",
        )
    )
    assert after < 0.9 * before if gains else after == before < 0.9 * trained
    told = capsys.readouterr().out
    assert ("round1_teacher: rolled back" in told) != gains
    assert (
        f"{8 if gains else 4} of the 11 pairs, with pseudo-labels by the teacher, ladderflow, through the refiner"
        in told
    )


def test_in_the_papers_recipe_a_student_that_knows_nothing_leaves_the_teacher_as_it_is(call, tmp_path, capsys):
    flags = ["--student-init", "untrained", "--steps", 2, "--student", "ladderflow", "--recipe", "paper"]
    assert call("distill", *flags) == 0
    assert same(load_file(tmp_path / "distill" / "teacher.safetensors"), load("fastflownet", head=False).state_dict())
    told = capsys.readouterr()
    assert "the student did not get ahead of the teacher" in told.out
    assert told.err.index("--student torchvision:raft_large") < told.err.index("round1_student")


def test_from_nothing_by_the_clock_with_a_table_and_a_report(call, tmp_path, capsys, monkeypatch):
    judge = "synthetic?length=1&size=[64,64]&texture_count=2"
    assert call("pretrain", "--network", "ladderflow", "--minutes", 0.03, "--judge", judge) == 0
    told = capsys.readouterr().out
    assert told.startswith("Training ladderflow, from scratch, for 0.03 minutes, on ")
    assert all(words in told for words in ("OpenCV's DIS", "\nstart ", "\ntrained ", f"EPE, {judge}"))
    first = tmp_path / "pretrain" / "network.safetensors"
    command = [*LADDER, "--init", first, "--minutes", 0.03, "--set", "never_worse=false"]
    assert call("distill", *command) == 0
    run = tmp_path / "distill"
    assert {"round1_student", "round1_teacher"} <= set(read_metrics(run))
    teacher, student = (load("ladderflow", run / f"{name}.safetensors") for name in ("teacher", "student"))
    assert (teacher.coarse_steps, teacher.finest_steps, student.coarse_steps, student.finest_steps) == (2, 1, 3, 2)
    assert not same(teacher.state_dict(), load_file(first))
    page = (run / "report.html").read_text(encoding="utf-8")
    assert "report_pictures/01.jpg" in page and "teacher at the start" in page
    assert "the validation score" in page.partition("<img")[0]
    assert all(line.partition('points="')[2].partition('"')[0].count(",") > 2 for line in page.split("<polyline")[1:])
    monkeypatch.setattr("mdflow.labels.sources.RefinedFlow.of_all", None)  # finished turns need no labels
    assert call("distill", *command, "--resume") == 0
    assert same(teacher.state_dict(), load_file(run / "teacher.safetensors"))


def test_the_report_has_a_chart_of_the_score_and_one_of_the_loss(call, tmp_path, monkeypatch):
    monkeypatch.setattr("mdflow.training.loop.LOG_EVERY", 1)
    assert call("distill", *LADDER, "--steps", 4, "--set", "student_steps=0", "--set", "score_every=1") == 0
    page = (tmp_path / "distill" / "report.html").read_text(encoding="utf-8")
    assert page.count("<svg") == page.count("<polyline") == 2


@pytest.mark.slow
def test_by_the_clock_each_core_takes_a_pair_and_one_of_them_speaks(call, tmp_path, monkeypatch, capfd):
    monkeypatch.setattr("mdflow.system.local_ranks.usable", lambda: 2)
    assert call("distill", *LADDER, "--minutes", 0.01, "--set", "never_worse=false") == 0
    run = tmp_path / "distill"
    assert build(DistillConfig, run / "config.yaml").batch_size == 2
    assert {"round1_student", "round1_teacher"} <= set(read_metrics(run))
    assert capfd.readouterr().out.count("Training ladderflow") == 1


def test_a_pretraining_that_did_harm_says_so(call, capsys):
    harmful = ["--init", "shipped", "--steps", 2, "--set", "optimiser.learning_rate=0.5"]
    assert call("pretrain", "--network", "ladderflow", *harmful) == 0
    assert "The trained weights are not ahead of those that the run began with" in capsys.readouterr().out


def test_many_steps_say_their_time_first(settings, capsys):
    settings(*LADDER, "--steps", 10**6)
    assert " hours here; --minutes sets" in capsys.readouterr().out.splitlines()[1]


def test_a_long_run_is_one_round(settings):
    assert settings(*LADDER, "--minutes", 120).rounds == 1


def test_a_run_that_is_older_than_these_settings_goes_on_as_it_began(settings, tmp_path):
    settings(*LADDER, "--steps", 3, "--set", "offline=false")
    record = tmp_path / "distill" / "config.yaml"
    values = yaml.safe_load(record.read_text(encoding="utf-8"))
    old = {key: value for key, value in values.items() if key not in ("offline", "never_worse", "pairs", "minutes")}
    record.write_text(yaml.safe_dump(old), encoding="utf-8")
    (tmp_path / "distill/checkpoints/last_round1_student").write_bytes(hashlib.sha256().digest())  # empty, and whole
    for role in ("teacher", "student"):  # a stopped run has no results
        (tmp_path / "distill" / f"{role}.safetensors").unlink()
    (owned,) = (tmp_path / "distill").glob(".mdflow*")
    owned.unlink()  # earlier releases kept no record of their files
    config = settings("--resume")
    assert (config.offline, config.never_worse, config.steps) == (False, False, 3)


@pytest.mark.parametrize(
    ("flags", "words"),
    [
        (["--minutes", 1, "--steps", 5], "leave out one of them"),
        (["--minutes", 1, "--set", "steps=5"], "leave out one of them"),
        (["--labels", "nowhere"], "No flow files were found in 'nowhere'"),
        (["--labels", ".", "--recipe", "paper"], "leave out --labels"),
        (["--labels", ".", *LADDER], "With --labels one network learns"),
        (["--minutes", 0], "'minutes' is 0"),
        (["--student", "raft", "--student-init", "teacher"], "give --student fastflownet"),
        ([*LADDER, "--set", "student.options.hidden=16"], "the teacher's weights do not fit the student"),
        (["--set", "offline=true", "--set", "multi_frame=1"], "multi_frame would have no effect"),
    ],
)
def test_what_does_not_go_together_is_refused_before_anything_is_written(call, tmp_path, capsys, flags, words):
    assert call("distill", *flags) == 2
    assert words in capsys.readouterr().err
    assert not (tmp_path / "distill").exists()
