"""The benchmark of what the size, the head and the training gave."""

import numpy as np
from noisy import panning, written

import mdflow
from benchmarks import head
from mdflow.networks.checkpoint import save_network
from teachers import load


def test_an_untrained_result_has_the_error_of_the_shipped_head(tmp_path):
    written(tmp_path / "test", panning(2, step=3, noise=4, size=(128, 192)))
    mdflow.write_flow(tmp_path / "test/0000.flo", np.full((128, 192, 2), (-3, 0), np.float32))
    save_network(tmp_path / "teacher.safetensors", load("fastflownet", shrink=2, fine_iterations=0, head=True))
    found = head.figures_of(tmp_path, str(tmp_path / "test"), runs=1)
    assert found["epe"]["trained"] == found["epe"]["with the head"] < found["epe"]["at the chosen size"]
    assert found["size"]["shrink"] == 2 and found["time"]["DIS"] == [1, 1, 1]
