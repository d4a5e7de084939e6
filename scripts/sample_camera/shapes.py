"""Meshes and procedural materials for Blender, in metres. Meshes are fine grids, since their vertices store light."""

from collections.abc import Sequence
from typing import Any

import bpy
import numpy as np

Triple = Sequence[float] | np.ndarray
SPACING = 0.06


def mesh(grids: list[np.ndarray], paint: Any, at: Triple = (0, 0, 0), turn: Triple = (0, 0, 0)) -> Any:
    """An object of (N,M,3) grids of points, each of which faces along its first axis × its second."""
    points, merged = np.unique(np.vstack([grid.reshape(-1, 3) for grid in grids]).round(6), axis=0, return_inverse=True)
    faces, start = [], 0
    for grid in grids:
        index = merged[start : start + grid.size // 3].reshape(grid.shape[:2])
        faces += np.dstack([index[:-1, :-1], index[1:, :-1], index[1:, 1:], index[:-1, 1:]]).reshape(-1, 4).tolist()
        start += index.size
    data = bpy.data.meshes.new("mesh")
    data.from_pydata(points.tolist(), [], faces)
    data.shade_smooth()
    data.materials.append(paint)
    made = bpy.data.objects.new("object", data)
    made.location, made.rotation_euler = at, turn
    bpy.context.collection.objects.link(made)
    return made


def steps(start: Any, end: Any) -> np.ndarray:
    """Numbers or points from start to end, at most SPACING apart."""
    return np.linspace(start, end, 2 + int(np.linalg.norm(np.subtract(end, start)) / SPACING))


def plane(corner: Triple, side1: Triple, side2: Triple, paint: Any) -> Any:
    """A rectangle that faces along side1 × side2."""
    return mesh([steps(0, side1)[:, None] + steps(0, side2)], paint, corner)


def box(at: Triple, size: Triple, paint: Any, radius: float = 0.004, turn: Triple = (0, 0, 0)) -> Any:
    """A box with rounded edges, by its centre."""
    inner = np.divide(size, 2) - radius
    rim = radius * np.array([0.4, 1] if radius > 0.02 else [1])
    knots = [np.r_[-half - rim[::-1], steps(-half, half), half + rim] for half in inner]
    lattice = np.stack(np.meshgrid(*knots, indexing="ij"), -1)
    grids = []
    for order in ((0, 1, 2), (1, 2, 0), (2, 0, 1)):
        turned = lattice.transpose(*order, 3)
        for side in (turned[-1], turned[0, ::-1]):
            core = side.clip(-inner, inner)
            grids.append(core + radius * (side - core) / np.linalg.norm(side - core, axis=-1, keepdims=True))
    return mesh(grids, paint, at, turn)


def lathe(at: Triple, profile: Any, paint: Any, turn: Triple = (0, 0, 0)) -> Any:
    """A surface of revolution, from pairs of radius and height that go upward."""
    radius, height = np.transpose(profile)
    radius = radius.clip(0.001)
    angle = np.linspace(0, 2 * np.pi, 33 if radius.max() > 0.05 else 11)[:, None]
    grid = np.dstack(np.broadcast_arrays(radius * np.cos(angle), radius * np.sin(angle), height))
    return mesh([grid], paint, at, turn)


def node(paint: Any, kind: str, inputs: dict[Any, Any] | None = None, **settings: Any) -> Any:
    """The outputs of a new shader node, whose inputs are values or other nodes' outputs."""
    made = paint.node_tree.nodes.new(f"ShaderNode{kind}")
    for name, value in settings.items():
        setattr(made, name, value)
    for name, value in (inputs or {}).items():
        if isinstance(value, bpy.types.NodeSocket):
            paint.node_tree.links.new(value, made.inputs[name])
        else:
            made.inputs[name].default_value = value
    return made.outputs


def pattern(paint: Any, kind: str, scale: Triple) -> Any:
    """A number from 0 to 1 at each point of an object."""
    place = node(paint, "TexCoord")["Object"]
    scaled = node(paint, "VectorMath", {0: place, 1: scale}, operation="MULTIPLY")[0]
    if kind == "segments":
        return node(paint, "TexGradient", {0: place}, gradient_type="RADIAL")[1]
    if kind == "diamonds":
        return node(paint, "TexVoronoi", {0: scaled, "Randomness": 0}, distance="MANHATTAN", voronoi_dimensions="2D")[0]
    noise = node(paint, "TexNoise", {0: scaled, "Detail": 0 if kind == "contours" else 2})[0]
    if kind == "planks":
        planks = node(paint, "TexBrick", {0: place, "Scale": 1.8, "Mortar Size": 0.006, "Brick Width": 2})[0]
        return node(paint, "MixRGB", {1: noise, 2: planks})[0]
    return node(paint, "MapRange", {0: noise, 1: 0.25, 2: 0.75})[0]


def material(colours: str, kind: str = "noise", scale: Triple = (8, 8, 8), glow: float = 0) -> Any:
    """A matt material of one hexadecimal sRGB colour, or a pattern of several; with `glow` it has no shading."""
    paint = bpy.data.materials.new(colours)
    paint.node_tree.nodes.clear()
    paint["glow"] = glow
    linear = [(*((byte / 255) ** 2.2 for byte in bytes.fromhex(colour)), 1) for colour in colours.split()]
    albedo = node(paint, "ValToRGB", {0: pattern(paint, kind, scale) if len(linear) > 1 else 0}, name="albedo")[0]
    ramp, blended = albedo.node.color_ramp, kind in ("noise", "planks")
    ramp.interpolation = "LINEAR" if blended else "CONSTANT"
    ramp.elements.remove(ramp.elements[1])
    ramp.elements[0].color = linear[0]
    for index, colour in enumerate(linear[1:], 1):
        ramp.elements.new(index / (len(linear) - blended)).color = colour
    node(paint, "OutputMaterial", {0: node(paint, "BsdfDiffuse", {0: albedo}, name="matt")[0]}, name="output")
    return paint
