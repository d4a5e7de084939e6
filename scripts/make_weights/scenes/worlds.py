"""Rooms and landscapes of simple solids before a moving camera, which the C++ files in ray_tracer/ render."""

import ctypes
from functools import cache
from pathlib import Path

import cv2
import numpy as np

from mdflow.errors import InputError
from mdflow.kernels import building, loading
from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.recording import expose
from mdflow.synthetic.scenery import draw_outline
from mdflow.synthetic.textures import SIZE, to_uint8
from scripts.make_weights.scenes.occluders import foliage, lattice
from scripts.make_weights.scenes.pair import Pair

SOURCES = Path(__file__).with_name("ray_tracer")
TEXTURES, OUTLINE_SIDE = 16, 256  # textures of a world, and pixels a side of an outline as in surfaces.h
DARK, GRAY = 0.12, 0.12  # shares of the worlds in dim light, and without colour


@cache
def load_ray_tracer() -> ctypes.CDLL:
    """The library, compiled once and kept; InputError without a compiler."""
    if (compiler := building.compiler_command()) is None:
        raise InputError("The ray-traced scenes need a C++ compiler; install g++, or name one in $CXX.")
    command = building.core_command(compiler, loading.core_flags())
    return loading.kept(building.library_name(SOURCES, command), command, [str(SOURCES / "render.cpp")])


def make_mipmap(texture: np.ndarray) -> np.ndarray:
    """The RGBA pixels (N,4) of a texture (SIZE,SIZE,3), followed by those of each halving of it."""
    levels = [cv2.cvtColor(texture, cv2.COLOR_RGB2RGBA)]
    while len(levels) < SIZE.bit_length():
        levels.append(cv2.resize(levels[-1], None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA))
    return np.concatenate([level.reshape(-1, 4) for level in levels])


def make_outlines(rng: np.random.Generator) -> np.ndarray:
    """The masks (N,h,w) uint8 of flat solids: leaves, bars, a rectangle, and some polygons and blobs."""
    size = OUTLINE_SIDE, OUTLINE_SIDE
    masks = np.zeros((8, *size), np.uint8)
    for mask in masks:
        draw_outline(rng, mask)
    masks[0], masks[1], masks[2] = masks[0] * foliage(size, rng), 255 * lattice(size, rng), 255
    return masks


def world(chance: Chance, size: tuple[int, int] = (256, 384)) -> Pair:
    """A ray-traced room or landscape of a size (height, width). Many of its walls are blank."""
    textures = np.stack(
        [make_mipmap(chance.bank[int(place)]) for place in chance.rng.integers(len(chance.bank), size=TEXTURES)]
    )
    outlines, light, truth = make_outlines(chance.rng), np.empty((2, *size, 3), "f4"), np.empty((*size, 3), "f4")
    arrays = (ctypes.c_void_p(one.ctypes.data) for one in (textures, outlines, light, truth))
    load_ray_tracer().render(chance.count(0, 2**31 - 1), *size, len(textures), len(outlines), *arrays)
    light = light.mean(3, keepdims=True).repeat(3, 3) if chance.odds(GRAY) else light
    gain, camera = 255 * (chance.scale(0.15, 0.6) if chance.odds(DARK) else 1), chance.count(0, 2**31)
    image1, image2 = (to_uint8(expose(gain * one, np.random.default_rng(camera), chance.rng)) for one in light)
    return Pair(image1, image2, truth[..., :2], truth[..., 2], np.zeros(size, np.uint8))
