"""A run on the sample dashcam finds the travelling camera, and learns its road."""

import sys
from functools import partial
from pathlib import Path

import numpy as np
import pytest
import yaml
from planning import decide, planned

import mdflow
from mdflow.commands import main
from mdflow.distillation.facts import Facts
from mdflow.inference.matching import behind_ladderflow
from mdflow.kernels.core_library import library
from mdflow.ops.arrays import length
from mdflow.training.request import Request

DATA = Path(__file__).parents[2] / "data"
BRIEF = ["student_steps=0", "score_pairs=1", "teacher_turn.first_pairs=3", "data.workers=0"]


def distill(out, steps, *settings):
    mdflow.distill(DATA / "drive.mp4", out, steps=steps, student="ladderflow", settings=[*BRIEF, *settings])
    return yaml.safe_load(Path(out, "plan.yaml").read_text())


def test_a_drive_is_never_learned_upside_down():
    turn = decide(planned(Request({"device": "cpu"}))[1], Facts(frame=(360, 640), camera="travels"))[1]
    assert turn.values()["augment.flip_vertical"] == 0


@pytest.mark.slow
def test_training_mends_the_road_also_in_the_c_library(tmp_path, capsys, monkeypatch):
    plan = distill(run := tmp_path / "run", 80)
    assert plan["facts"]["camera"] == "travels" and "The camera travels" in capsys.readouterr().out
    assert (run / "completed.png").exists() and "Completed pseudo-labels" in (run / "report.html").read_text()
    assert "The road was not learned" not in (run / "report.html").read_text()
    assert main(["export", "--network", f"fastflownet={run}/teacher.safetensors", "-o", f"{run}/mine.mdflow"]) == 0
    monkeypatch.syspath_prepend(DATA.parent / "core" / "python")
    monkeypatch.setattr("mdflow_core._library", library)
    core = partial(sys.modules["mdflow_core"].DenseFlow(weights=run / "mine.mdflow", rgb=True).calc, flow=None)
    preset = behind_ladderflow("balanced")  # whose road stands
    pairs = list(mdflow.open_dataset(DATA / "drive_test"))
    before, after = (
        np.mean([length(way(one.image1, one.image2) - one.flow12) for one in pairs]) for way in (preset, core)
    )
    assert after < 0.5 * before


@pytest.mark.slow
def test_the_report_tells_of_a_hole_and_one_setting_turns_it_off_and_no_earlier_picture_stays(tmp_path, capsys):
    distill(run := tmp_path / "run", 1, "augment.crop=64x64", "teacher.init=older")
    assert (run / "completed.png").exists()
    assert "The road was not learned, so do not trust teacher.safetensors" in (run / "report.html").read_text()
    capsys.readouterr()
    settings = [*BRIEF, "augment.crop=64x64", "complete_labels=false"]
    mdflow.distill(DATA / "drive.mp4", run, steps=1, student="ladderflow", settings=settings, overwrite=True)
    plan = yaml.safe_load((run / "plan.yaml").read_text())
    assert plan["facts"]["camera"] != "travels" and plan["turns"][0]["faster"] == 0
    assert "The camera travels" not in capsys.readouterr().out and not (run / "completed.png").exists()


@pytest.mark.parametrize(
    ("frame", "crop"), [((540, 960), [270, 480]), ((720, 1280), [320, 576]), ((480, 854), [240, 384])]
)
def test_a_crops_coarse_levels_are_odd_in_width_where_the_frames_are(frame, crop):
    facts = Facts(frame=frame, camera="travels")
    assert decide(planned(Request({"device": "cpu"}))[1], facts)[1].values()["augment.crop"] == crop
