"""A picture that lies in its alpha channel is seen; any other keeps its colours."""

import av
import numpy as np
import pytest
from films import blocks
from PIL import Image

from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.decoding.levels import say_once
from mdflow.data.decoding.pixels import write_pixels
from mdflow.data.decoding.stacks import Stack
from mdflow.data.decoding.video import Video
from mdflow.data.io import read_image, read_mask

PHOTO = blocks(100)
INK = 255 * (PHOTO[..., 0] > 180).astype(np.uint8)
BLACK, WHITE = (np.dstack([np.full_like(PHOTO, level), INK]) for level in (0, 255))
ON_WHITE = np.dstack([255 - INK] * 3)


@pytest.mark.parametrize(
    ("name", "mode"),
    [("a.png", "RGBA"), ("a.png", "LA"), ("a.png", "P"), ("a.webp", "RGBA"), ("a.tif", "RGBA"), ("a.gif", "RGBA")],
)
def test_black_line_art_lies_on_white(tmp_path, name, mode):
    image = Image.fromarray(BLACK).convert(mode)
    image.save(tmp_path / name)
    assert np.abs(read_image(tmp_path / name).astype(int) - ON_WHITE).max() <= 2
    assert np.array_equal(rgb_arrays(image)[0], ON_WHITE)


def test_in_arrays_deep_files_and_masks(tmp_path):
    assert np.array_equal(rgb_arrays(WHITE)[0], 255 - ON_WHITE)
    assert np.array_equal(rgb_arrays(BLACK[..., 2:] / np.float32(255))[0], ON_WHITE)
    write_pixels(tmp_path / "a.png", 257 * BLACK.astype(np.uint16))
    assert np.array_equal(rgb_arrays(read_image(tmp_path / "a.png"))[0], ON_WHITE)
    assert np.array_equal(read_mask(tmp_path / "a.png"), INK > 0)


def test_in_films_and_stacks(tmp_path):
    with av.open(str(tmp_path / "a.mov"), "w") as container:
        stream = container.add_stream("qtrle", 25, width=100, height=80, pix_fmt="argb")
        container.mux(stream.encode(av.VideoFrame.from_ndarray(BLACK, format="rgba")))
        container.mux(stream.encode())
    Image.fromarray(BLACK).save(tmp_path / "a.tif", save_all=True, append_images=[Image.fromarray(BLACK)])
    assert np.array_equal(Video(tmp_path / "a.mov")[0], ON_WHITE)
    assert np.array_equal(Stack(tmp_path / "a.tif")[1], ON_WHITE)


@pytest.mark.parametrize("name", ["a.png", "a.webp"])
def test_it_is_turned_as_its_exif_data_say(tmp_path, name):
    exif = Image.Exif()
    exif[274] = 6
    Image.fromarray(BLACK).save(tmp_path / name, exif=exif, lossless=True)
    assert np.array_equal(read_image(tmp_path / name), np.rot90(ON_WHITE, -1))


@pytest.mark.parametrize(
    ("colour", "alpha", "said"),
    [(PHOTO, INK | 255, False), (PHOTO, INK & 0, False), (PHOTO & INK[..., None], INK, False), (PHOTO, INK, True)],
    ids=["opaque", "unused", "cut out", "a mask"],
)
def test_other_pictures_keep_their_colours(tmp_path, caplog, colour, alpha, said):
    say_once.cache_clear()
    Image.fromarray(np.dstack([colour, alpha])).save(tmp_path / "a.png")
    assert np.array_equal(read_image(tmp_path / "a.png"), colour)
    assert ("Transparency" in caplog.text) == said


def test_the_alpha_of_a_gray_tiff_is_out_of_reach_and_that_is_said(tmp_path, caplog):
    Image.fromarray(BLACK).convert("LA").save(tmp_path / "a.tif")
    assert not read_image(tmp_path / "a.tif").any()
    assert "blank but for its alpha channel" in caplog.text
