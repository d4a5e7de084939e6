"""The benchmark of what a training gave."""

import numpy as np
import pytest
from noisy import panning, written

import mdflow
from benchmarks import cameras, head, results
from mdflow.networks.checkpoint import save_network
from mdflow.networks.sizes import in_preset
from mdflow.stored.trained_for import TrainedFor
from teachers import load


def test_an_untrained_result_has_the_error_of_its_preset(tmp_path, monkeypatch):
    monkeypatch.setattr(head, "keep_pages", lambda: None)
    written(tmp_path / "test", panning(2, step=3, noise=4, size=(128, 192)))
    mdflow.write_flow(tmp_path / "test/0000.flo", np.full((128, 192, 2), (-3, 0), np.float32))
    save_network(tmp_path / "teacher.safetensors", in_preset(load("fastflownet", "default"), TrainedFor("fast")))
    found = head.figures_of(tmp_path, str(tmp_path / "test"), runs=1)
    assert found["epe"]["trained"] == found["epe"]["fast"] != found["epe"]["balanced"]
    assert found["speed"] == "fast" and found["time"]["DIS"] == [1, 1, 1]
    assert next(results.headline({"run": found})) == ["flow by", "test, 192×128"]


def test_the_headline_gives_each_samples_error_milliseconds_and_frame_size():
    run = {"epe": dict.fromkeys(results.HEADLINE, 1.234), "time": dict.fromkeys(results.HEADLINE, (0.5, 0.1, 0.9))}
    room = run | {"test": "room_test", "frame": [384, 512], "dis_ms": 40}
    drive = run | {"test": "drive_test", "frame": [360, 640], "dis_ms": 60}
    titles, *rows = results.headline({"first": room, "second": drive})
    assert titles[1:] == ["sample camera, 512×384", "sample dashcam, 640×360"]
    assert rows[-1][1:] == ["1.23 px in 20 ms", "1.23 px in 30 ms"]


@pytest.mark.parametrize("video", ["clips", "learn"])
def test_a_camera_is_trained_once_with_the_defaults_and_has_a_row_for_each_set(tmp_path, monkeypatch, video):
    run, commands, recorded = results.read_records()["headline"]["figures"]["room"], [], {}
    run["speed"] = "balanced"
    run["epe"] |= {"balanced": 7.77, "trained": 1.11}
    for folder in f"kitti/{video}", "kitti/test", "kitti/test_2015", f"mine/{video}", "mine/test":
        (tmp_path / folder).mkdir(parents=True)
    monkeypatch.setattr(cameras, "finished_run", lambda words, _: commands.append(words))
    monkeypatch.setattr(head, "figures_of", lambda *_, **__: run)
    monkeypatch.setattr(results, "record", recorded.__setitem__)
    cameras.main([str(tmp_path / "kitti"), str(tmp_path / "mine"), "-o", str(tmp_path), "--record"])
    assert commands == [
        ("distill", "--data", tmp_path / name / video, "--minutes", 5, "--seed", 0, "--speed", "balanced")
        for name in ("kitti", "mine")
    ]
    rows = [(row[0], *row[2:4]) for row in results.cameras(recorded["cameras"])][1:]
    assert rows == [("KITTI odometry", "7.77", "1.11"), ("KITTI-2015", "below", "1.11"), ("mine", "7.77", "1.11")]
    assert [row[-1] for row in results.cameras(recorded["cameras"])] == ["ratio", "0.14", "0.14", "0.14"]


def test_two_cameras_of_one_name_are_refused(tmp_path, capsys):
    with pytest.raises(SystemExit):
        cameras.main(["one/kitti", "other/kitti", "-o", str(tmp_path)])
    assert "several for: kitti" in capsys.readouterr().err
