"""Motion as film programs read it, read back by OpenEXR's own package."""

import numpy as np
import pytest

from mdflow.commands import main
from mdflow.data.io import write_image
from mdflow.inference.outputs.motion_files import MotionFiles, write_stmap
from mdflow.ops.directions import BothDirections

OpenEXR = pytest.importorskip("OpenEXR")
HEIGHT, WIDTH = 12, 20


def read(path):
    with OpenEXR.File(str(path), separate_channels=True) as file:
        return {name: channel.pixels for name, channel in file.channels().items()}


def moving(x, y, hidden=False):
    flow = np.full((HEIGHT, WIDTH, 2), (x, y), np.float32)
    visible = np.full((HEIGHT, WIDTH), not hidden)
    return BothDirections(flow, -flow, visible, visible)


@pytest.mark.parametrize(("half", "kind"), [(False, np.float32), (True, np.float16)])
def test_every_frame_has_the_motion_to_both_sides_with_y_upward(tmp_path, half, kind):
    motion = MotionFiles(tmp_path, ["a", "b", "c"], half)
    motion.write("a", moving(3, 1))
    motion.write("b", moving(5, -2))
    motion.close()
    first, second, last = (read(tmp_path / f"{name}.exr") for name in "abc")
    assert all(channel.dtype == kind for channel in second.values())
    corner = {name: channel[0, 0] for name, channel in second.items()}
    assert corner == {
        "forward.u": 5,
        "forward.v": 2,
        "backward.u": -3,
        "backward.v": 1,
        "occlusion.forward": 0,
        "occlusion.backward": 0,
    }
    assert (first["backward.u"] == 0).all() and (first["occlusion.backward"] == 1).all()
    assert (last["backward.u"] == -5).all() and (last["occlusion.forward"] == 1).all()


def test_a_gap_ends_a_sequence(tmp_path):
    motion = MotionFiles(tmp_path, ["a", "b", "c", "d"])
    motion.write("a", moving(3, 0))
    motion.write("c", moving(4, 0))
    motion.close()
    assert (read(tmp_path / "b.exr")["backward.u"] == -3).all()
    assert (read(tmp_path / "c.exr")["occlusion.backward"] == 1).all()
    assert (read(tmp_path / "d.exr")["backward.u"] == -4).all()


def test_an_stmap_warps_the_second_frame_onto_the_first(tmp_path):
    """As Nuke's node samples: at R times the width and G times the height, from the lower left corner."""
    second = np.random.default_rng(0).random((HEIGHT, WIDTH))
    write_stmap(tmp_path, "a", np.full((HEIGHT, WIDTH, 2), (3, -2), np.float32))
    found = read(tmp_path / "a.exr")
    columns = np.rint(found["R"] * WIDTH - 0.5).astype(int)
    rows = np.rint((1 - found["G"]) * HEIGHT - 0.5).astype(int)
    assert np.array_equal(second[rows[2:, :-3], columns[2:, :-3]], second[:-2, 3:])


def test_predict_writes_motion_and_maps(tmp_path, capsys):
    texture = np.random.default_rng(0).integers(0, 255, (64, 96, 3), np.uint8)
    (tmp_path / "frames").mkdir()
    for number in range(3):
        write_image(tmp_path / "frames" / f"{number}.png", texture)
    out = tmp_path / "out"
    words = ["predict", str(tmp_path / "frames"), "-o", str(out), "--network", "zero"]
    assert main([*words, "--format", "exr", "--stmap"]) == 0
    assert sorted(path.name for path in (out / "flow").iterdir()) == ["0.exr", "1.exr", "2.exr"]
    assert (read(out / "flow" / "0.exr")["confidence.forward"] > 0.9).all()
    assert (read(out / "flow" / "2.exr")["confidence.forward"] == 0).all()
    assert sorted(path.name for path in (out / "stmap").iterdir()) == ["0.exr", "1.exr"]
    assert main([*words, "--half", "--overwrite"]) == 2
    assert "--half is for the files of --format exr" in capsys.readouterr().err
