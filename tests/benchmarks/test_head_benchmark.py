"""The benchmark of what the size, the head and the training gave."""

import numpy as np
from noisy import panning, written

import mdflow
from benchmarks import head, results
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
    assert titles[1:] == ["room, 512×384", "dashcam, 640×360"]
    assert rows[-1][1:] == ["1.23 px in 20 ms", "1.23 px in 30 ms"]
