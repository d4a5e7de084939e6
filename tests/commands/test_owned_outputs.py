"""No command loses or mixes the user's files, and each works again after a stop or a full disk."""

import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import time
from contextlib import contextmanager, suppress
from functools import partial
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


def state():
    return {name: (Path("out", name).read_bytes(), Path("out", name).stat().st_mtime_ns) for name in names()}


def lose_records():
    for record in list(Path("out").rglob(".mdflow-*")):
        record.unlink()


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


@pytest.mark.parametrize("line", INTO_FOLDERS)
def test_overwriting_keeps_what_the_user_has_added(line):
    assert run(line) == 0
    own = names()
    added = {str(Path(name).with_name("notes.txt")) for name in own} | {"backup.tar"}
    added |= {str(Path(name).with_stem("truth")) for name in own if "flow/" in name}
    for name in added:
        Path("out", name).write_text("mine")
    assert run(f"{line} --overwrite") == 0
    assert names() == own | added and all(Path("out", name).read_text() == "mine" for name in added)


@pytest.mark.parametrize("has_record", [True, False], ids=["one file has changed", "no record"])
@pytest.mark.parametrize("line", INTO_FOLDERS)
def test_nothing_is_replaced_that_the_record_does_not_prove(line, has_record, capsys):
    assert run(line) == 0
    Path("out", max(names())).write_text("mine") if has_record else lose_records()
    before = state()
    assert run(f"{line} --overwrite") == 2 and "was not written by mdflow" in capsys.readouterr().err
    assert state() == before


@pytest.mark.parametrize("flags", ["--format png", "--format jpg", "--format none --pictures png", "--grid 999"])
@pytest.mark.parametrize("source", ["long/a.mp4", "long"])
def test_a_refusal_leaves_the_earlier_results(source, flags, monkeypatch):
    assert run(first := f"{PREDICT} clips --format none -o out") == 0
    film("long/a.mp4", 300)
    before = state()
    monkeypatch.setattr("shutil.disk_usage", lambda _: type("Usage", (), {"free": 10**9 if "grid" in flags else 100}))
    assert run(f"{PREDICT} {source} {flags} -o out --overwrite") == 2 and state() == before
    assert run(first) == 0 and state() == before


@pytest.mark.parametrize(("form", "name"), [("flo", "flow/000002.flo"), ("jpg", "flow_y_00003.jpg")])
def test_the_name_of_a_later_pair_is_refused_before_room_is_made(form, name, monkeypatch):
    assert run(line := f"{PREDICT} clips/a.mp4 --format {form} -o out --overwrite") == 0
    Path("out", name).write_text("mine")
    before = state()
    monkeypatch.setattr("mdflow.inference.outputs.disk.MARGIN", 10**15)
    assert run(line) == 2 and state() == before


@pytest.mark.parametrize("has_record", [True, False], ids=["record", "no record"])
@pytest.mark.parametrize("gone", ["b", "b/flow/000001.flo"])
def test_a_clip_is_finished_only_while_its_results_exist(gone, has_record):
    assert run(line := f"{PREDICT} clips -o out") == 0
    whole = names()
    shutil.rmtree("out/b") if gone == "b" else Path("out", gone).unlink()
    if not has_record:
        lose_records()
    before = state()
    if has_record or gone == "b":
        assert run(line) == 0 and names() == whole and state()["a/colour.mp4"] == before["a/colour.mp4"]
    else:
        assert run(line) == 2 and all(state()[name] == before[name] for name in before if name != "clips.jsonl")


def test_stopped_clips_go_on_without_a_record():
    assert run(line := f"{PREDICT} clips -o out") == 0
    whole, before = names(), state()
    Path("out/clips.jsonl").write_text(Path("out/clips.jsonl").read_text().rpartition("\n")[0])
    Path("out/b/flow/000002.flo").unlink()
    lose_records()
    assert run(line) == 0 and names() == whole and state()["a/colour.mp4"] == before["a/colour.mp4"]


def test_curated_frames_are_a_result_without_their_list():
    assert run("curate clips -o out") == 0
    Path("out/pairs.json").unlink()
    before = state()
    assert run("curate clips -o out") == 2 and state() == before


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("evaluate --network lightflow=net.safetensors --data frames --json net.safetensors", "is the input"),
        ("evaluate --network dis --data frames --picture {frame}", "is the input"),
        ("evaluate --network dis --synthetic 1 --json new.png --picture frames/../new.png", "both name"),
        ("profile lightflow --onnx net.safetensors --json net.safetensors", "is the input"),
        (f"{PREDICT} frames -o -", "cannot be written to a pipe"),
        ("evaluate --network dis --data frames --json -", "cannot be written to a pipe"),
    ],
)
def test_an_output_that_is_no_place_for_a_result_is_refused(line, said, capsys):
    save_network(Path("net.safetensors"), create("lightflow", width=0.1))
    before = {file: file.is_dir() or file.read_bytes() for file in Path().rglob("*")}
    assert run(f"{line.format(frame=min(Path('frames').iterdir()))} --overwrite") == 2
    assert said in capsys.readouterr().err
    assert before == {file: file.is_dir() or file.read_bytes() for file in Path().rglob("*")}


def test_another_programs_lmdb_file_is_not_continued(capsys):
    lmdb = pytest.importorskip("lmdb")
    with lmdb.open("theirs.lmdb", subdir=False, lock=False) as store, store.begin(write=True) as transaction:
        transaction.put(b"key", b"value")
    before = Path("theirs.lmdb").read_bytes()
    assert run("pack clips --workers 0 -o theirs.lmdb") == 2 and "another program's" in capsys.readouterr().err
    assert Path("theirs.lmdb").read_bytes() == before


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=["Ctrl+C", "SIGKILL"])
def test_packs_readers_end_with_it_and_say_nothing(number):
    pytest.importorskip("lmdb")
    film("long.mp4", 3000)
    command, out = [sys.executable, "-m", "mdflow", "pack", "long.mp4", "-o", "long.lmdb"], Path("long.lmdb")
    as_in_a_terminal = partial(signal.signal, signal.SIGINT, signal.SIG_DFL)
    child = subprocess.Popen(command, stderr=subprocess.PIPE, start_new_session=True, preexec_fn=as_in_a_terminal)
    try:
        while child.poll() is None and not (out.exists() and out.stat().st_size > 60_000):
            time.sleep(0.01)
        (os.killpg if number == signal.SIGINT else os.kill)(child.pid, number)
        said = child.communicate(timeout=120)[1]  # the pipe ends with the last process that has inherited it
    finally:
        with suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGKILL)
    assert child.returncode == -number and b"Traceback" not in said


@pytest.mark.parametrize("line", INTO_FOLDERS[:4])
def test_overwriting_leaves_no_flow_of_an_earlier_clip(line):
    assert run(line) == 0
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
    assert run(line) == 0 and "1 clip(s) to clips/out, 1 were finished before." in capsys.readouterr().out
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
