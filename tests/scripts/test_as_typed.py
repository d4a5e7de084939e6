"""The three scripts in a row on the sample camera, each in its own process, at a few pixels and steps."""

import json
import subprocess
import sys
from pathlib import Path

import torch
from safetensors.torch import load_file

ROOT = Path(__file__).parents[2]
SMALL = ["--steps", 2, "--size", "64x64", "--set", "data.frame=96x128", "--set", "score_pairs=1"]


def test_each_script_takes_the_weights_of_the_one_before(tmp_path):
    def run(script, *flags):
        words = [sys.executable, ROOT / "scripts" / script, *map(str, flags)]
        done = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    training = ["--data", ROOT / "data" / "room.mp4", *SMALL, "--set", "data.workers=0"]
    first, second = tmp_path / "first" / "network.safetensors", tmp_path / "second" / "teacher.safetensors"
    run("pretrain_unsup.py", "--network", "ladderflow", *training, "-o", "first")
    roles = ["--teacher", "ladderflow", "--init", first, "--student", "ladderflow"]
    run("distill.py", *roles, *training, "--set", "never_worse=false", "-o", "second")
    before, after = load_file(first), load_file(second)
    assert not all(torch.equal(before[name], after[name]) for name in before)
    rows = ["--network", "dis", "--network", f"ladderflow={second}"]
    run("eval_sintel_kitti.py", "--data", ROOT / "data" / "room_test", *rows, "--json", "errors.json")
    dis, barely_trained = (row["figures"] for row in json.loads((tmp_path / "errors.json").read_bytes())["results"])
    assert dis["pairs"] == barely_trained["pairs"] == 8
    assert dis["epe"] < 1 < barely_trained["epe"] < 100
