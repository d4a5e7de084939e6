"""What a command wrote into a folder of data does not become data."""

import json
from pathlib import Path

import cv2
import numpy as np
import pytest
from films import encode

from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.data.decoding.levels import say_once
from mdflow.data.io import write_flow, write_image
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
    for name in ("before_after.png", "completed.png"):
        write_image(run.path / name, SCENE)
    (run.path / "report.html").touch()
    sample = [f"adapt_sample/00_{frame}.png" for frame in (1, 2)]  # as the former command `adapt` left it
    (run.path / "curated/adapt_sample").mkdir(parents=True)
    for name in sample:
        write_image(run.path / "curated" / name, SCENE)
    (run.path / "curated/clips.json").write_text("[]")
    (run.path / "curated/pairs.json").write_text(json.dumps([sample]))
    assert names() == before


@pytest.mark.parametrize("out", ["project/out", "project/results/first"])
@pytest.mark.parametrize(
    "command",
    [
        "predict --network zero",
        "predict --network zero --pictures mp4",
        "predict --network zero --format jpg",
        "predict --network zero --format none",
        "predict --network dis --both --confidence --scale 1",
        "predict --network dis --pictures mp4 --scale 1",
        "curate",
        "track",
    ],
)
def test_the_results_of_other_commands_are_none(before, command, out, caplog):
    assert main(f"{command} {FRAMES} -o {out}".split()) == 0
    say_once.cache_clear()
    assert names() == before
    assert f"left out {out.removeprefix('project/')}, which mdflow wrote" in caplog.text


@pytest.mark.parametrize("name", ["panels", "colour", "curated", "eval-data"])
def test_frames_may_have_such_a_name(before, name):
    FRAMES.rename(FRAMES.with_name(name))
    assert len(names()) == len(open_dataset(FRAMES.with_name(name))) == 5


@pytest.mark.parametrize(
    ("name", "beside"),
    [
        ("colour", ["confidence/{}.png"]),
        ("colour", ["flow/{}.flo"]),
        ("colour", ["vectors.csv"]),
        ("panels", ["checkpoints/{}.txt"]),
        ("tracks", ["tracks.csv"]),
        ("left", ["pairs.json", "clips.json"]),
    ],
)
def test_a_cameras_frames_are_read_beside_files_that_are_named_as_results(before, name, beside):
    FRAMES.rename(clip := Path("clip"))
    FRAMES.mkdir()
    clip.rename(FRAMES / name)
    for path in {FRAMES / pattern.format(number) for pattern in beside for number in range(6)}:
        path.parent.mkdir(exist_ok=True)
        if path.suffix == ".png":
            write_image(path, np.full((96, 128), 255, np.uint8))
        elif path.suffix == ".flo":
            write_flow(path, np.zeros((96, 128, 2), np.float32))
        else:
            path.write_text("{}")
    assert sum(f"day1/{name}/" in one for one in names()) == 5


def test_a_cameras_video_may_be_called_colour(before):
    Path("project/day2/confidence").mkdir(parents=True)
    encode(Path("project/day2/colour.mp4"), [SCENE[:, number:][:, :128] for number in range(4)])
    assert sum("colour" in name for name in names()) == 3
