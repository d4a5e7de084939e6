"""Images as cameras, phones, microscopes and programs save them: what is read is what their viewers show."""

import io
import logging
import struct

import cv2
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from PIL import Image, ImageOps

from mdflow.data import open_dataset
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.decoding.pixels import WRITTEN, decode_picture
from mdflow.data.io import alike, read_image, read_images, write_image
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError

RANDOM = np.random.default_rng(0)
PATCHES = np.kron(RANDOM.integers(0, 256, (3, 5, 3)), np.ones((16, 16, 1))).astype(np.uint8)  # 48x80, true after JPEG


def decode_image(content, name):
    """As read_image, of a file's bytes."""
    return alike([decode_picture(content, name)])[0]


def saved(picture, form, **options):
    """An array or PIL's image as the bytes of a file."""
    buffer = io.BytesIO()
    (picture if isinstance(picture, Image.Image) else Image.fromarray(picture)).save(buffer, form, **options)
    return buffer.getvalue()


def turned(orientation):
    """EXIF data that say how a camera was held."""
    exif = Image.Exif()
    exif[0x112] = orientation
    return exif


@pytest.mark.parametrize("form", ["JPEG", "PNG", "WEBP", "TIFF"])
@pytest.mark.parametrize("orientation", range(1, 9))
def test_a_picture_is_turned_as_its_camera_was(form, orientation):
    options = {"lossless": True} if form == "WEBP" else {"quality": 95} if form == "JPEG" else {}
    content = saved(PATCHES, form, exif=turned(orientation), **options)
    shown = np.asarray(ImageOps.exif_transpose(Image.open(io.BytesIO(content))))
    image = decode_image(content, "photo")
    assert image.shape == shown.shape
    assert np.abs(image.astype(int) - shown).max() <= (3 if form == "JPEG" else 0)


@st.composite
def pictures(draw):
    """Small pictures of every kind that a file has, with the form, its options, and what should be read."""
    height, width = draw(st.integers(1, 9)), draw(st.integers(1, 9))
    rgb = np.random.default_rng(draw(st.integers(0, 2**32))).integers(0, 256, (height, width, 3), np.uint8)
    mode = draw(st.sampled_from(["RGB", "L", "RGBA", "P", "1"]))
    form, options = draw(
        st.sampled_from(
            [
                *(("TIFF", {"compression": name}) for name in (None, "tiff_lzw", "tiff_deflate", "packbits")),
                ("PNG", {}),
                ("BMP", {}),
                ("GIF", {}),
                ("WEBP", {"lossless": True, "exact": True}),
                ("PPM", {}),
            ]
        )
    )
    picture = Image.fromarray(rgb).convert(mode)
    if form == "PPM" and mode in ("P", "RGBA"):
        picture = picture.convert("RGB")
    if form == "GIF" and mode in ("RGB", "RGBA"):
        picture = picture.convert("P")
    return picture, form, options


@settings(max_examples=200, deadline=None)
@given(pictures())
def test_whatever_is_written_is_read(given):
    picture, form, options = given
    image = decode_image(saved(picture, form, **options), "a")
    assert np.array_equal(image, np.asarray(picture.convert("RGB")))


@settings(max_examples=60, deadline=None)
@given(st.sampled_from(WRITTEN), st.integers(1, 20), st.integers(1, 20), st.booleans())
def test_every_ending_is_written_and_read(tmp_path_factory, suffix, height, width, gray):
    path = tmp_path_factory.mktemp("images") / f"a{suffix}"
    image = np.full((height, width) if gray else (height, width, 3), 90, np.uint8)
    write_image(path, image)
    back = read_image(path)
    assert back.shape == (height, width, 3) and np.abs(back.astype(int) - 90).max() <= 2


NETPBM = [
    (b"P3\n2 1\n255\n10 20 30 40 50 60", [[10, 20, 30], [40, 50, 60]]),
    (b"P3\n# by hand\n2 1 # two\n15\n0 5 15\n15 0 1\n", [[0, 85, 255], [255, 0, 17]]),
    (b"P2 2 1 255#white\n7#left\n8", [[7] * 3, [8] * 3]),
    (b"P2 2 1 255 7 8", [[7] * 3, [8] * 3]),
    (b"P2 2 1 65535 257 65535", [[1] * 3, [255] * 3]),
    (b"P1\n3 1\n101", [[0] * 3, [255] * 3, [0] * 3]),
    (b"P4\n9 1\n" + bytes([0b10100000, 0]), [[0] * 3, [255] * 3, [0] * 3, *[[255] * 3] * 6]),
    (b"P5 2 1 15\n" + bytes([3, 15]), [[51] * 3, [255] * 3]),
    (b"P5 2 1#size\n255\n#a", [[35] * 3, [97] * 3]),
    (b"P5 2 1 1023\n" + bytes([2, 0, 3, 255]), [[128] * 3, [255] * 3]),
]


@pytest.mark.parametrize(("content", "pixels"), NETPBM, ids=[str(content[:12]) for content, _ in NETPBM])
def test_netpbm_as_text_and_with_any_white(content, pixels):
    assert decode_image(content, "a")[0].tolist() == pixels


@pytest.mark.parametrize(
    "content",
    [b"P3 9999 9999 255 1 2 3", b"P2 2 1 255 7", b"P2 3 1 255 100 200", b"P2 2 1 255 7 x", b"P5 2 1 0 ab"],
)
def test_damaged_netpbm_is_said(content):
    with pytest.raises(InputError, match=r"a cannot be read as an image: its? "):
        decode_image(content, "a")


def test_a_photo_with_a_film_behind_it_is_read():
    photo = saved(PATCHES, "JPEG", quality=95)
    film = b"\0\0\0\x18ftypmp42" + bytes(100) + b"\xff\xda" + bytes(100)
    assert np.array_equal(decode_image(photo + film, "photo"), decode_image(photo, "photo"))


def test_a_progressive_photo_cut_between_its_scans_is_said():
    photo = saved(PATCHES, "JPEG", progressive=True)
    with pytest.raises(InputError, match="truncated"):
        decode_image(photo[: photo.rindex(b"\xff\xda")], "photo")


FLAT = np.kron(RANDOM.permutation(np.linspace(0, 1, 48)).reshape(6, 8), np.ones((8, 8)))  # gray patches


@pytest.mark.parametrize(
    "picture",
    [
        (30000 + 1000 * FLAT).astype(np.uint16),
        (4000 * FLAT).astype(np.uint16),
        (-300 + 900 * FLAT).astype(np.float32),
        FLAT.astype(np.float32),
        (70000 + 9000 * FLAT).astype(np.int32),
    ],
    ids=["thermal", "12 bits", "float", "float in [0,1]", "32 bits"],
)
@pytest.mark.parametrize("compression", [None, "tiff_lzw", "tiff_deflate"])
def test_a_deep_tiff_keeps_its_gray_levels(picture, compression):
    image = decode_image(saved(picture, "TIFF", compression=compression), "a")
    assert np.abs(image[..., 0] - 255 * FLAT).max() < 8


def test_two_frames_of_a_pair_are_read_alike(tmp_path):
    frames = [(30000 + 1000 * FLAT).astype(np.uint16) for _ in range(2)]
    frames[1][:16, :24] = 34000  # something hot comes in
    paths = [tmp_path / f"{number}.png" for number in range(2)]
    for path, frame in zip(paths, frames, strict=True):
        cv2.imwrite(str(path), frame)
    image1, image2 = read_images(paths)
    assert np.array_equal(image1[16:], image2[16:])
    assert image2[0, 0, 0] == 255 > image1.max()


@pytest.mark.parametrize(("name", "kind"), [("png", np.uint16), ("tif", np.float32), ("tif", np.int16)])
def test_deep_frames_that_are_read_one_by_one_keep_their_values_until_they_meet(tmp_path, name, kind):
    frames = [(1000 + 500 * FLAT).astype(kind) for _ in range(2)]
    frames[1][:16, :24] = 8000  # a lamp is switched on
    for number, frame in enumerate(frames):
        cv2.imwrite(str(tmp_path / f"{number}.{name}"), frame)
    images = [read_image(tmp_path / f"{number}.{name}") for number in range(2)]
    assert images[1].dtype == kind and np.array_equal(images[1], np.dstack([frames[1]] * 3))
    image1, image2 = rgb_arrays(*images)  # as a Predictor takes them
    assert np.array_equal(image1[16:], image2[16:]) and np.ptp(image1) > 10


@pytest.mark.parametrize("kind", [np.uint16, np.float32])
def test_a_deep_image_is_written_whole_or_stretched_but_never_clipped(tmp_path, kind):
    image = (1000 + 500 * np.dstack([FLAT, 1 - FLAT, FLAT**2])).astype(kind)
    write_image(tmp_path / "a.tif", image)
    assert np.array_equal(read_image(tmp_path / "a.tif"), image)
    write_image(tmp_path / "a.bmp", image)
    assert np.abs(read_image(tmp_path / "a.bmp")[..., 0] - 255 * FLAT).max() < 2


def test_a_folder_has_one_stretch_for_footage_and_training_and_says_it_once(tmp_path, caplog):
    for number in range(12):
        frame = (20000 + 100 * number + 500 * FLAT).astype(np.uint16)  # the camera warms up
        cv2.imwrite(str(tmp_path / f"frame{number}.png"), frame)
    with caplog.at_level(logging.WARNING):
        pairs = list(open_footage([tmp_path]).pairs())
    assert [record.message.count("black to white") for record in caplog.records] == [1]
    brightness = [image.mean() for _, image, _ in pairs]
    assert np.all(np.diff(brightness) > 10)
    with caplog.at_level(logging.WARNING):
        dataset = open_dataset(tmp_path)
        samples = [dataset[index] for index in range(len(dataset))]
    assert len(caplog.records) == 1  # opened twice, as by adapt
    for sample, (_, image1, image2) in zip(samples, pairs, strict=True):
        assert np.array_equal(sample.image1, image1) and np.array_equal(sample.image2, image2)


HEIC = b"\0\0\0\x24ftypheic" + bytes(200)
STRANGERS = [
    (HEIC, "HEIC photo.*magick"),
    (b"\0\0\0\x20ftypavif" + bytes(200), "AVIF"),
    (b"\0\0\0\x18ftypisom" + bytes(200), "a video"),
    (b"RIFF\0\0\0\0AVI LIST" + bytes(50), "a video"),
    (b"<!DOCTYPE html><html>not found</html>", "web page"),
    (b"version https://git-lfs.github.com/spec/v1\n", "git lfs pull"),
    (b"", "empty"),
    (bytes(5000), "nothing but zeros"),
    (b"hello", "not a PNG, JPEG"),
]


@pytest.mark.parametrize(("content", "sentence"), STRANGERS, ids=[sentence[:8] for _, sentence in STRANGERS])
def test_what_is_no_readable_image_is_called_by_its_name(content, sentence):
    with pytest.raises(InputError, match=f"photo.*{sentence}"):
        decode_image(content, "photo")


def test_photos_that_cannot_be_read_are_named_wherever_they_are_given(tmp_path):
    photos = [tmp_path / "IMG_1.HEIC", tmp_path / "IMG_2.HEIC"]
    for photo in photos:
        photo.write_bytes(HEIC)
    for inputs in (photos, photos[:1], [tmp_path]):
        with pytest.raises(InputError, match=r"IMG_1\.HEIC cannot be read: it is a HEIC photo.*magick"):
            open_footage(inputs)


def tiff(entries, offset=8):
    """A little-endian TIFF whose only directory, at `offset`, has these (tag, type, count, value)."""
    rows = b"".join(struct.pack("<HHII", *entry) for entry in entries)
    return b"II*\0" + struct.pack("<I", offset) + struct.pack("<H", len(entries)) + rows + struct.pack("<I", 0)


SIZE = [(256, 3, 1, 4), (257, 3, 1, 4), (258, 3, 1, 8)]
DAMAGED_TIFFS = [
    (tiff([]), "header claims"),
    (tiff([(256, 4, 1, 2**31), (257, 4, 1, 2**31)]), "header claims"),
    (tiff([*SIZE, (273, 4, 1, 8), (279, 4, 1, 2**30)]), "truncated"),
    (tiff([*SIZE, (273, 4, 2**30, 8)]), "truncated"),
    (tiff([*SIZE, (259, 3, 1, 50000)]), "Zstandard.*LZW"),
    (tiff([*SIZE, (50706, 1, 4, 1)]), "raw file"),
    (tiff([], offset=10**6), "truncated"),
]


@pytest.mark.parametrize(("content", "sentence"), DAMAGED_TIFFS, ids=[sentence for _, sentence in DAMAGED_TIFFS])
def test_a_damaged_or_strange_tiff_is_refused_before_decoding(content, sentence, monkeypatch):
    monkeypatch.setattr(cv2, "imdecode", lambda *_: pytest.fail("decoded"))
    with pytest.raises(InputError, match=f"a cannot be read as an image: .*{sentence}"):
        decode_image(content, "a")


@settings(max_examples=150, deadline=None)
@given(st.sampled_from(["TIFF", "BMP", "GIF", "JPEG", "PPM"]), st.data())
def test_flipped_or_cut_bytes_of_an_image_never_crash(form, data):
    content = bytearray(saved(PATCHES[::8, ::8], form))
    for _ in range(data.draw(st.integers(0, 4))):
        content[data.draw(st.integers(0, len(content) - 1))] = data.draw(st.integers(0, 255))
    try:
        image = decode_image(bytes(content[: data.draw(st.integers(0, len(content)))]), "a")
    except InputError as error:
        assert "a cannot be read" in str(error)
    else:
        assert image.dtype == np.uint8 and image.shape[2] == 3


def test_a_gif_of_one_picture_is_a_frame_and_of_several_a_film(tmp_path):
    frames = [Image.fromarray(np.roll(PATCHES, 3 * number, axis=1)).convert("P") for number in range(4)]
    for number, frame in enumerate(frames):
        frame.save(tmp_path / f"{number}.gif")
    assert len(open_footage([tmp_path]).names) == 4
    assert len(open_footage([tmp_path / "0.gif", tmp_path / "1.gif"]).names) == 2
    assert len(open_dataset(tmp_path)) == 3
    film = tmp_path / "film" / "film.gif"
    film.parent.mkdir()
    frames[0].save(film, save_all=True, append_images=frames[1:])
    assert len(open_footage([film]).names) == 4
    assert len(open_dataset(film.parent)) == 3


@pytest.mark.parametrize("share", [0.1, 0.5, 0.9])
@pytest.mark.parametrize("form", ["GIF", "BMP", "TIFF", "PPM"])
def test_a_cut_image_of_these_forms_is_said(form, share):
    content = saved(RANDOM.integers(0, 255, (40, 50, 3), np.uint8), form)
    with pytest.raises(InputError, match=r"a cannot be read as an image: its? "):
        decode_image(content[: int(share * len(content))], "a")


@pytest.mark.parametrize("kind", [np.float32, np.int16, np.int32])
def test_missing_pixels_of_maps_take_no_gray_levels(kind, capfd):
    """GDAL names the value of missing pixels in a tag of its own, of which OpenCV would warn for every frame."""
    heights = (100 + 300 * FLAT).astype(kind)
    heights[:10] = -9999
    content = saved(heights, "TIFF", tiffinfo={42113: "-9999"})
    image = decode_image(content, "a")
    assert (image[:10] == 0).all()
    assert np.abs(image[10:, :, 0] - 255 * FLAT[10:]).max() < 12
    assert capfd.readouterr() == ("", "")


def test_a_deep_tiff_whose_zero_is_white_is_no_negative():
    content = saved((65000 * FLAT).astype(np.uint16), "TIFF", tiffinfo={262: 0})
    assert np.abs(decode_image(content, "a")[..., 0] - 255 * (1 - FLAT)).max() < 4
