"""Video of 720p and more: the binning, what a run stores of it, and the windows of whole frames."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import yaml
from noisy import panning, written

import mdflow
from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.data.frame_sizes import FrameSizes
from mdflow.data.large_frames import windowed
from mdflow.data.sample import PairList, Sample
from mdflow.distillation.binning import Chooser
from mdflow.distillation.training_data import set_up
from mdflow.system.settings import warn_once
from teachers import load

pytestmark = pytest.mark.slow
SMALL = "--data clip --size 64x64 --batch-size 1 --set score_pairs=1 --set data.workers=0"


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def soft(count):
    """A pan by 12 px at 1080p, with the detail of a much smaller video under its noise."""
    frames = np.stack([cv2.resize(one, (1920, 1080)) for one in panning(count, step=1, size=(90, 160))])
    return np.random.default_rng(0).normal(frames / 4 + 90, 4).astype(np.uint8)


def small_things(size):
    """A fixed camera, before which things of 10 px move by 3 px in the lower right corner."""
    frames = panning(1, size=size).repeat(2, 0)
    for number, thing in enumerate(np.random.default_rng(0).integers(0, 256, (5, 10, 10, 3))):
        for time, frame in enumerate(frames):
            frame[-30 * number - 40 :, 3 * time - 80 :][:10, :10] = thing
    return Sample("", *frames)


def binning_in(file):
    return load("fastflownet", file).binning


@pytest.mark.parametrize(
    ("size", "whole", "binning"),
    [
        ((720, 1280), True, 1),
        ((900, 1600), False, 1),
        ((900, 1600), True, 2),
        ((1080, 1920), False, 2),
        ((2160, 3840), False, 4),
    ],
)
def test_the_size_of_the_frames_decides_the_binning(size, whole, binning):
    pair = Sample("", *np.zeros((2, *size, 3), np.uint8))
    assert Chooser(FrameSizes(PairList([pair])), whole)([pair]) == binning


@pytest.mark.parametrize(("large", "small", "binning"), [(3, 4, 2), (1, 9, 1)])
def test_most_of_the_video_decides_the_binning_and_validates(large, small, binning, capsys):
    for name in "ac":
        written(Path("clips", name), soft(large + 1))
    written(Path("clips", "b"), panning(small + 1, size=(96, 128)))
    warn_once.cache_clear()
    material = set_up(
        DistillConfig(score_pairs=3, reference_flow="classical"),
        mdflow.open_dataset("clips"),
        None,
        None,
        None,
    )
    assert material.division.binning == binning
    assert {pair.image1.shape[:2] for pair in material.division.pairs} == {(540, 960) if binning > 1 else (96, 128)}
    held_out = {pair.name for pair in material.division.pairs}
    assert held_out.isdisjoint(material.video[place].name for place in range(len(material.video)))
    said = capsys.readouterr().err
    assert "sizes differ" in said and "1920x1080" in said and "128x96" in said


@pytest.mark.parametrize("size", [(1080, 1920), (1920, 1080), (300, 4000)])
def test_a_window_has_as_many_pixels_in_any_frame_and_shows_what_moves(size):
    window = windowed(small_things(size), (480, 640))
    assert window.image1[..., 0].size == 480 * 640 and (window.image1 != window.image2).any()


def test_distill_stores_its_binning_and_an_older_plan_keeps_whole_frames(monkeypatch, capsys):
    written(Path("clip"), frames := soft(3))
    assert main(f"distill {SMALL} --set student_steps=0 -o run --steps 1".split()) == 0
    assert "2x2 pixels become one" in capsys.readouterr().out
    flow = mdflow.Predictor(checkpoint="run/teacher.safetensors")(*frames[:2])
    assert flow.shape == (1080, 1920, 2) and np.abs(flow - (-12, 0)).mean() < 0.75
    assert np.load("run/checkpoints/start_held_out.npz")["0_image1"].shape == (540, 960, 3)

    monkeypatch.setattr("mdflow.distillation.session.conclude", lambda *_: None)
    assert main(["distill", "-o", "run", "--resume", "--steps", "2"]) == 0
    assert [binning_in(f"run/{name}.safetensors") for name in ("teacher", "checkpoints/best_round1_teacher")] == [2, 2]
    plan = yaml.safe_load(Path("run/plan.yaml").read_text())
    assert (plan["turns"][0]["size"].pop("binning"), plan["turns"][0].pop("speed")) == (2, "balanced")
    Path("older.yaml").write_text(yaml.safe_dump(plan))
    for flags, binning in ("run/plan.yaml", 2), ("older.yaml", 1), ("run/plan.yaml --set teacher.options.binning=4", 4):
        assert main(f"distill --config {flags} -o again --overwrite --steps 1 --set reference_flow=false".split()) == 0
        assert binning_in("again/teacher.safetensors") == binning


def test_pretrain_bins_too_and_drops_an_inherited_binning_on_small_video(monkeypatch):
    monkeypatch.setattr("mdflow.distillation.session.conclude", lambda *_: None)
    written(Path("clip"), soft(2))
    written(Path("small"), panning(2, size=(64, 64)))
    flags = f"{SMALL} --steps 1 --set reference_flow=classical"
    assert main(f"pretrain {flags} -o first".split()) == 0
    assert main(f"pretrain {flags.replace('clip', 'small')} --init first/network.safetensors -o second".split()) == 0
    assert [binning_in(f"{run}/network.safetensors") for run in ("first", "second")] == [2, 1]
