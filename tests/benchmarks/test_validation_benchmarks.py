"""The benchmarks of validation measure the rules that `distill` applies."""

from pathlib import Path

import numpy as np
import pytest
from noisy import panning, written

import mdflow
from benchmarks import validation
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.networks.checkpoint import save_network
from teachers import load


@pytest.fixture
def camera(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(Path("test"), panning(2, noise=3, seed=1))
    mdflow.write_flow("test/0000.flo", np.full((64, 128, 2), (-2, 0), np.float32))
    return tmp_path


def test_the_rollback_benchmark_follows_the_thresholds_of_distill(camera, monkeypatch, capsys):
    written(Path("clip"), panning(3, noise=3))
    settings = ["augment.crop=64x64", "batch_size=1", "score_pairs=1", "data.workers=0", "student_steps=0"]
    settings += ["teacher_turn.least_gain=0"]  # the third threshold, which is the plan's
    settings += ["from_default=false", "teacher_turn.speed=null"]  # a preset's fusion would mend the spoilt flow
    mdflow.distill("clip", "run", steps=1, student="ladderflow", settings=settings)
    spoilt = load("fastflownet")
    spoilt.decoder2.conv7.bias.data += 0.1
    save_network(Path("run/checkpoints/refused_round1_teacher.safetensors"), spoilt)
    validation.main(["rollback", "run=test", "--distances", "1"])
    assert "rolled back: +0.0%\nIt sides with the truth in 1 of the 1 cases" in capsys.readouterr().out
    for threshold, verdict in (("LOSS", validation.AVERAGED), ("GAIN", validation.KEPT)):
        monkeypatch.setattr(f"mdflow.distillation.rollback.{threshold}", np.inf)
        (case,) = validation.cases(Path("run"), "test", [1])
        assert case.verdict == verdict and case.tried >= case.result > 0 and not case.is_right


def test_the_score_ranks_spoilt_weights_as_their_error_does(camera, capsys):
    network = load("fastflownet", fine_iterations=0)
    for name in "bca":
        save_network(camera / f"{name}.safetensors", network)
        network.decoder2.conv7.bias.data += 0.003
    validation.main(["score", ".=test"])
    assert "a rank correlation of 1.00 over 3 sets" in capsys.readouterr().out


def test_the_label_benchmark_shows_the_errors_by_which_distill_chooses(camera, monkeypatch):
    monkeypatch.setattr(
        ByReference, "label_error", lambda _, network: {"fastflownet": 1, "ladderflow": 2}[network.name]
    )
    own, other = validation.rows(camera, ["ladderflow"])
    assert (own[1:4], other[1:4]) == (["fastflownet", "alike", "1.00"], ["ladderflow", "worse", "2.00"])
    assert float(own[4]) < 0.2
