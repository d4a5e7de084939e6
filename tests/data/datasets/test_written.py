"""What a command wrote into a folder of data does not become data."""

from pathlib import Path

import cv2
import numpy as np
import pytest

from mdflow.adaptation._curated import write_sample
from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.data._division import Division, ForTraining
from mdflow.data.io import write_image
from mdflow.training.runs.folder import RunFolder

SCENE = cv2.resize(np.random.default_rng(0).integers(0, 256, (12, 20, 3), np.uint8), (160, 96))
FRAMES = Path("project/frames/day1")


def names():
    return [pair.name for pair in open_dataset("project")]


@pytest.fixture
def before(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    FRAMES.mkdir(parents=True)
    for number in range(6):
        write_image(FRAMES / f"{number}.png", SCENE[:, 3 * number :][:, :128])
    return names()


@pytest.mark.parametrize("out", ["project", "project/run", "project/runs/first", "project/frames"])
def test_the_pictures_of_a_run_are_no_video(before, out):
    with RunFolder(Path(out)) as run:
        for step in range(3):
            run.picture("pretrain", step, SCENE)
    write_image(run.path / "before_after.png", SCENE)
    (run.path / "report.html").touch()
    write_sample(ForTraining(open_dataset(FRAMES), Division([], frozenset(), range(5), 5)), run.path / "curated")
    assert names() == before


@pytest.mark.parametrize("out", ["project/out", "project/results/first"])
@pytest.mark.parametrize(
    "command",
    [
        "predict --network zero",
        "predict --network zero --pictures mp4",
        "predict --network zero --format jpg",
        "curate",
        "track",
    ],
)
def test_the_results_of_other_commands_are_none(before, command, out):
    assert main(f"{command} {FRAMES} -o {out}".split()) == 0
    assert names() == before


@pytest.mark.parametrize("name", ["panels", "colour", "curated", "eval-data"])
def test_frames_may_have_such_a_name(before, name):
    FRAMES.rename(FRAMES.with_name(name))
    assert len(names()) == len(open_dataset(FRAMES.with_name(name))) == 5
