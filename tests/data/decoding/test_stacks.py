"""TIFF stacks: one file, a sequence of frames."""

import pickle

import numpy as np
import pytest
from PIL import Image

from mdflow.data import open_dataset
from mdflow.data.curation.curate import Rules, curate
from mdflow.data.decoding import stacks
from mdflow.data.decoding.stack_order import order_of
from mdflow.data.decoding.stacks import Stack, is_stack
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError

TEXTURE = np.kron(np.random.default_rng(0).random((20, 30)), np.ones((6, 6)))
FRAMES = [(20000 + 900 * TEXTURE[:60, 3 * k : 3 * k + 90]).astype(np.uint16) for k in range(6)]


def save(path, frames, **options):
    first, *others = (Image.fromarray(frame) for frame in frames)
    first.save(path, "TIFF", save_all=True, append_images=others, **options)
    return path


@pytest.mark.parametrize("compression", [None, "tiff_lzw"])
def test_a_stack_is_a_sequence_for_every_verb(tmp_path, compression):
    path = save(tmp_path / "cells.tif", FRAMES, compression=compression)
    footage, dataset = open_footage([path]), open_dataset(path)
    pairs = list(footage.pairs())
    assert [name for name, _, _ in pairs] == [f"{number:06d}" for number in range(5)]
    assert len(dataset) == 5
    for (_, image1, image2), sample in zip(pairs, map(dataset.__getitem__, range(5)), strict=True):
        assert len(np.unique(image1)) > 100
        assert np.array_equal(image1[:, 3:], image2[:, :-3])
        assert np.array_equal(sample.image1, image1) and np.array_equal(sample.image2, image2)
    assert len(curate(path, Rules(motion=(0.5, 20))).pairs) > 0


def test_frames_come_in_any_order_after_pickling_and_from_large_files(tmp_path, monkeypatch):
    stack = Stack(save(tmp_path / "a.tif", [frame >> 8 for frame in FRAMES]))
    frames = [stack[number] for number in range(6)]
    other = pickle.loads(pickle.dumps(stack))
    monkeypatch.setattr(stacks, "LARGEST_DECODED", 0)
    for number in (5, 0, 3, -1):
        assert np.array_equal(other[number], frames[number])
    with pytest.raises(IndexError):
        stack[6]


def test_a_folder_of_stacks_is_one_of_films(tmp_path):
    for name in "ab":
        save(tmp_path / f"{name}.tif", FRAMES)
    assert [open_dataset(tmp_path)[index].name for index in (0, 5)] == ["a/000000", "b/000000"]
    for inputs in ([tmp_path], [tmp_path / "a.tif", tmp_path / "b.tif"]):
        with pytest.raises(InputError, match=r"a\.tif is a stack of several frames; give one such file at a time"):
            open_footage(inputs)


def test_single_pictures_are_no_stack(tmp_path):
    path = save(tmp_path / "a.tif", FRAMES[:1])
    assert not is_stack(path) and not is_stack(tmp_path / "nowhere.tif")
    with pytest.raises(InputError, match=r"holds 1 frame"):
        open_footage([path])


def test_a_damaged_stack_is_said(tmp_path):
    path = save(tmp_path / "a.tif", FRAMES)
    whole = path.read_bytes()
    path.write_bytes(whole[: len(whole) // 2])
    with pytest.raises(InputError, match=r"a\.tif cannot be read: it is truncated"):
        Stack(path)
    for content in (b"", b"II*"):
        path.write_bytes(content)
        with pytest.raises(InputError, match=r"a\.tif cannot be read"):
            Stack(path)


OME = '<OME><Pixels DimensionOrder="XYZCT" SizeC="2" SizeT="3" SizeX="9" SizeY="9" SizeZ="1">'


@pytest.mark.parametrize(
    ("description", "count", "places", "note"),
    [
        ("", 5, [0, 1, 2, 3, 4], ""),
        ("ImageJ=1.53t\nimages=6\nchannels=2\nframes=3\nfinterval=0.5\n", 6, [0, 2, 4], "2 channels"),
        ("ImageJ=1.53t\nimages=4\nslices=4\n", 4, [0, 1, 2, 3], ""),
        ("ImageJ=1.53t\nimages=12\nchannels=2\nslices=3\nframes=2\n", 12, [0, 6], "3 depths and 2 channels"),
        ("ImageJ=1.53t\nimages=9\nchannels=3\nframes=3\n", 3, [0, 1, 2], ""),  # colours in one picture each
        (OME, 6, [0, 2, 4], "2 channels"),
        (OME.replace("XYZCT", "XYTZC"), 6, [0, 1, 2], "2 channels"),
        ('{"shape": [3, 2, 64, 96]}', 6, [0, 2, 4], "2 pictures"),
        ('{"shape": [5, 64, 96, 3]}', 5, [0, 1, 2, 3, 4], ""),
        ('{"shape": [2, 3, 64, 96], "axes": "CTYX"}', 6, [0, 1, 2], "2 channels"),
        ("{not JSON", 3, [0, 1, 2], ""),
    ],
)
def test_frames_are_found_among_channels_and_depths(description, count, places, note):
    order = order_of(description, count)
    assert list(order.places) == places
    assert note in order.note and bool(note) == bool(order.note)


def test_the_time_between_frames_is_imagej_s():
    assert order_of("ImageJ=1\nframes=3\nfinterval=2.5E-1\n", 3).interval == 0.25
    assert order_of("", 3).interval == 1
