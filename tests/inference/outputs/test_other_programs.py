"""What is written for other programs, opened by them."""

import re
from pathlib import Path

import numpy as np
import pytest
from programs import output_of

from mdflow.inference.outputs.gray_flow import GrayFlow
from mdflow.inference.outputs.motion_files import MotionFiles, write_stmap
from mdflow.inference.outputs.results import VideoFile
from mdflow.ops.directions import checked

FLOW = np.full((16, 24, 2), (4, -2), np.float32)


def by_ffmpeg(path: Path, pixels: str) -> bytes:
    return output_of("ffmpeg", "-v", "error", "-i", path, "-f", "rawvideo", "-pix_fmt", pixels, "-")


def test_a_film_names_its_matrix_and_keeps_its_hues(tmp_path):
    colours = np.array([[255, 0, 0], [0, 255, 0], [0, 0, 255], [255, 160, 0], [255, 255, 255]], np.uint8)
    film = VideoFile(tmp_path / "colour.mp4", 25)
    film.write("0", np.tile(colours.repeat(16, axis=0), (16, 1, 1)))
    film.close()
    about = output_of("ffprobe", "-show_streams", film.path).decode().split()
    assert {"color_space=bt709", "color_range=tv", "color_primaries=bt709"} <= set(about)
    shown = np.frombuffer(by_ffmpeg(film.path, "rgb24"), np.uint8).reshape(16, 80, 3)
    assert np.abs(shown[8, 8::16].astype(int) - colours).max() <= 4


def test_openexr_lists_the_layers_of_nuke(tmp_path):
    pytest.importorskip("OpenEXR")
    files = MotionFiles(tmp_path, ["a", "b"], half=True)
    files.write("a", checked(FLOW, -FLOW))
    files.close()
    header = output_of("exrheader", tmp_path / "b.exr").decode()
    assert all(f"{way}.{axis}, 16-bit floating-point" in header for way in ("forward", "backward") for axis in "uv")
    output_of("exrmaketiled", tmp_path / "a.exr", tmp_path / "tiled.exr")  # which reads all pixels


def test_ffmpeg_finds_the_places_in_an_st_map(tmp_path):
    pytest.importorskip("OpenEXR")
    write_stmap(tmp_path, "a", FLOW)
    y, _, x = np.frombuffer(by_ffmpeg(tmp_path / "a.exr", "gbrpf32le"), "<f4").reshape(3, 16, 24)
    assert (x[5, 3], y[5, 3]) == pytest.approx((7.5 / 24, 1 - 3.5 / 16))


def test_the_manuals_line_for_mmaction2_names_the_gray_pictures(tmp_path):
    manual = "".join(page.read_text(encoding="utf-8") for page in (Path(__file__).parents[3] / "docs").glob("*.md"))
    template = re.search(r"filename_tmpl='(.+?)'", manual)[1]
    GrayFlow(tmp_path).write_forward("a", FLOW)
    assert [set(by_ffmpeg(tmp_path / template.format(axis, 1), "gray")) for axis in "xy"] == [{153}, {115}]
