"""Runs of a step or two on the sample dashcam: what a drive changes before and after its training."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import yaml
from noisy import written

from mdflow._labels import stages
from mdflow._labels.labels import FORWARD, Origin
from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.training import distill

DRIVE = Path(__file__).parents[2] / "data" / "drive.mp4"
BRIEF = "--set student_steps=0 --set score_pairs=1 --set data.workers=0 --size 64x64 -o run"


@pytest.fixture(autouse=True)
def without_a_report(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("mdflow.workflows._run.conclude", lambda *_: None)


def clip(size=(640, 360), count=9):
    video = Video(DRIVE)
    return written(Path("clip"), np.array([cv2.resize(video[number], size) for number in range(count)]))


def run(flags):
    assert main(f"distill --data clip --student ladderflow {BRIEF} {flags}".split()) == 0
    return yaml.safe_load(Path("run/plan.yaml").read_text())


def test_a_drive_is_completed_from_the_frame_before_and_the_ground_also_when_resumed(monkeypatch):
    clip()
    mask, learned, validated = stages.masked, set(), set()

    def masked(confidence, device, pair):
        learned.update(np.unique(pair.labels[FORWARD].origin).tolist())
        return mask(confidence, device, pair)

    def validate(run, *_):
        validated.update(np.unique([labels.origin for labels in run.validation.completed]).tolist())

    monkeypatch.setattr(stages, "masked", masked)
    monkeypatch.setattr(distill, "_validate", validate)
    travel, added = run("--teacher ladderflow --steps 2")["facts"]["travel"], {Origin.FRAME_BEFORE, Origin.GROUND}
    assert learned >= added and Origin.GROUND in validated
    learned, validated = set(), set()
    monkeypatch.setattr("mdflow.training._travel.travel_of", lambda _: None)
    assert run("--teacher ladderflow --steps 4 --resume")["facts"]["travel"] == travel
    assert learned >= added and Origin.GROUND in validated


def test_a_large_drive_is_binned_until_its_frames_are_labelled_whole(monkeypatch):
    clip((1920, 1080), 5)
    monkeypatch.setattr("mdflow.training._binning.try_scales", lambda *_: pytest.fail("errors chose the binning"))
    monkeypatch.setattr(distill, "_take", lambda *_: False)
    monkeypatch.setattr("mdflow.training._material.Material.validation", lambda *_: None)
    facts = run("--steps 1")["facts"]
    assert (facts["camera"], facts["binning"]) == ("travels", 2)
