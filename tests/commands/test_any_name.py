"""Every command takes any name that the file system allows, for what it reads and for what it writes."""

import io
import os
import sys
from pathlib import Path

import numpy as np
import pytest
from noisy import panning, written

from mdflow import read_flow, write_flow, write_image
from mdflow.commands import main
from mdflow.inference.outputs.results import VideoFile
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="other systems allow fewer names")

SIGNS = os.fsdecode(b"-caf\xe9 \n'\"#%d?*[a]{b}<i>=c:1&$\\|")
TRAIN = "--steps 1 --size 64x64 --batch-size 2 --set data.workers=0 --set score_pairs=1 --set data.frame=[64,64]"


def odd(word, ending=""):
    """A name of 255 bytes, as a user would type it."""
    name = SIGNS + word
    return f"./{name}{'x' * (255 - len(os.fsencode(name + ending)))}{ending}"


NAMES = {
    "VIDEO": odd("video", ".mp4"),
    "FRAMES": odd("frames"),
    "CLIPS": odd("clips"),
    "PAIRS": odd("pairs"),
    "WEIGHTS": odd("weights", ".safetensors"),
    "POINTS": odd("points", ".csv"),
    "STACK": odd("stack", ".tif"),
    "OUT": odd("out"),
    "MORE": odd("more"),
    **{f"OUT{ending}": odd("out", ending) for ending in (".mp4", ".lmdb", ".json", ".png", ".onnx", ".mdflow")},
}


@pytest.fixture(autouse=True)
def inputs(tmp_path, monkeypatch):
    (here := tmp_path / SIGNS).mkdir()
    monkeypatch.chdir(here)
    frames = panning(6, size=(64, 96))
    with VideoFile(Path(NAMES["VIDEO"]), 25) as video:
        for frame in frames:
            video.write("", frame)
    written(Path(NAMES["FRAMES"]), frames)
    for number, file in enumerate(sorted(Path(NAMES["FRAMES"]).iterdir())):
        file.rename(file.parent / odd("frame", f"{number}.png"))
    Path(NAMES["CLIPS"]).mkdir()
    for word in "ab":
        Path(NAMES["CLIPS"], odd(word, ".mp4")).hardlink_to(NAMES["VIDEO"])
    save_network(Path(NAMES["WEIGHTS"]), create("lightflow", width=0.1))
    Path(NAMES["PAIRS"]).mkdir()
    for number in 1, 2:
        write_image(Path(NAMES["PAIRS"], f"{SIGNS}_img{number}.png"), frames[number])
    write_flow(Path(NAMES["PAIRS"], f"{SIGNS}_flow.flo"), np.ones((64, 96, 2)))
    Path(NAMES["POINTS"]).write_text("x,y\n20,20\n")


def run(monkeypatch, line):
    """As in a terminal of UTF-8, which refuses what is none."""
    monkeypatch.setattr("sys.stdout", io.TextIOWrapper(io.BytesIO(), "utf-8"))
    monkeypatch.setattr("sys.stderr", said := io.StringIO())
    assert main([NAMES.get(word, word) for word in line.split()]) == 0, said.getvalue()


@pytest.mark.parametrize(
    ("line", "result"),
    [
        ("predict VIDEO --checkpoint WEIGHTS --both --grid 16 -o OUT", "figure.mp4"),
        ("predict FRAMES --network dis --format flo5 --both -o OUT", "flow/*.flo5"),
        ("predict FRAMES --network dis --format exr -o OUT", "flow/*.exr"),
        ("predict CLIPS --network dis --format tif -o OUT", "*/flow.tif"),
        ("track VIDEO --points POINTS --speed fastest -o OUT", "tracks.mp4"),
        ("curate CLIPS FRAMES -o OUT", "pairs.json"),
        ("shard --data CLIPS FRAMES -o OUT", "000000.tar"),
        (f"pretrain --network lightflow --init WEIGHTS --data CLIPS {TRAIN} -o OUT", "report.html"),
        (f"supervise --network lightflow --init WEIGHTS --data PAIRS {TRAIN} -o OUT", "network.safetensors"),
        ("quantize --network lightflow --checkpoint WEIGHTS --data VIDEO --pairs 1 --stage calibration -o OUT", "cal*"),
        ("demo --speed fastest --static OUT", "index.html"),
        pytest.param(
            f"distill --data CLIPS {TRAIN} --set student_steps=0 -o OUT", "report.html", marks=pytest.mark.slow
        ),
    ],
    ids=lambda text: text[:40],
)
def test_folders_of_results(monkeypatch, line, result):
    run(monkeypatch, line)
    assert (files := list(Path(NAMES["OUT"]).glob(result))) and all(file.stat().st_size for file in files)
    if result.endswith("flo5"):
        assert len(files) == 5 and read_flow(files[0])[0].shape == (64, 96, 2)
    if line.startswith(("curate", "shard")):
        run(monkeypatch, "evaluate --network dis --data OUT")
    else:
        run(monkeypatch, f"{line} {'--resume' if '--steps' in line else '--overwrite'}")


@pytest.mark.parametrize(
    ("line", "then"),
    [
        ("interpolate VIDEO -o OUT.mp4", "predict OUT.mp4 --network dis -o MORE"),
        ("pack CLIPS --workers 0 -o OUT.lmdb", "evaluate --network dis --data OUT.lmdb"),
        ("export --speed fastest -o OUT.mdflow", "predict VIDEO --checkpoint OUT.mdflow -o MORE"),
        ("profile fastflownet --rounds 0 --size 64x64 --json OUT.json", ""),
        pytest.param(
            "export --network lightflow --checkpoint WEIGHTS --size 64x96 --data VIDEO -o OUT.onnx",
            "predict VIDEO --onnx OUT.onnx -o MORE",
            marks=pytest.mark.slow,
        ),
    ],
    ids=lambda text: text[:20],
)
def test_single_files(monkeypatch, line, then):
    run(monkeypatch, line)
    assert Path(NAMES[line.split()[-1]]).stat().st_size and not list(Path().glob(".*"))
    if then:
        run(monkeypatch, then)


def test_a_stack(monkeypatch):
    with Path(NAMES["STACK"]).open("wb") as file:
        pytest.importorskip("tifffile").imwrite(file, np.stack(panning(5, size=(64, 96)))[..., 0])
    run(monkeypatch, "predict STACK --network dis -o OUT")
    assert len(list(Path(NAMES["OUT"], "flow").iterdir())) == 4


def test_pairs_with_ground_truth(monkeypatch):
    run(
        monkeypatch,
        "evaluate --network lightflow --checkpoint WEIGHTS --data PAIRS --per-pair --json OUT.json --picture OUT.png",
    )
    assert '"epe"' in Path(NAMES["OUT.json"]).read_text() and Path(NAMES["OUT.png"]).exists()
