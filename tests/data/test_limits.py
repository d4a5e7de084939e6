"""One limit each for the pixels of a frame, the points of a table and the files of a folder, in every command."""

import io
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import av
import cv2
import numpy as np
import pytest
import tifffile
import torch
from noisy import panning, written

import mdflow
from mdflow.applications import table
from mdflow.applications.points import read_points
from mdflow.commands import main
from mdflow.data import limits
from mdflow.errors import InputError
from mdflow.opencv import DenseFlow

SIDE = 12000
PIXELS = f"{SIDE}x{SIDE}, more than the limit of 134,217,728 pixels in a frame; shrink it"
COMMANDS = [
    "predict {} -o out",
    "track {} -o out",
    "interpolate {} -o out.mp4",
    "curate {} -o out",
    "shard --data {} -o out",
]
WITH_LITTLE_MEMORY = """
import importlib, resource, sys
import numpy as np
import mdflow
from mdflow import commands
importlib.import_module("mdflow.commands." + sys.argv[2])
mdflow.Predictor(speed="fast")(*2 * [np.zeros((64, 64, 3), np.uint8)])  # loads the libraries
commands.keep_pages = bool  # which would reserve addresses
used = int(open("/proc/self/statm").read().split()[0]) * resource.getpagesize()
resource.setrlimit(resource.RLIMIT_AS, (used + int(sys.argv[1]) * 10**6, -1))
sys.exit(commands.main(sys.argv[2:]))
"""


def refusal(command, capsys):
    assert main(command.split()) == 2
    sentence = capsys.readouterr().err.strip().splitlines()[-1]
    assert len(sentence) < 500
    return sentence


def jpeg_that_claims(side):
    """The header of so large a picture; nothing that is past the limit may be decoded."""
    content = cv2.imencode(".jpg", np.zeros((16, 16), np.uint8))[1].tobytes()
    size = content.index(b"\xff\xc0") + 5
    return content[:size] + 2 * side.to_bytes(2) + content[size + 4 : -2] + bytes(side * side // 500) + content[-2:]


@pytest.fixture(scope="module")
def large(tmp_path_factory):
    folder = tmp_path_factory.mktemp("large")
    (folder / "frames").mkdir()
    with av.open(str(folder / "clip.avi"), "w") as video:
        stream = video.add_stream("mjpeg", 25)
        stream.cctx.width, stream.cctx.height, stream.cctx.pix_fmt = SIDE, SIDE, "yuvj420p"
        for number in range(3):
            (folder / f"frames/{number}.jpg").write_bytes(jpeg_that_claims(SIDE))
            packet = av.Packet(jpeg_that_claims(SIDE))
            packet.stream, packet.pts, packet.dts = stream, number, number
            video.mux(packet)
    tifffile.imwrite(folder / "stack.tif", shape=(2, SIDE, SIDE), dtype=np.uint8)  # a sparse file
    return folder


@pytest.mark.parametrize("command", [*COMMANDS, "evaluate --network dis --data {}"])
@pytest.mark.parametrize("name", ["clip.avi", "frames", "stack.tif"])
def test_frames_beyond_the_limit_are_refused_by_it(large, tmp_path, monkeypatch, capsys, command, name):
    monkeypatch.chdir(tmp_path)
    assert PIXELS in refusal(command.format(large / name), capsys)


@pytest.mark.parametrize("side", [SIDE, 20000])  # FFmpeg itself refuses the second
def test_a_pipe_has_the_same_limit(tmp_path, monkeypatch, capsys, side):
    reading, writing = os.pipe()
    with io.FileIO(writing, "w") as end:
        end.write(f"YUV4MPEG2 W{side} H{side} F25:1 Ip A1:1 Cmono\nFRAME\n".encode())
    with io.FileIO(reading) as pipe:
        monkeypatch.setattr("sys.stdin", SimpleNamespace(fileno=pipe.fileno, isatty=lambda: False))
        assert "limit of 134,217,728 pixels" in refusal(f"predict - -o {tmp_path / 'out'}", capsys)


def test_arrays_and_tensors_have_the_same_limit():
    array = np.broadcast_to(np.uint8(0), (SIDE, SIDE, 3))
    tensor, flow = torch.zeros(1).expand(1, 3, SIDE, SIDE), np.broadcast_to(np.float32(0), (SIDE, SIDE, 2))
    for call in (
        lambda: mdflow.Predictor(speed="fastest")(array, array),
        lambda: mdflow.Predictor(speed="fastest")(tensor, tensor),
        lambda: DenseFlow().calc(array, array, None),
        lambda: mdflow.interpolate(array, array),
        lambda: mdflow.track([array, array], [[1, 1]]),
        lambda: mdflow.warp(array, flow),
    ):
        with pytest.raises(InputError, match=PIXELS):
            call()


@pytest.mark.parametrize(("points", "end"), [(1, "\n"), (1, "\r"), (50, "\r\n")])
def test_a_table_beyond_the_limit_is_refused_before_it_is_parsed(tmp_path, monkeypatch, points, end):
    monkeypatch.setattr("mdflow.applications.table.decimal_sign", lambda *_: pytest.fail("parsed"))
    header, line = ",".join(f"x{n},y{n}" for n in range(points)), ",".join(points * ["1,2"])
    (tmp_path / "a.csv").write_bytes((header + (end + line) * (2_600_000 // points)).encode())
    with pytest.raises(InputError, match=r"a\.csv has more than the limit of 2,500,000 points"):
        read_points(tmp_path / "a.csv", ["0", "1"])


def test_one_point_beyond_the_limit_is_refused_before_the_cells_are_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(limits, "MOST_POINTS", 50_000)
    (tmp_path / "a.csv").write_text("x,y\n" + 50_001 * "10,20\n")
    with pytest.raises(InputError, match="limit of 50,000 points"):
        table._rows(tmp_path / "a.csv")


def test_a_table_and_a_grid_may_have_as_many_points_as_the_limit(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(limits, "MOST_POINTS", 32)
    written(tmp_path / "clip", panning(2))
    for count in (32, 33):
        Path(f"{count}.csv").write_text("x,y\n" + count * "5,5\n")
    for number, flags in enumerate(("--points 32.csv", "--grid 16")):
        assert main(f"track clip -o out{number} {flags}".split()) == 0
    for flags in ("--points 33.csv", "--grid 12"):
        assert "limit of 32 points" in refusal(f"track clip -o out {flags}", capsys)


@pytest.mark.parametrize("command", [*COMMANDS, "predict {}/*.png -o out", "pretrain --data {} -o out --steps 1"])
def test_a_folder_beyond_the_limit_is_refused_by_it(tmp_path, monkeypatch, capsys, command):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(limits, "MOST_FILES", 5)
    written(tmp_path / "clip", panning(6))
    assert "clip has more than the limit of 5 files" in refusal(command.format("clip"), capsys)


@pytest.mark.parametrize("command", [*COMMANDS, "evaluate --network dis --data {}", "pretrain --data {} -o out"])
@pytest.mark.parametrize("ending", ["png", "mp4"])
def test_no_refusal_lists_every_file(tmp_path, monkeypatch, capsys, command, ending):
    monkeypatch.chdir(tmp_path)
    Path("clip").mkdir()
    for number in range(200):
        Path(f"clip/{number}.{ending}").touch()
    refusal(command.format("clip"), capsys)


def test_the_manual_states_the_limits():
    manual = (Path(__file__).parents[2] / "docs/data.md").read_text(encoding="utf-8")
    assert all(f"{limit:,}" in manual for limit in (limits.MOST_PIXELS, limits.MOST_POINTS, limits.MOST_FILES))


@pytest.mark.parametrize("ending", ["bmp", "ppm", "tif"])
def test_an_uncompressed_image_beyond_the_limit_is_not_read(tmp_path, monkeypatch, ending):
    path = tmp_path / f"a.{ending}"
    if ending == "tif":
        tifffile.imwrite(path, shape=(SIDE, SIDE), dtype=np.uint8)
    else:
        small = cv2.imencode(".bmp", np.zeros((4, 4, 3), np.uint8))[1].tobytes()
        bitmap = small[:18] + 2 * SIDE.to_bytes(4, "little") + small[26:]
        path.write_bytes(bitmap if ending == "bmp" else f"P6 {SIDE} {SIDE} 255\n".encode())
        os.truncate(path, 3 * SIDE**2 + 100)
    monkeypatch.setattr(Path, "read_bytes", lambda _: pytest.fail("read"))
    with pytest.raises(InputError, match=PIXELS):
        mdflow.read_image(path)


@pytest.mark.skipif(sys.platform != "linux", reason="reads the size of the process from /proc")
@pytest.mark.parametrize("spare", [30, 300])  # megabytes: too few to decode a frame, and to compute with it
@pytest.mark.parametrize("command", COMMANDS[:3])
def test_a_lack_of_memory_below_the_limit_is_one_sentence(tmp_path, command, spare):
    (tmp_path / "clip").mkdir()
    for number in range(2):
        cv2.imwrite(str(tmp_path / f"clip/{number}.jpg"), np.zeros((5000, 5000), np.uint8))
    words = [sys.executable, "-c", WITH_LITTLE_MEMORY, str(spare), *command.format("clip").split()]
    ended = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ended.returncode == 2 and "out of memory" in ended.stderr and "Traceback" not in ended.stderr
