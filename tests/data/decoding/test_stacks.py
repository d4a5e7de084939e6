"""TIFF stacks: one file, a sequence of frames."""

import pickle

import cv2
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
    assert order_of("ImageJ=1\nframes=3\nfinterval=2.5E-1\n", 3).times == [0, 0.25, 0.5]
    assert order_of("", 3).times == [0, 1, 2]
    for unit, seconds in (("min", 120), ("ms", 2e-3), ("\\u00B5s", 2e-6)):
        assert order_of(f"ImageJ=1\nframes=3\nfinterval=2\ntunit={unit}\n", 3).times == [0, seconds, 2 * seconds]


NUMBERED = np.arange(2 * 3 * 2, dtype=np.uint8).reshape(2, 3, 2, 1, 1) * np.ones((6, 7), np.uint8)  # PTCYX


def numbers(stack):
    return [int(stack[number][-1, -1, 0]) for number in range(len(stack))]


@pytest.mark.parametrize("kind", [{"ome": True}, {"ome": False}])
def test_of_several_positions_the_first_is_taken(tmp_path, kind):
    tifffile = pytest.importorskip("tifffile")
    with tifffile.TiffWriter(tmp_path / "a.tif", **kind) as file:
        for position in NUMBERED:
            file.write(position, photometric="minisblack", metadata={"axes": "TCYX"})
    stack = Stack(tmp_path / "a.tif")
    assert numbers(stack) == [0, 2, 4]
    assert "2 positions and 2 channels" in stack.notes()[0]


def test_a_series_for_each_time_is_one_film(tmp_path):
    tifffile = pytest.importorskip("tifffile")
    for frames, axes in ((NUMBERED[0], "CYX"), (NUMBERED[0, :, 0], "YX")):
        with tifffile.TiffWriter(tmp_path / f"{axes}.tif", ome=True) as file:
            for frame in frames:
                file.write(frame, metadata={"axes": axes})
        assert numbers(Stack(tmp_path / f"{axes}.tif")) == [0, 2, 4]


def test_of_micro_managers_two_descriptions_that_with_the_positions_counts(tmp_path):
    tifffile = pytest.importorskip("tifffile")
    description = ome(planes([0, 1, 4, 5, 8, 9]), planes([2, 3, 6, 7, 10, 11]))
    second = [(270, "s", 0, "ImageJ=1\nchannels=2\nframes=3\n", True)]
    options = {"photometric": "minisblack", "metadata": None, "description": description, "extratags": second}
    tifffile.imwrite(tmp_path / "a.tif", NUMBERED.reshape(12, 6, 7), **options)
    assert numbers(Stack(tmp_path / "a.tif")) == [0, 4, 8]


def ome(*images):
    pixels = '<Image><Pixels DimensionOrder="XYCZT" SizeC="2" SizeT="3" SizeZ="1">{}</Pixels></Image>'
    return f'<OME xmlns="ome" UUID="this">{"".join(map(pixels.format, images))}</OME>'


def planes(places, file="this", channels=(0, 1)):
    block = '<TiffData FirstT="{0}" FirstC="{1}" IFD="{2}"><UUID FileName="{3}.tif">{3}</UUID></TiffData>'
    every = [(time, channel) for time in range(3) for channel in channels]
    return "".join(block.format(*plane, place, file) for plane, place in zip(every, places, strict=True))


@pytest.mark.parametrize(
    ("description", "count", "places", "note"),
    [
        (ome(planes([0, 1, 4, 5, 8, 9]), planes([2, 3, 6, 7, 10, 11])), 12, [0, 4, 8], "2 positions"),
        (ome(planes(range(6), "other"), planes([1, 0, 3, 2, 5, 4])), 6, [1, 3, 5], "has 2 channels"),
        (ome(planes(range(3), "other", [0]) + planes(range(3), channels=[1])), 3, [0, 1, 2], "Other files"),
        (ome(planes([1, 0, 3, 2, 5, 4], "renamed")), 6, [1, 3, 5], "has 2 channels"),
        ("ImageJ=1\nchannels=2\n", 2, [0, 1], "its channels are taken as frames"),
        (ome("<TiffData/>"), 4, [0, 2], "2 channels"),  # broken off
        ("ImageJ=1\nchannels=2\nslices=2\norder=zct\n", 4, [0, 1], "2 channels"),
        ("ImageJ=1\nchannels=2\nframes=9\n", 4, [0, 1, 2, 3], "does not fit"),
        ('{"shape": [2, 64, 96], "axes": "CYX"}', 6, [0, 2, 4], "2 channels"),  # written time by time
        ('{"shape": [2, 2, 2, 64, 96]}', 16, [0, 4], "has 2 positions and 2 pictures and 2 pictures"),
        ('{"shape": [64, 96, 3]}', 64, list(range(64)), ""),
    ],
)
def test_planes_lie_where_the_description_says(description, count, places, note):
    order = order_of(description, count)
    assert list(order.places) == places
    assert note in order.note and bool(note) == bool(order.note)


def test_the_times_of_an_ome_tiff_are_its_planes():
    times = "".join(f'<Plane TheT="{n}" DeltaT="{time}" DeltaTUnit="min"/>' for n, time in enumerate((0, 1, 3)))
    assert order_of(ome(times), 6).times == [0, 60, 180]


@pytest.mark.parametrize("kind", [{"imagej": True, "byteorder": ">"}, {}])
def test_pictures_in_a_row_behind_one_directory_are_a_stack(tmp_path, monkeypatch, kind):
    tifffile = pytest.importorskip("tifffile")
    path = tmp_path / "a.tif"
    tifffile.imwrite(path, NUMBERED[0], truncate=True, photometric="minisblack", metadata={"axes": "TCYX"}, **kind)
    monkeypatch.setattr(stacks, "LARGEST_DECODED", 0)
    assert is_stack(path) and numbers(Stack(path)) == [0, 2, 4]
    path.write_bytes(path.read_bytes()[:-50])
    with pytest.raises(InputError, match="it is truncated"):
        Stack(path)


def noise(kind, shape=(4, 60, 90)):
    """What a camera gives of a channel without a stain."""
    rng = np.random.default_rng(0)
    y, x = np.indices(shape[1:])
    fixed = {
        "plain": 0,
        "hot pixels": 900 * (rng.random(shape[1:]) < 0.002),
        "uneven light": 40 * np.exp(-((x - 45) ** 2 + (y - 30) ** 2) / 3000),
        "columns": rng.normal(0, 4, shape[2]),
    }
    return np.zeros(shape, np.uint16) if kind == "black" else (rng.normal(100, 3, shape) + fixed[kind]).astype("u2")


def write_stack(path, channels, axes="TCYX", **form):
    tifffile = pytest.importorskip("tifffile")
    stack = np.stack(channels, axis=1 - axes.index("T"))
    tifffile.imwrite(path, stack, photometric="minisblack", metadata={"axes": axes}, **form)
    return path


@pytest.mark.parametrize("kind", ["plain", "hot pixels", "uneven light", "columns", "black"])
@pytest.mark.parametrize(
    ("axes", "form", "taken"),
    [
        ("TCYX", {"imagej": True}, "channel 3"),
        ("TCYX", {"imagej": True, "truncate": True}, "channel 3"),
        ("TZYX", {"imagej": True}, "depth 3"),
        ("CTYX", {"ome": True}, "channel 3"),
        ("CTYX", {}, "channel 3"),
    ],
)
def test_a_first_channel_or_depth_of_noise_is_passed_over(tmp_path, kind, axes, form, taken):
    stack = Stack(write_stack(tmp_path / "a.tif", [noise(kind), noise("plain"), FRAMES[:4]], axes, **form))
    assert np.array_equal([stack.picture(number) for number in range(len(stack))], FRAMES[:4])
    assert f"the first shows only noise, so {taken} is taken" in stack.notes()[0]


def test_training_takes_the_same_channel_and_says_so(tmp_path, caplog):
    pair = open_dataset(write_stack(tmp_path / "a.tif", [noise("plain"), FRAMES[:4]], imagej=True))[0]
    assert np.array_equal(pair.image1[:, 3:], pair.image2[:, :-3]) and "channel 2 is taken" in caplog.text


@pytest.mark.parametrize("kind", ["dim", "beads", "speckle"])
def test_a_first_channel_that_shows_something_stays(tmp_path, kind):
    rng = np.random.default_rng(1)
    beads = cv2.GaussianBlur(400.0 * (rng.random((60, 99)) < 0.002), (0, 0), 1.2)
    wide = {"dim": 8 * TEXTURE[:60], "beads": beads, "speckle": rng.normal(0, 9, (60, 99))}[kind]
    first = (noise("plain") + [wide[:, 3 * k :][:, :90] for k in range(4)]).astype(np.uint16)
    stack = Stack(write_stack(tmp_path / "a.tif", [first, FRAMES[:4]], imagej=True))
    assert np.array_equal(stack.picture(0), first[0]) and "the first is taken" in stack.notes()[0]
