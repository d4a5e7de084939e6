"""A report can be passed on: it has no frame and no path of the user's."""

import re
import shlex
from html import unescape
from pathlib import Path

import numpy as np
import pytest
from films import write_moving

from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.data.io import write_flow, write_image
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.reports.private import short_name, short_names, without_paths


@pytest.mark.parametrize(
    ("source", "name"),
    [
        ("/home/ada/clips/", "clips"),
        ("sintel=/home/ada/Sintel?render=final:0.3", "Sintel?render=final"),
        ("synthetic?textures=/home/ada/photos&seed=1", "synthetic?seed=1"),
        (r"C:\Users\ada\walk.mp4", "walk.mp4"),
        ("/home/ada/net.py:Net", "net.py:Net"),
        ("which set?", "which set?"),
    ],
)
def test_a_source_is_called_by_its_last_part(source, name):
    assert short_name(source) == name


def test_sets_of_one_name_stay_apart_and_words_stay_whole():
    names = short_names(["car/test", "room/test", "test/"])
    assert without_paths("car/test, room/test and the latest/", names) == "test, test (2) and the latest/"


def test_a_runs_report_has_no_path_and_no_frame_and_its_command_runs(tmp_path, monkeypatch):
    (home := tmp_path / "secret customer").mkdir()
    clip, test, run = write_moving(home / "clip", count=4, step=3), home / "test", home / "run"
    test.mkdir()
    for number, frame in enumerate([open_dataset(clip)[0].image1, open_dataset(clip)[0].image2]):
        write_image(test / f"{number}.png", frame[::-1])
    write_flow(test / "0.flo", np.full((80, 100, 2), (-3, 0), np.float32))
    save_network(start := home / "start.safetensors", create("ladderflow"))
    words = "pretrain --network ladderflow --steps 2 --size 64x64 --batch-size 1 --set data.frame=64x64"
    words += " --set score_pairs=1 --set score_every=1 --set data.workers=0 --set reference_flow=false"
    assert main([*words.split(), f"--data={clip}", f"--judge={test}", f"--init={start}", f"-o={run}"]) == 0
    page = (run / "report.html").read_text()
    assert "secret" not in page and tmp_path.name not in page and "data:" not in page
    assert all(name in page for name in ("on clip,", "from start.safetensors", "EPE, test", "True error on test"))
    pictures = re.findall(r'<img src="([^"]+)"', page)
    assert sorted(run / one for one in pictures) == sorted(run.glob("report_pictures/*")) != []
    assert len(open_dataset(f"frames={home}")) == 4  # the pictures are no video
    monkeypatch.chdir(run)
    command = next(one for one in re.findall(r"<code>(.*?)</code>", page) if "network.safetensors" in one)
    assert main([str(clip) if word == "VIDEO" else word for word in shlex.split(unescape(command))[1:]]) == 0
    assert len(list(Path("flow/flow").iterdir())) == 3
