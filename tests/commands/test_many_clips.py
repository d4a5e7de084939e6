"""`mdflow predict` of a folder of clips, and flow as programs for action recognition read it."""

import json

import cv2
import numpy as np
import pytest

from mdflow.commands import main
from mdflow.data.io import read_flow, write_image
from mdflow.inference.outputs.results import VideoFile
from mdflow.inference.stream import stream_of


@pytest.fixture
def clips(tmp_path, monkeypatch):
    """Two videos, one in a folder, a folder of frames, and a file that is broken."""
    monkeypatch.chdir(tmp_path)
    picture = cv2.GaussianBlur(np.random.default_rng(0).integers(0, 256, (96, 160, 3), np.uint8), (0, 0), 2)
    (tmp_path / "clips" / "run").mkdir(parents=True)
    (tmp_path / "clips" / "frames").mkdir()
    for name in ("a.mp4", "run/b.mp4"):
        video = VideoFile(tmp_path / "clips" / name, 25)
        for number in range(5):
            video.write("", np.ascontiguousarray(picture[:64, 3 * number : 3 * number + 96]))
        video.close()
    for number in range(3):
        write_image(f"clips/frames/{number}.png", picture[:64, number : number + 96])
    (tmp_path / "clips" / "broken.mp4").write_text("no video")
    return tmp_path


def predict(*words):
    return main(["predict", "--network", "dis", *words])


def test_each_clip_has_a_folder_and_a_broken_one_is_named(clips, capsys):
    assert predict("clips", "-o", "out") == 0
    said = capsys.readouterr().out
    assert "10 pair(s) of 3 clip(s) to out, 1 left out" in said and "broken.mp4 cannot be opened" in said
    assert len(list((clips / "out/run/b/flow").iterdir())) == 4 and (clips / "out/a/colour.mp4").exists()
    assert sorted(path.name for path in (clips / "out/frames/flow").iterdir()) == ["0.flo", "1.flo"]


def test_the_same_command_goes_on_and_another_one_is_refused(clips, capsys):
    assert predict("clips", "-o", "out") == 0
    record = clips / "out" / "clips.jsonl"
    lines = record.read_text().splitlines()
    record.write_text("\n".join([line for line in lines if '"a"' not in line]) + '\n{"clip": "ru')
    (clips / "out/a/flow/000000.flo").unlink()
    before = (clips / "out/run/b/flow/000000.flo").stat().st_mtime_ns
    assert predict("clips", "-o", "out") == 0
    assert "4 pair(s) of 1 clip(s) to out, 2 were finished before, 1 left out" in capsys.readouterr().out
    assert (clips / "out/a/flow/000000.flo").exists()
    assert (clips / "out/run/b/flow/000000.flo").stat().st_mtime_ns == before
    assert predict("clips", "-o", "out", "--step", "2") == 2
    assert "'out' contains results of other settings" in capsys.readouterr().err
    assert predict("clips", "-o", "out", "--step", "2", "--overwrite") == 0
    assert json.loads(record.read_text().splitlines()[0])["step"] == 2


@pytest.mark.parametrize("flags", [["--background", "moving"], ["--no-camera-step"]])
def test_a_flag_that_only_one_of_two_commands_has_is_another_setting(clips, capsys, flags):
    for out, first, second in ("with", flags, []), ("without", [], flags):
        assert predict("clips", "-o", out, *first) == 0
        assert predict("clips", "-o", out, *second) == 2 and "other settings" in capsys.readouterr().err


def test_an_earlier_releases_list_of_clips_is_continued(clips, capsys):
    assert predict("clips", "-o", "out") == 0
    record, later = clips / "out" / "clips.jsonl", ("background", "camera_step", "weights", "content")
    lines = map(json.loads, record.read_text().splitlines())
    record.write_text("\n".join(json.dumps({key: one[key] for key in one if key not in later}) for one in lines))
    assert predict("clips", "-o", "out", "--no-camera-step") == 2
    assert predict("clips", "-o", "out") == 0 and "3 were finished before" in capsys.readouterr().out


def test_flow_beyond_the_gray_pictures_range_is_clipped_only_if_that_is_asked_for(clips, capsys, monkeypatch):
    flows = iter([(3, 0), (3, -40), *[(3, -40)] * 4])
    monkeypatch.setattr(
        "mdflow.inference.outputs.writing.stream_of",
        lambda _: stream_of(lambda *_: np.full((64, 96, 2), next(flows), np.float32)),
    )
    assert predict("clips/a.mp4", "-o", "gray", "--format", "jpg") == 2
    assert "reaches 40 px, but --format jpg holds 20" in capsys.readouterr().err
    assert not (clips / "gray" / "flow_y_00002.jpg").exists()
    assert predict("clips/a.mp4", "-o", "gray", "--format", "jpg", "--bound", "20", "--overwrite") == 0
    assert not cv2.imread("gray/flow_y_00002.jpg").any()


def test_the_gray_pictures_are_read_as_flow(clips):
    """By the steps of MMAction2's RawFrameDecode and of TSN's dataset: the template, x and y, counted from 1."""
    assert predict("clips/a.mp4", "-o", "flow") == 0
    assert predict("clips/a.mp4", "-o", "gray", "--format", "jpg", "--bound", "10") == 0
    assert len(list((clips / "gray").glob("[!.]*"))) == 8
    for number in range(1, 5):
        names = [clips / "gray" / f"flow_{letter}_{number:05d}.jpg" for letter in "xy"]
        read = np.stack([cv2.imread(str(name), cv2.IMREAD_UNCHANGED) for name in names], axis=-1)
        assert read.dtype == np.uint8 and read.shape == (64, 96, 2)
        flow, _ = read_flow(clips / "flow" / "flow" / f"{number - 1:06d}.flo")
        assert np.abs(read / 255 * 20 - 10 - np.clip(flow, -10, 10)).mean() < 0.1
        assert abs(np.median(read[..., 0]) / 255 * 20 - 10 + 3) < 0.2


@pytest.mark.parametrize(
    ("flags", "sentence"),
    [
        (["--bound", "20"], "add --format jpg"),
        (["--format", "jpg", "--bound", "0"], "--bound 0 is out of range"),
        (["--format", "jpg", "--both"], "writes the forward flow alone; leave out --both"),
        (["--from", "soon"], "'soon' is not a frame number or a time"),
        (["--format", "exr", "--step", "2"], "give --every the N of --step"),
        (["--step", "0"], "--step 0 --every 1 is out of range"),
        (["--step", "9"], "a.mp4 has 5 frames, but no pair 9 apart"),
    ],
)
def test_flags_that_do_not_go_together_are_said(clips, capsys, flags, sentence):
    assert predict("clips/a.mp4", "-o", "out", *flags) == 2
    assert sentence in capsys.readouterr().err and not (clips / "out").exists()
