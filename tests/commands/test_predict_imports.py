"""`predict` runs a preset in the core alone: importing PyTorch would take longer than the flow of a short clip."""

import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from films import write_moving

from mdflow import Predictor, read_flow, read_image
from mdflow.commands import main
from mdflow.kernels.core_library import library

pytestmark = pytest.mark.skipif(library() is None, reason="the core is not compiled")
SLOW = {"torch", "kornia", "albumentations", "pydantic", "h5py", "scipy", "teachers"}
LISTS_IMPORTS = "import sys; from mdflow.commands import main; assert not main(); print(*sys.modules)"


@pytest.mark.parametrize(
    "line", ["clips/a/0.png clips/a/1.png", "clips/a --speed fast --both --device cpu", "clips --background moving"]
)
def test_a_preset_imports_no_slow_package(tmp_path, line):
    (tmp_path / "clips").mkdir()
    for name in "ab":
        write_moving(tmp_path / "clips" / name, 3, 2)
    words = [str(tmp_path / word) if word.startswith("clips") else word for word in line.split()]
    command = [sys.executable, "-c", LISTS_IMPORTS, "predict", *words, "-o", str(tmp_path / "out")]
    done = subprocess.run(command, cwd=Path(__file__).parents[2], capture_output=True, text=True, check=True)
    assert list((tmp_path / "out").rglob("0.flo"))
    assert not SLOW & set(done.stdout.splitlines()[-1].split())


@pytest.mark.parametrize(
    ("flags", "keywords"),
    [
        ("", {"speed": "balanced"}),
        ("--speed best --background moving", {"speed": "best", "background": "moving"}),
        ("--speed fastest --no-camera-step", {"speed": "fastest", "camera_step": False}),
    ],
)
def test_it_writes_what_a_predictor_gives(tmp_path, flags, keywords):
    frames, out = write_moving(tmp_path / "frames", 2, 3), tmp_path / "out"
    assert main(["predict", str(frames), "-o", str(out), "--both", *flags.split()]) == 0
    expected = Predictor(**keywords).both(*(read_image(frames / f"{number}.png") for number in range(2)))
    np.testing.assert_array_equal(read_flow(out / "flow" / "0.flo")[0], expected.flow12)
    np.testing.assert_array_equal(read_flow(out / "flow_backward" / "0.flo")[0], expected.flow21)
    np.testing.assert_array_equal(read_image(out / "occlusion1" / "0.png")[..., 0] == 0, expected.visible1)
