"""The rows of benchmarks.method differ in what they name, and its intervals hold what they say."""

import numpy as np
import pytest
from noisy import panning, written
from planning import planned

from benchmarks import method, snapshots
from mdflow.commands import main
from mdflow.data.sample import Sample
from mdflow.training.request import Request

CHANGED = {
    "no_mask": {"confidence.occlusion": False, "confidence.quantile": None},
    "no_augmentation": {"plain": 1, "unsupervised": 0.25, "augment.flip_horizontal": 0, "augment.flip_vertical": 0},
    "no_unsupervised": {"unsupervised": 0},
    "raft_labels": {"labels": "student"},
    "student_labels": {"labels": "student"},
    "full_student_labels": {"labels": "student"},
}


def turn_of(row):
    starts = {"teacher__init": "untrained"} | ({"student__init": "shipped"} if row in method.STUDENTS else {})
    _, (turn,) = planned(Request(starts, file=method.PLANS / f"{row}.yaml"))
    return turn


@pytest.mark.parametrize("row", CHANGED)
def test_a_row_changes_only_what_it_names(row):
    assert (turn := turn_of(row)).steps == 1800 and turn.differences(turn_of(method.BASE), ()) == CHANGED[row]


def test_the_rival_of_equal_minutes_only_has_more_steps():
    assert turn_of(method.RIVAL) == turn_of(method.BASE).model_copy(update={"steps": 8500})


def test_each_seed_has_a_student_of_its_own(monkeypatch):
    monkeypatch.setattr(method, "trained", lambda *given: given)
    assert len({method.student_of("student_labels", seed, None, None) for seed in (1, 2, 3)}) == 3


def test_the_full_student_has_half_the_steps_of_the_small_one_and_its_other_values():
    small, full = (turn_of(plan) for plan in method.STUDENTS.values())
    assert (
        full.network == "raft" and full.model_copy(update={"network": "raft_small", "steps": 2 * full.steps}) == small
    )


@pytest.mark.parametrize(("of_seeds", "of_pairs"), [(0.1, 0.001), (0.001, 0.3)])
def test_nineteen_of_twenty_intervals_hold_the_true_ratio(of_seeds, of_pairs):
    rng, held = np.random.default_rng(0), []
    for _ in range(300):
        base = rng.lognormal(0, 2, (3, 30))
        own = 1.2 * base * rng.lognormal(0, of_seeds, (3, 1)) * rng.lognormal(0, of_pairs, 30)
        _, low, high = method.ratio_of(own, base)
        held.append(low < 1.2 < high)
    assert 0.91 < np.mean(held) < 0.99


def test_the_tables_show_the_seeds_and_sets_that_a_mean_hides():
    base = np.array([[1.0, 4, 2], [4, 16, 8]])
    errors = {method.BASE: base, "no_mask": base * [2, 2, 0.25], "DIS": base[:1]}
    text = method.table_of(errors) + "\n" + method._by_set(errors, ["road", "road", "room"])
    rows = {name: cells for name, *cells in map(str.split, text.splitlines())}
    assert rows["no_mask"][:4] == ["4.000", "2.000,", "8.000", "1.000"]
    assert rows["road"] == ["2", "4.000", "2.00", "0.50"] and rows["room"] == ["1", "4.000", "0.25", "0.50"]


@pytest.mark.slow
def test_a_repeated_command_trains_only_what_is_missing(tmp_path, monkeypatch, capsys):
    frames, verbs = panning(4), []

    def run(words, check):
        verbs.append(words[3])
        assert main([*words[3:], "--size", "64x64", "--set", "data.frame=64x64", "--set", "score_pairs=1"]) == 0

    truth = np.full((64, 128, 2), (-2, 0), np.float32)
    monkeypatch.setattr(method, "pairs_at", lambda _: [Sample("", *frames[one : one + 2], truth) for one in (0, 2)])
    monkeypatch.setattr("benchmarks.cameras.subprocess", type("InProcess", (), {"run": run}))
    words = [str(written(tmp_path / "clip", frames)), "-o", str(tmp_path / "out"), "--on", "set", "--seeds", "1"]
    for row in ("distillation", "pretraining"):
        method.main([*words, "--steps", "1", "--rows", row])
    assert verbs == ["pretrain", "distill", "pretrain"] and "2 pairs, one seed" in capsys.readouterr().out
    monkeypatch.setattr(snapshots, "EVERY", 1)
    method.main([*words, "--steps", "1", "--rows", "student_labels", "--over-time"])
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    result, snapshot = (row for row in rows if row[:1] in (["student_labels"], ["student_labels_seed1"]))
    assert verbs[3:] == ["distill", "distill"] and snapshot[1:] == ["1", result[1]]
    assert "student_seed0" in (tmp_path / "out" / "student_labels_seed1" / "config.yaml").read_text()
    with pytest.raises(SystemExit):
        method.main([*words, "--steps", "2"])
