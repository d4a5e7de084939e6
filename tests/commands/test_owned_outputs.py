"""No command loses or mixes the user's files, and each works again after a stop or a full disk."""

import re
import resource
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import numpy as np
import pytest
from noisy import panning, written

from mdflow import read_flow
from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.inference.outputs.results import VideoFile
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network

PREDICT = "predict --network dis"
INTO_FOLDERS = [
    f"{PREDICT} clips/a.mp4 --both --grid 8 -o out",
    f"{PREDICT} frames --format npy -o out",
    f"{PREDICT} frames --format jpg -o out",
    f"{PREDICT} clips --format png -o out",
    "track clips/a.mp4 --speed fastest -o out",
    "shard --data clips --pairs 3 -o out",
    "demo --speed fastest --static out",
]
INTO_FILES = ["interpolate clips/a.mp4 -o out/new.mp4", "export --speed fastest -o out/fastest.mdflow"]
WITHOUT_OVERWRITE = ["curate clips -o out", "pack clips --workers 0 -o out/clips.lmdb"]


def film(path, count=4, backwards=False):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    frames = panning(4, size=(64, 96))[:: -1 if backwards else 1]
    with VideoFile(Path(path), 25) as video:
        for number in range(count):
            video.write("", frames[number % 4])


@pytest.fixture(autouse=True)
def clips(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    film("clips/a.mp4")
    film("clips/b.mp4")
    written(Path("frames"), panning(3, size=(64, 96)))


def run(line):
    return main(line.split())


def names(pattern="[!.]*"):
    return {file.relative_to("out").as_posix() for file in Path("out").rglob(pattern) if file.is_file()}


def motion(folder):
    return np.sign(np.median(read_flow(f"{folder}/flow/000000.flo")[0][..., 0]))


@contextmanager
def full_disk():
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (400, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


@pytest.mark.parametrize("has_record", [True, False], ids=["today", "earlier release"])
@pytest.mark.parametrize("line", INTO_FOLDERS)
def test_overwriting_keeps_what_the_user_has_added(line, has_record):
    assert run(line) == 0
    own = names()
    for record in [] if has_record else list(Path("out").rglob(".mdflow-*")):
        record.unlink()
    added = {str(Path(name).with_name("notes.txt")) for name in own} | {"backup.tar"}
    added |= {str(Path(name).with_stem("truth")) for name in own if "flow/" in name}
    for name in added:
        Path("out", name).write_text("mine")
    assert run(f"{line} --overwrite") == 0
    assert names() == own | added and all(Path("out", name).read_text() == "mine" for name in added)


@pytest.mark.parametrize("has_record", [True, False], ids=["today", "earlier release"])
@pytest.mark.parametrize("line", INTO_FOLDERS[:4])
def test_overwriting_leaves_no_flow_of_an_earlier_clip(line, has_record):
    assert run(line) == 0
    for record in [] if has_record else list(Path("out").rglob(".mdflow-*")):
        record.unlink()
    film("short.mp4", 2)
    assert run(f"{PREDICT} short.mp4 -o out --overwrite") == 0
    assert {path.name for path in Path("out").iterdir()} == {".mdflow-predict", "flow", "colour.mp4"}
    assert names() == {"flow/000000.flo", "colour.mp4"}


@pytest.mark.parametrize(
    ("line", "name"),
    [
        (f"{PREDICT} clips/a.mp4 -o out --overwrite", "flow/raft.flo"),
        (f"{PREDICT} clips/a.mp4 --grid 8 -o out --overwrite", "vectors.csv"),
        (f"{PREDICT} clips -o out --overwrite", "clips.jsonl"),
        ("track frames -o out --overwrite", "tracks.csv"),
        ("shard --data clips -o out --overwrite", "000007.tar"),
        ("curate clips -o out", "b.json"),
        ("demo --speed fastest --static out --overwrite", "index.html"),
        ("quantize --network fastflownet --stage calibration -o out --overwrite", "int.onnx"),
    ],
)
def test_another_programs_file_is_not_replaced(line, name, capsys):
    Path("out", name).parent.mkdir(parents=True)
    Path("out", name).write_text("mine")
    assert run(line) == 2 and f"{name}' was not written by mdflow" in capsys.readouterr().err
    assert names("*") == {name} and Path("out", name).read_text() == "mine"


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (f"{PREDICT} frames -o out --pictures mp4", f"{PREDICT} out/colour.mp4"),
        (f"{PREDICT} frames -o out", f"{PREDICT} out/colour"),
        (f"{PREDICT} clips -o out", f"{PREDICT} out/a/colour.mp4 out/b/colour.mp4"),
        ("track frames --speed fastest -o out", "track frames --points out/tracks.csv"),
    ],
)
def test_a_result_that_is_the_input_is_not_overwritten(first, second, capsys):
    assert run(first) == 0
    before = {name: Path("out", name).read_bytes() for name in names()}
    assert run(f"{second} -o out --overwrite") == 2 and "is the input" in capsys.readouterr().err
    assert before == {name: Path("out", name).read_bytes() for name in names()}


def test_clips_stay_inside_the_output_folder_wherever_they_lie(monkeypatch):
    film("c.mp4")
    monkeypatch.chdir("clips")
    assert main([*PREDICT.split(), "a.mp4", "../c.mp4", str(Path("b.mp4").absolute()), "-o", "out"]) == 0
    assert names("*.mp4") == {"clips/a/colour.mp4", "clips/b/colour.mp4", "c/colour.mp4"}


def test_results_inside_the_input_folder_are_no_clips(capsys):
    line = f"{PREDICT} clips --format png -o clips/out"
    assert run(line) == 0
    Path("clips/out/b/colour.mp4").unlink()  # as after SIGKILL
    assert run(line) == 0 and "0 clip(s) to clips/out, 2 were finished before." in capsys.readouterr().out
    assert run(f"{line} --overwrite") == 0 and "of 2 clip(s) to clips/out." in capsys.readouterr().out


def test_a_clip_is_finished_only_with_the_same_content(capsys):
    line = f"{PREDICT} clips -o out"
    assert run(line) == 0
    film("clips/a.mp4", 3, backwards=True)
    assert run(line) == 0 and "2 pair(s) of 1 clip(s) to out, 1 were finished" in capsys.readouterr().out
    assert motion("out/a") == -motion("out/b") != 0 and len(list(Path("out/a/flow").iterdir())) == 2


def test_a_clip_is_finished_only_with_the_same_weights(capsys):
    for status in 0, 2:
        save_network(Path("net.safetensors"), create("lightflow", width=0.1))
        assert run("predict clips --checkpoint net.safetensors --format none -o out") == status
    assert "other settings (weights)" in capsys.readouterr().err
    assert names() == {"clips.jsonl", "a/colour.mp4", "b/colour.mp4"}


def test_a_packed_file_is_not_continued_with_other_frames(capsys):
    pytest.importorskip("lmdb")
    assert run(WITHOUT_OVERWRITE[1]) == run(WITHOUT_OVERWRITE[1]) == 0
    film("clips/b.mp4", backwards=True)
    assert run(WITHOUT_OVERWRITE[1]) == 2 and "holds other frames" in capsys.readouterr().err


@pytest.mark.parametrize("line", [*INTO_FOLDERS[:-1], *WITHOUT_OVERWRITE])
def test_what_cannot_fit_the_disk_is_refused(line, monkeypatch, capsys):
    monkeypatch.setattr("shutil.disk_usage", lambda _: type("Usage", (), {"free": 100}))
    assert run(line) == 2 and "The results need" in capsys.readouterr().err
    assert names() <= {"clips.jsonl"}


@pytest.mark.parametrize("line", [*INTO_FOLDERS, *INTO_FILES, *WITHOUT_OVERWRITE])
def test_after_a_full_disk_the_same_command_works(line, capsys):
    assert run(line.replace(" out", " whole")) == 0  # which also compiles what it must
    with full_disk():
        status = run(line)
    said = capsys.readouterr().err
    assert (
        status == 2
        and re.search("too large|No space left", said)
        and ".partial" not in said
        and not names("*.partial*")
    )
    assert run(line) == 0
    assert names() == {str(file.relative_to("whole")) for file in Path("whole").rglob("[!.]*") if file.is_file()}


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL], ids=["SIGTERM", "SIGKILL"])
def test_after_a_signal_the_same_command_works(number):
    film("long.mp4", 3000)
    line = f"{PREDICT} long.mp4 -o out"
    with subprocess.Popen([sys.executable, "-m", "mdflow", *line.split()], stderr=subprocess.DEVNULL) as child:
        while child.poll() is None and not Path("out/flow/000020.flo").exists():
            time.sleep(0.01)
        child.send_signal(number)
    if number == signal.SIGTERM:
        assert child.returncode == 143 and len(Video(Path("out/colour.mp4"))) >= 20
    else:
        assert child.returncode == -number and names("*.mp4") == names("*.partial.mp4") != set()
    film("long.mp4", 3)
    assert run(line) == 0
    assert names("*") == {".mdflow-predict", "colour.mp4", "flow/000000.flo", "flow/000001.flo"}
    assert run(line) == 2  # finished results are replaced only with --overwrite
