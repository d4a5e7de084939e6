"""Soft light is baked once into the room's vertices; only the sun is traced in each frame, which needs few samples."""

from typing import Any

import bpy
import numpy as np
from mathutils import Vector
from room import BALL_RADIUS
from shapes import Triple, node


def lamp(kind: str, at: Triple, direction: Triple, **settings: Any) -> Any:
    """A light in the scene."""
    bpy.ops.object.light_add(type=kind, location=at, rotation=Vector(direction).to_track_quat("-Z", "Y").to_euler())
    for name, value in settings.items():
        setattr(bpy.context.object.data, name, value)
    return bpy.context.object


def bake(room: Any, samples: int) -> None:
    """Store the light of the sky and the lamps, with its bounces, as the room's attribute "light"."""
    lamps = [
        lamp("AREA", (-2.65, 0.3, 1.55), (1, 0, 0), size=1.6, energy=70, color=(0.88, 0.94, 1)),
        lamp("AREA", (0.3, -1.2, 2.3), (-0.3, 0.5, -1), size=1.0, energy=46, color=(1, 0.96, 0.9)),
        lamp("POINT", (1.45, 1.8, 1.52), (0, 0, -1), shadow_soft_size=0.06, energy=16, color=(1, 0.7, 0.4)),
    ]
    room.data.color_attributes.active_color = room.data.color_attributes.new("light", "FLOAT_COLOR", "POINT")
    bpy.ops.object.select_all(action="DESELECT")
    room.select_set(True)
    bpy.context.view_layer.objects.active = room
    bpy.context.scene.cycles.samples, bpy.context.scene.cycles.max_bounces = samples, 3
    bpy.context.scene.cycles.sample_clamp_indirect = 1.0  # or the inside of the lampshade leaves blotches on the walls
    bpy.ops.object.bake(type="DIFFUSE", pass_filter={"DIRECT", "INDIRECT"}, target="VERTEX_COLORS")
    for one in lamps:
        bpy.data.objects.remove(one)
    smooth(room.data)


def smooth(data: Any) -> None:
    """Average the baked light along the edges. Vertices buried in another object are black and do not count."""
    stored = data.color_attributes["light"].data
    light = np.array([vertex.color for vertex in stored])
    light[:, 3] = light[:, :3].max(1) > 0.005
    edges = np.array([edge.vertices for edge in data.edges])
    for _ in range(6):
        np.add.at(light, edges, light[edges[:, ::-1]])
    stored.foreach_set("color", (light / light[:, 3:].clip(1)).ravel())


def soft_light(paint: Any, room: Any, ball: Any) -> Any:
    """The baked light less what the ball hides of it; on a moving object, a gradient toward the window."""
    if paint["glow"]:
        return (paint["glow"],) * 3
    if paint.name not in room.data.materials:
        normal = node(paint, "NewGeometry")["Normal"]
        facing = node(paint, "VectorMath", {0: normal, 1: (-0.25, -0.1, 0.25)}, operation="DOT_PRODUCT")[1]
        return node(paint, "Math", {0: facing, 1: 0.48}, operation="ADD")[0]
    distance = node(paint, "VectorMath", {0: node(paint, "TexCoord", object=ball)["Object"]}, operation="LENGTH")[1]
    falloff = node(paint, "Math", {0: distance, 1: -3}, operation="POWER")[0]
    left = node(paint, "Math", {0: falloff, 1: -(BALL_RADIUS**3), 2: 1}, operation="MULTIPLY_ADD")[0]
    baked = node(paint, "VertexColor", layer_name="light")[0]
    return node(paint, "VectorMath", {0: baked, 1: left}, operation="MULTIPLY")[0]


def switch_on(room: Any, ball: Any) -> None:
    """Let every material emit its soft light, and add sun and sky."""
    for paint in bpy.data.materials:
        nodes = paint.node_tree.nodes
        factors = {0: nodes["albedo"].outputs[0], 1: soft_light(paint, room, ball)}
        emitted = node(paint, "Emission", {0: node(paint, "VectorMath", factors, operation="MULTIPLY")[0]})[0]
        both = node(paint, "AddShader", {0: emitted, 1: nodes["matt"].outputs[0]})[0]
        paint.node_tree.links.new(both, nodes["output"].inputs[0])
        paint.cycles.emission_sampling = "NONE"
    lamp("SUN", (0, 0, 5), (1, 0.3, -0.55), energy=5, angle=0.005, color=(1, 0.9, 0.74))
    sky = bpy.context.scene.world = bpy.data.worlds.new("sky")
    sky.node_tree.nodes["Background"].inputs[0].default_value = (0.75, 0.9, 1.2, 1)
    sky.cycles.sampling_method, sky.cycles_visibility.diffuse = "NONE", False
    for one in bpy.data.objects:
        one.visible_diffuse = one.type == "LIGHT"  # the bounces are baked already
    bpy.context.scene.cycles.max_bounces = 0
