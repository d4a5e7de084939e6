"""The furnished room: 5 m by 4.4 m around the origin, z up, with the window at -x and the sofa at +y."""

from itertools import product
from typing import Any

import bpy
import numpy as np
from shapes import Triple, box, lathe, material, mesh, plane, steps

PALETTE = "27475e e9dfc8 c4573a dda63c 4f7d6b f1ede4 7a3340 2e3138"
BALL_RADIUS = 0.2


def furnish() -> Any:
    """All that stands still, as one object."""
    random = np.random.default_rng(0)
    wood, white = material("7d5433 ad8050", scale=(0.6, 7, 7)), material("efede6")
    shell(white)
    window(white)
    sofa(wood)
    table(wood, white)
    bookcase(white, random)
    sideboard(wood, white)
    plant((-1.9, 1.65, 0), 1.0, random)
    plant((2.25, -1.2, 0.76), 0.4, random)
    bpy.ops.object.select_all(action="SELECT")
    room = bpy.context.view_layer.objects.active = bpy.context.selected_objects[0]
    bpy.ops.object.join()
    bpy.ops.object.transform_apply()
    return room


def shell(white: Any) -> None:
    """Floor, rug, ceiling, and plain walls with skirting boards."""
    plaster = material("ded8cb")
    plane((-2.5, -2.2, 0), (5, 0, 0), (0, 4.4, 0), material("4a301c a87c50 d4b080", "planks", (0.5, 8, 1)))
    plane(
        (-1.3, -0.1, 0.008),
        (2.5, 0, 0),
        (0, 1.6, 0),
        material("a8503a d9cdb4 3d5566 d9cdb4 c9bb9e", "diamonds", (0.5,) * 3),
    )
    plane((-2.5, -2.2, 2.6), (0, 4.4, 0), (5, 0, 0), white)
    plane((-2.5, 2.2, 0), (5, 0, 0), (0, 0, 2.6), material("a9bab0"))
    plane((2.5, 2.2, 0), (0, -4.4, 0), (0, 0, 2.6), plaster)
    plane((2.5, -2.2, 0), (-5, 0, 0), (0, 0, 2.6), plaster)
    for y, z, width, height in ((-2.2, 0, 1.6, 2.6), (1.2, 0, 1, 2.6), (-0.6, 0, 1.8, 0.8), (-0.6, 2.3, 1.8, 0.3)):
        plane((-2.5, y, z), (0, width, 0), (0, 0, height), plaster)
    for side in (-1, 1):
        box((0, side * 2.188, 0.052), (5, 0.02, 0.1), white)
        box((side * 2.488, 0, 0.052), (0.02, 4.4, 0.1), white)


def window(white: Any) -> None:
    """Its frame, curtains, a radiator, and a hedge outside."""
    for y in np.linspace(-0.6, 1.2, 4).tolist():
        box((-2.5, y, 1.55), (0.07, 0.05, 1.5), white)
    for z, depth in ((0.8, 0.26), (1.8, 0.06), (2.3, 0.08)):
        box((-2.5, 0.3, z), (depth, 1.86, 0.05), white)
    for y in np.linspace(-0.3, 0.9, 15).tolist():
        box((-2.43, y, 0.43), (0.08, 0.055, 0.5), white, 0.015)
    along, up = np.meshgrid(np.linspace(0, 0.5, 50), np.linspace(0.06, 2.55, 14), indexing="ij")
    folds = np.dstack([0.03 * np.sin(55 * along + np.sin(up + 9 * along)), along, up])
    for y in (-1.05, 1.15):
        mesh([folds], material("d3b17a"), (-2.33, y, 0))
    garden = np.array([[(-5, y, z) for z in (-3, 2)] for y in (-12, 16)])
    mesh([garden], material("3f6635 8fb565 e2eec4", scale=(0.7,) * 3, glow=1.3))


def sofa(wood: Any) -> None:
    """With cushions, a lamp beside it and pictures above."""
    cloth, dark = material("38596f 436980", scale=(12,) * 3), material("2b2b2e")
    box((-0.1, 1.7, 0.24), (2, 0.85, 0.2), cloth, 0.03)
    for x in (-0.73, -0.1, 0.53):
        box((x, 1.6, 0.42), (0.63, 0.7, 0.17), cloth, 0.06)
        box((x, 2.0, 0.7), (0.63, 0.22, 0.5), cloth, 0.08, (-0.2, 0, 0))
    for x in (-1.14, 0.94):
        box((x, 1.7, 0.41), (0.19, 0.9, 0.54), cloth, 0.06)
        lathe((x, 1.34, 0), steps((0.018, 0), (0.03, 0.15)), wood)
    for x, colours, angle in ((-0.8, "d29a30 e0ad48", 0.4), (0.6, "b84f35 cc6848", -0.4)):
        box((x, 1.74, 0.68), (0.4, 0.15, 0.38), material(colours), 0.07, (-0.4, 0, angle))
    for x, width, height in ((-0.5, 0.85, 0.62), (0.38, 0.48, 0.62)):
        box((x, 2.18, 1.55), (width, 0.03, height), dark)
        for y, inset, colours in ((2.162, 0.02, "f1ede4"), (2.16, 0.08, PALETTE)):
            corner = (x - width / 2 + inset, y, 1.55 - height / 2 + inset)
            paint = material(colours, "contours", (0.5, 1, 0.8))
            plane(corner, (width - 2 * inset, 0, 0), (0, 0, height - 2 * inset), paint)
    lathe((1.45, 1.8, 0), [(0.16, 0), (0.16, 0.02), (0.013, 0.04), (0.013, 1.4)], dark)
    lathe((1.45, 1.8, 0), [(0.23, 1.35), (0.16, 1.68)], material("ffe2ae ffd9a0", glow=1.4))


def table(wood: Any, white: Any) -> None:
    """A low one, with books, a cup and oranges."""
    box((-0.1, 0.65, 0.4), (1.1, 0.56, 0.04), wood, 0.015)
    for x, y in product((-0.56, 0.36), (0.44, 0.86)):
        lathe((x, y, 0), steps((0.014, 0), (0.026, 0.38)), wood)
    box((-0.4, 0.65, 0.437), (0.28, 0.2, 0.03), white, turn=(0, 0, 0.2))
    box((-0.4, 0.65, 0.466), (0.23, 0.16, 0.025), material("7a3340"), turn=(0, 0, -0.2))
    lathe((-0.1, 0.5, 0.425), [(0.03, 0), (0.042, 0.03), (0.042, 0.09), (0.036, 0.09), (0.03, 0.02)], white)
    lathe((0.2, 0.68, 0.425), [(0.06, 0), (0.15, 0.05), (0.14, 0.055), (0, 0.01)], white)
    for x, y in ((0.15, 0.66), (0.25, 0.64), (0.22, 0.74)):
        lathe((x, y, 0.5), half_circle(0.051), material("ee8a1e"))


def bookcase(white: Any, random: np.random.Generator) -> None:
    """Five shelves, partly filled."""
    covers = [material(f"{colour} " * 5 + "d9cdb4", "contours", (0.1, 3, 5)) for colour in PALETTE.split()]
    for y in (0.5, 1.7):
        box((2.33, y, 0.98), (0.32, 0.03, 1.96), white)
    shelves = np.linspace(0.1, 1.94, 6)
    for z in shelves:
        box((2.33, 1.1, z), (0.31, 1.17, 0.03), white)
    for z in shelves[:-1]:
        y, end = 0.53 + random.uniform(0, 0.3), random.uniform(1.25, 1.62)
        while y < end:
            size = random.uniform((0.15, 0.03, 0.19), (0.22, 0.065, 0.3))
            box((2.3, y + size[1] / 2, z + 0.016 + size[2] / 2), size, covers[random.integers(len(covers))])
            y += size[1] + 0.003


def sideboard(wood: Any, white: Any) -> None:
    """With vases, and a clock above."""
    dark = material("2b2b2e")
    box((2.27, -0.7, 0.47), (0.42, 1.5, 0.58), wood, 0.01)
    for y in (-1.18, -0.7, -0.22):
        box((2.05, y, 0.47), (0.02, 0.46, 0.5), white)
        box((2.03, y, 0.64), (0.02, 0.12, 0.015), dark)
        lathe((2.12, y, 0), steps((0.015, 0), (0.025, 0.18)), dark)
    up = np.linspace(0, 1, 14)
    for y, height, colour in ((-0.2, 0.36, "27475e"), (-0.42, 0.22, "c4573a")):
        lathe((2.26, y, 0.76), np.c_[0.06 + 0.035 * np.sin(5.5 * up), height * up], material(colour))
    for radius, depth, paint in ((0.2, 0.03, dark), (0.18, 0.034, white)):
        profile = [(radius, 0), (radius, depth), (radius - 0.005, depth), (0, depth)]
        lathe((2.5, -0.6, 1.6), profile, paint, (0, -np.pi / 2, 0))
    marks = [(hour * np.pi / 6, 0.15, 0.03) for hour in range(12)]
    for angle, out, length in (*marks, (1, 0.06, 0.14), (-1, 0.04, 0.1)):
        at = (2.46, -0.6 - out * np.sin(angle), 1.6 + out * np.cos(angle))
        box(at, (0.01, 0.012, length), dark, turn=(angle, 0, 0))


def plant(at: Triple, size: float, random: np.random.Generator) -> None:
    """A pot with long, arching leaves."""
    pot = np.array([(0.14, 0), (0.17, 0.15), (0.2, 0.36), (0.18, 0.36), (0.17, 0.3), (0, 0.3)])
    lathe(at, size * pot, material("b56a48"))
    green = material("39702f 74a548", scale=(2, 2, 2))
    along, across = np.meshgrid(np.linspace(0, 1, 16), (-1, 0, 1), indexing="ij")
    width = 0.004 + 0.055 * np.sin(np.pi * along**2.5)
    for leaf in range(36):
        reach, height = random.uniform((0.2, 0.4), (0.52, 1.3))
        grid = np.dstack([0.03 + reach * along**2, across * width, 0.3 + height * np.sin(1.8 * along)])
        mesh([size * grid], green, at, (0, 0, 2.4 * leaf))


def half_circle(radius: float) -> np.ndarray:
    """The profile of a sphere."""
    angle = np.linspace(0, np.pi, 21)
    return radius * np.c_[np.sin(angle), -np.cos(angle)]


def toys() -> tuple[Any, Any]:
    """What moves: a beach ball, and a paper lantern whose origin is where its cord meets the ceiling."""
    ball = lathe((0, 0, 0), half_circle(BALL_RADIUS), material("d8402f f1ede4 2d6fb5 f1ede4 eebb2c f1ede4", "segments"))
    profile = np.vstack([half_circle(0.19)[:-1] - (0, 1.15), (0.005, -0.96), (0.005, 0)])
    return ball, lathe((0.5, 0.5, 2.6), profile, material("c4573a f1ede4 dda63c f1ede4", "contours", (2, 2, 2)))
