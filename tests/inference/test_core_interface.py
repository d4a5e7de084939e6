"""The core's version, and its stretch of gray images with more than 8 bits. core/tests has the rest of mdflow.h."""

import cv2
import numpy as np
import pytest

from mdflow import __version__
from mdflow.kernels import core_library
from scripts.make_weights.pack_presets import WEIGHTS

CORE = WEIGHTS.parents[1]
SIZE, MOTION = (192, 256), (5, 3)


@pytest.fixture(scope="module")
def flow_of():
    if not core_library.has_core():
        pytest.skip("needs a compiler")
    context = core_library.binding.Context(core_library.library(), "balanced", WEIGHTS, 1)
    return lambda frames: context.compute(list(frames), False)[0]


def panned(scene, noise):
    pair = np.stack([scene, np.roll(scene, MOTION, (1, 0))])
    return pair + np.random.default_rng(1).normal(0, noise, pair.shape)


def test_the_core_has_the_version_and_the_licence_of_the_package():
    for file in ("CMakeLists.txt", "pyproject.toml", "include/mdflow.h", "python/mdflow_core/__init__.py"):
        assert __version__ in (CORE / file).read_text(), file
    for part, number in zip(("MAJOR", "MINOR", "PATCH"), __version__.split("."), strict=True):
        assert f"MDFLOW_VERSION_{part} {number}\n" in (CORE / "include/mdflow.h").read_text()
    assert (CORE / "LICENSE").read_text() == (CORE.parent / "LICENSE").read_text()


@pytest.mark.parametrize(
    ("kind", "where", "value"),
    [
        pytest.param("u2", np.s_[:, ::37, ::41], 60000, id="hot pixels"),
        pytest.param("u2", np.s_[:, :12, :12], 60000, id="sun"),
        pytest.param(">u2", np.s_[:, :12], 0, id="border"),
        pytest.param("f4", np.s_[:, :12], np.nan, id="NaN"),
        pytest.param("f8", np.s_[:, :12], -np.inf, id="infinity"),
        pytest.param("f4", np.s_[:, :9, :9], -3e38, id="no data"),
    ],
)
def test_outliers_do_not_flatten_a_thermal_scene(flow_of, kind, where, value):
    frames = panned(8000 + cv2.GaussianBlur(np.random.default_rng(0).normal(0, 150, SIZE), (0, 0), 2), 1)
    frames[where] = value
    assert np.linalg.norm(flow_of(frames.astype(kind)) - MOTION, axis=2)[24:-24, 24:-24].mean() < 0.1


@pytest.mark.parametrize("places", ["spread", *range(16)])
@pytest.mark.parametrize(("floor", "noise"), [(400, 12), (400, 0), (0, 0)])
def test_a_few_bright_spots_are_no_outliers(flow_of, floor, noise, places):
    spots = np.zeros(SIZE)
    if places == "spread":
        spots[[40, 90, 150], [60, 200, 110]] = 2e5
    else:
        rng = np.random.default_rng(places)
        spots[tuple(rng.integers(20, side - 20, 3) for side in SIZE)] = 2e5
    spots = cv2.GaussianBlur(spots, (0, 0), 2)
    flow = flow_of(panned(floor + spots, noise).astype(np.uint16))
    assert np.linalg.norm(flow - MOTION, axis=2)[spots > 4000].mean() < 1


@pytest.mark.parametrize("size", [(1, 1), (1, 50), (40, 50)])
@pytest.mark.parametrize("value", [0, 3e38, np.nan])
def test_frames_of_one_value_are_black(flow_of, size, value):
    assert np.array_equal(flow_of(np.full((2, *size), value, "f4")), flow_of(np.zeros((2, *size), "u1")))
