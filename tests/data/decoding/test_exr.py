"""OpenEXR frames in; the package's own writer makes them."""

import numpy as np
import pytest

from mdflow.data.io import read_image
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError

OpenEXR = pytest.importorskip("OpenEXR")
SCREEN = np.kron(np.random.default_rng(0).permutation(np.linspace(0, 1, 45)).reshape(3, 5, 3), np.ones((8, 8, 1)))
LIGHT = np.where(SCREEN <= 0.04045, SCREEN / 12.92, ((SCREEN + 0.055) / 1.055) ** 2.4).astype(np.float32)


def save(path, channels, **header):
    with OpenEXR.File(header, {name: np.ascontiguousarray(one) for name, one in channels.items()}) as file:
        file.write(str(path))
    return path


def colours(light, layer=""):
    return {f"{layer}{name}": light[..., place] for place, name in enumerate("RGB")}


@pytest.mark.parametrize("kind", [np.float32, np.float16])
@pytest.mark.parametrize("layer", ["", "ViewLayer.Combined."])
def test_a_frame_looks_as_on_a_screen(tmp_path, kind, layer):
    depth = {f"{layer}Z": np.full(LIGHT.shape[:2], 99, np.float32)}
    path = save(tmp_path / "a.exr", colours(LIGHT.astype(kind), layer) | depth)
    assert np.abs(read_image(path) - SCREEN).max() <= 1 / 255


def test_luminance_alone_is_gray(tmp_path):
    image = read_image(save(tmp_path / "a.exr", {"Y": LIGHT[..., 0]}))
    assert np.abs(image - SCREEN[..., :1]).max() <= 1 / 255


def test_a_frame_fills_its_display_window(tmp_path):
    windows = {
        "dataWindow": (np.array([-4, 3], np.int32), np.array([35, 26], np.int32)),
        "displayWindow": (np.array([0, 0], np.int32), np.array([49, 19], np.int32)),
    }
    image = read_image(save(tmp_path / "a.exr", colours(LIGHT), **windows))
    assert image.shape == (20, 50, 3)
    assert np.abs(image[3:, :36] - SCREEN[:17, 4:]).max() <= 1 / 255
    assert not image[:3].any() and not image[:, 36:].any()


def test_lights_above_white_keep_their_levels_for_a_whole_sequence(tmp_path, caplog):
    for number in range(3):
        save(tmp_path / f"{number}.exr", colours(20 * LIGHT))
    (_, image1, image2), _ = open_footage([tmp_path]).pairs()
    assert len(np.unique(image1)) > 40 and np.array_equal(image1, image2)
    assert len(caplog.records) == 1


def test_what_has_no_colour_or_is_damaged_is_said(tmp_path, capfd):
    path = save(tmp_path / "a.exr", {"Z": LIGHT[..., 0], "forward.u": LIGHT[..., 0]})
    with pytest.raises(InputError, match=r"a\.exr cannot be read as an image: it has no colour.*Z, forward\.u"):
        read_image(path)
    whole = save(path, colours(LIGHT)).read_bytes()
    for size in (4, 100, len(whole) - 50):
        path.write_bytes(whole[:size])
        with pytest.raises(InputError, match=r"a\.exr cannot be read as an image: it is damaged"):
            read_image(path)


def test_without_the_package_the_way_to_it_is_said(tmp_path, monkeypatch):
    path = save(tmp_path / "a.exr", colours(LIGHT))
    monkeypatch.setitem(__import__("sys").modules, "OpenEXR", None)
    with pytest.raises(InputError, match=r"need the package OpenEXR.*\[exr\]"):
        read_image(path)


@pytest.mark.parametrize(
    ("picture", "other"),
    [
        ("ViewLayer.Combined.", "ViewLayer.AO."),
        ("View Layer.Combined.", "View Layer.CryptoObject00."),
        ("beauty.", "albedo."),
        ("FinalImage.", "BaseColor."),
        ("ViewLayer.DiffCol.", "ViewLayer.AO."),
        ("", "Combined."),
    ],
)
def test_of_several_layers_the_finished_picture_is_taken(tmp_path, picture, other):
    path = save(tmp_path / "a.exr", colours(LIGHT, picture) | colours(1 - LIGHT, other))
    assert np.abs(read_image(path) - SCREEN).max() <= 1 / 255


def test_of_several_parts_too(tmp_path):
    parts = {"diffuse": 1 - LIGHT, "rgba": LIGHT}
    OpenEXR.File([OpenEXR.Part({}, {"RGB": light}, name) for name, light in parts.items()]).write(
        str(tmp_path / "a.exr")
    )
    assert np.abs(read_image(tmp_path / "a.exr") - SCREEN).max() <= 1 / 255


def test_a_choice_among_equal_layers_is_said(tmp_path, caplog):
    read_image(save(tmp_path / "a.exr", colours(LIGHT, "Back.Combined.") | colours(LIGHT, "Front.Combined.")))
    assert "Back.Combined is taken" in caplog.text


def test_normals_are_no_luminance(tmp_path):
    with pytest.raises(InputError, match="it has no colour"):
        read_image(save(tmp_path / "a.exr", {f"Normal.{axis}": LIGHT[..., 0] for axis in "XYZ"}))
