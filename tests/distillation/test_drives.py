"""A run on the sample dashcam finds the travelling camera, and learns its road."""

import sys
from functools import partial
from pathlib import Path

import numpy as np
import pytest
import yaml
from planning import planned

import mdflow
from mdflow.commands import main
from mdflow.distillation.decide import decide
from mdflow.distillation.facts import Facts
from mdflow.inference.matching import behind_ladderflow
from mdflow.kernels.core_library import library
from mdflow.ops.arrays import length
from mdflow.training.request import Request
from teachers import load

DATA = Path(__file__).parents[2] / "data"
BRIEF = ["student_steps=0", "score_pairs=1", "teacher_turn.first_pairs=3", "data.workers=0"]


def distill(out, steps, *settings):
    mdflow.distill(DATA / "drive.mp4", out, steps=steps, student="ladderflow", settings=[*BRIEF, *settings])
    return yaml.safe_load(Path(out, "plan.yaml").read_text())


@pytest.mark.parametrize(
    ("frame", "binning", "shrink"), [((360, 640), 1, 1), ((375, 1242), 1, 1), ((720, 1280), 1, 2), ((1080, 1920), 2, 2)]
)
def test_a_drives_input_scale_follows_from_its_frames(frame, binning, shrink):
    sizes = [{"size": {"shrink": by}, "error": 1 / by, "work": 1 / by**2} for by in (4, 2, 1)]
    facts = Facts(frame=frame, binning=binning, camera="travels", sizes={"teacher": sizes})
    turn = decide(planned(Request({"device": "cpu"}))[1], facts)[1]
    assert turn.size.shrink == shrink and turn.values()["augment.flip_vertical"] == 0


@pytest.mark.slow
def test_training_mends_the_road_also_in_the_c_library(tmp_path, capsys, monkeypatch):
    plan = distill(run := tmp_path / "run", 80, "teacher.options.shrink=2")
    assert plan["facts"]["camera"] == "travels" and "The camera travels" in capsys.readouterr().out
    assert (run / "completed.png").exists() and "Completed pseudo-labels" in (run / "report.html").read_text()
    assert "The road was not learned" not in (run / "report.html").read_text()
    assert load("fastflownet", run / "teacher.safetensors").refinement.limits() is None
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
    distill(run := tmp_path / "run", 1, "augment.crop=64x64", "road_weights=false")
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
    facts = Facts(frame=frame, camera="travels", sizes={"teacher": [{"size": {"shrink": 2}}]})
    assert decide(planned(Request({"device": "cpu"}))[1], facts)[1].values()["augment.crop"] == crop


@pytest.mark.parametrize(("frame", "shrink"), [((360, 640), 2), ((375, 1242), 1), ((720, 1280), 2)])
def test_the_weights_for_roads_see_halved_frames_unless_those_are_low_and_wide(frame, shrink):
    sizes = [{"size": {"shrink": by}, "error": 1 / by, "work": 1 / by**2} for by in (4, 2, 1)]
    facts = Facts(frame=frame, camera="travels", sizes={"teacher": sizes})
    turns = planned(Request({"device": "cpu"}))[1]
    assert decide(turns, facts, on_roads=["teacher"])[1].size.shrink == shrink
