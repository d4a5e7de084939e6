"""What the report of a training shows at once, and what it folds away."""

import copy
import re
from types import SimpleNamespace

import numpy as np
import pytest

from mdflow.data.io import write_image
from mdflow.data.sample import PairList, Sample
from mdflow.distillation.session import NO_MOTION
from mdflow.inference.presets import PRESETS
from mdflow.networks import create
from mdflow.reports import sections, training
from mdflow.reports.conclusion import Ending, conclusion
from mdflow.reports.gains import Supervision, gain_rows, preset_table
from mdflow.reports.last_table import DIS, Learned

SHIPPED = Supervision({"teacher": True})
FIGURES = {
    DIS: {"reference": 7.0},
    "--speed balanced": {"reference": 6.0},
    "teacher at the start": {"reference": 5.0},
    "teacher at the start, with the shipped head": {"reference": 4.0, "deciding": 4.5},
    "teacher": {"reference": 2.0, "deciding": 2.5},
    "teacher, --option shrink=2": {"reference": 3.0},
}


@pytest.fixture(scope="module")
def start():
    return create("ladderflow").eval()


@pytest.fixture
def report(tmp_path, start):
    def written(remarks=(), trained=True):
        frame = np.random.default_rng(0).integers(0, 256, (64, 64, 3), np.uint8)
        result, video = copy.deepcopy(start), PairList([Sample("<pair>", frame, frame)])
        next(result.parameters()).data += 0.01 * trained
        networks, examiner = {"teacher": Learned(start, result)}, lambda _: SimpleNamespace(score=9)
        training.Report(tmp_path, "Training <it>.", remarks, networks, FIGURES, examiner, video, SHIPPED).write()
        return (tmp_path / "report.html").read_text(encoding="utf-8").partition("<body>")[2]

    return written


def test_a_sentence_a_picture_and_a_small_table_come_before_all_that_is_folded(report):
    shown, _, folded = report(["a <remark>"]).partition("<details>")
    assert shown.index("Training gained:") < shown.index("<img") < shown.index("<table") and shown.count("<img") == 1
    rows = re.findall(r"<td>([^<]*)</td><td>[^<]*</td><td>([^<]*)</td>", shown)
    assert rows == [
        ("OpenCV&#x27;s DIS", "7.000"),
        ("the start", "5.000"),
        ("the start at the chosen input scale, with the shipped head", "4.000"),
        ("the result", "2.000"),
    ]
    assert "<td>the starting weights, the head</td>" in shown
    assert all(words in folded for words in ("Training &lt;it&gt;.", "a &lt;remark&gt;", "--option shrink=2"))
    assert "<pair>" not in shown + folded and "Completed" not in shown + folded


def test_a_road_behind_a_reflection_is_shown_as_right_by_the_reference_flow():
    frame = np.random.default_rng(0).integers(0, 256, (64, 64, 3), np.uint8)  # the reflection, which stands still
    road = np.full((64, 64, 2), 6, np.float32)
    picture, caption = sections.comparison(Sample("pair", frame, frame, road), [0 * road, road], estimated=True)
    before, after = picture[-16:, 80:112], picture[-16:, -48:-16]
    assert before.min() > 200 and after.max() < 20
    assert "Distance from the reference flow" in caption and "truth" not in caption


def test_the_table_has_each_turn_and_names_what_was_supervised():
    figures = {"student at the start, --fit half": {}, "student, --fit half": {}} | FIGURES
    rows = gain_rows(figures, Supervision({"student": True, "teacher": False}, refiner=True))
    assert list(rows.items())[1:] == [
        ("the start", ("teacher at the start", "none")),
        (
            "the start at the chosen input scale, with the shipped head",
            ("teacher at the start, with the shipped head", "the head"),
        ),
        ("the student before its turn", ("student at the start, --fit half", "the starting weights")),
        (
            "the student after its turn",
            ("student, --fit half", "the starting weights, the refiner of the pseudo-labels"),
        ),
        (
            "the result, after the teacher's turn",
            ("teacher", "the head, the other network's start, the refiner of the pseudo-labels"),
        ),
    ]


@pytest.mark.parametrize(("start", "said"), [(False, "none"), (None, "perhaps the starting weights")])
def test_a_run_without_shipped_parts_claims_none_unless_it_began_with_an_unknown_file(start, said):
    figures = {"start": {}, "start, with the untrained head": {}, "trained": {}}
    assert {parts for _, parts in gain_rows(figures, Supervision({"network": start})).values()} == {said}


def test_the_sentence_knows_how_the_run_has_ended(report, tmp_path):
    assert "Nothing was gained" in report(trained=False)
    (tmp_path / "checkpoints").mkdir()
    (tmp_path / "checkpoints/refused_round1_student.safetensors").touch()
    assert "Nothing was gained" in report(trained=False)
    (tmp_path / "checkpoints/refused_round1_teacher.safetensors").touch()
    assert "Training was rolled back" in report(trained=False)
    assert "Training gained nothing of use" in report([NO_MOTION])


def test_a_network_that_has_its_starting_weights_is_not_shown_as_trained(report):
    page = report(trained=False)
    assert "the result, with the starting weights" in page and "Before and after" not in page
    assert "Before and after" in report()


@pytest.mark.parametrize("start", [0.095, 0.2])
@pytest.mark.parametrize("truth", [False, True])
def test_the_sentence_has_only_figures_of_the_presets_table(start, truth):
    def row(error, **more):
        return {"reference": error, **more} | ({"EPE, test": 3 * error} if truth else {})

    figures = {f"--speed {one}": row(0.095) for one in PRESETS}
    figures |= {"teacher at the start": row(start, deciding=0.16), "teacher": row(0.092, deciding=0.14)}
    figures |= {f"teacher, --speed {one}": row(0.5) for one in PRESETS if one != "balanced"}
    quoted = re.findall(r"\d\.\d+", conclusion(figures, Ending("teacher.safetensors")))
    table = preset_table(figures, "balanced")[0]
    assert len(quoted) >= 2 and all(f"<td>{figure}</td>" in table for figure in quoted)
    assert ("with the starting weights" in table) == (start != 0.095)


def test_completed_labels_stand_unfolded_below_the_rows(report, tmp_path):
    write_image(tmp_path / "completed.png", np.zeros((20, 80, 3), np.uint8))
    below = report().partition("<details>")[0].partition("</table>")[2]
    assert "<h2>Completed pseudo-labels</h2>" in below and "<img" in below and "Orange comes from the ground" in below
    (tmp_path / "completed.png").write_bytes(b"cut off")
    assert "Completed" not in report()


@pytest.mark.parametrize(("steps", "curves"), [(2, 0), (3, 1)])
def test_no_curve_has_only_two_points(report, tmp_path, monkeypatch, steps, curves):
    stages = {"round1_teacher": {step: {"labels": 1.0} for step in range(steps)}}
    stages["round1_teacher/held-out"] = {steps: {"score": 8}}
    (tmp_path / "metrics.jsonl").touch()
    monkeypatch.setattr(training, "read_metrics", lambda _: stages)
    page = report()
    assert page.count("<polyline") == page.count("Training curves") == curves
