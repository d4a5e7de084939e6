"""The benchmark of what the size, the head and the training gave."""

import numpy as np
import pytest
from noisy import panning, written

import mdflow
from benchmarks import cameras, head, results
from mdflow.networks.checkpoint import save_network
from teachers import load


def test_an_untrained_result_has_the_error_of_the_shipped_head(tmp_path):
    written(tmp_path / "test", panning(2, step=3, noise=4, size=(128, 192)))
    mdflow.write_flow(tmp_path / "test/0000.flo", np.full((128, 192, 2), (-3, 0), np.float32))
    save_network(tmp_path / "teacher.safetensors", load("fastflownet", shrink=2, fine_iterations=0, head=True))
    found = head.figures_of(tmp_path, str(tmp_path / "test"), runs=1)
    assert found["epe"]["trained"] == found["epe"]["with the head"] < found["epe"]["at the chosen size"]
    assert found["size"]["shrink"] == 2 and found["time"]["DIS"] == [1, 1, 1]
    assert next(results.headline({"run": found})) == ["flow by", "test, 192×128"]


def test_the_headline_gives_each_samples_error_milliseconds_and_frame_size():
    run = {"epe": dict.fromkeys(results.HEADLINE, 1.234), "time": dict.fromkeys(results.HEADLINE, (0.5, 0.1, 0.9))}
    room = run | {"test": "room_test", "frame": [384, 512], "dis_ms": 40}
    drive = run | {"test": "drive_test", "frame": [360, 640], "dis_ms": 60}
    titles, *rows = results.headline({"first": room, "second": drive})
    assert titles[1:] == ["sample camera, 512×384", "sample dashcam, 640×360"]
    assert rows[-1][1:] == ["1.23 px in 20 ms", "1.23 px in 30 ms"]


def test_finished_runs_of_any_name_are_recorded_by_their_cameras(tmp_path, monkeypatch, capsys):
    run = results.read_records()["headline"]["figures"]["room_test"]
    run["epe"] |= {"fastest": 7.77}
    (tmp_path / "teacher.safetensors").touch()
    recorded = {}
    monkeypatch.setattr(head, "figures_of", lambda *_: run)
    monkeypatch.setattr(head, "keep_pages", lambda: None)
    monkeypatch.setattr(results, "record", recorded.__setitem__)
    head.main([f"{tmp_path}=sets/icl/test", f"{tmp_path}=sets/mine", "--record", "cameras"])
    titles, *rows = results.cameras(recorded["cameras"])
    assert [row[0] for row in rows] == [results.CAMERAS["icl"], "mine"]
    assert rows[0][titles.index("`fastest`")] == "7.77" and rows[0][-1].endswith(f"/{run['dis_ms']:.0f}")
    with pytest.raises(SystemExit):
        head.main([f"{tmp_path}=one/kitti/test", f"{tmp_path}=other/kitti/test", "--record", "cameras"])
    assert "several for: kitti" in capsys.readouterr().err


@pytest.mark.parametrize("video", ["clips", "learn"])
def test_a_cameras_video_is_found(tmp_path, monkeypatch, video):
    (tmp_path / video).mkdir()
    monkeypatch.setattr(cameras, "finished_run", lambda words, _: words)
    assert tmp_path / video in cameras.trained("raft", tmp_path, 0, 5, tmp_path)


def test_a_camera_that_is_not_measured_again_keeps_its_row_and_names_its_commit(tmp_path, monkeypatch):
    old = results.read_records()["cameras"]
    (file := tmp_path / "results.yaml").write_text(results.RECORDS.read_text(encoding="utf-8"), encoding="utf-8")
    monkeypatch.setattr(results, "RECORDS", file)
    monkeypatch.setattr(results.subprocess, "check_output", lambda *_, **__: "new\n")
    results.record("cameras", {"icl": {key: one for key, one in old["figures"]["icl"].items() if key != "commit"}})
    titles = [row[0] for row in results.cameras(results.read_records()["cameras"]["figures"])][1:]
    assert len(titles) == len(old["figures"])
    assert [title for title in titles if ", at `" not in title] == [results.CAMERAS["icl"]]
