"""A world along a road, projected for a camera that follows that road without shaking.

Lengths are in metres: x goes to the right of the camera's path, y down, and z ahead. The road bends sideways by
`curvature` z²/2. Seen from such a camera the strips along the road never move, only their textures do, so they are
intersected with the rays once for all frames. A ray (x/z, y/z) is a pixel of the canvas.
"""

from dataclasses import dataclass, field
from enum import IntEnum
from typing import NamedTuple

import cv2
import numpy as np

Vector = tuple[float, float, float]
FARTHEST, NEAREST = 600.0, 0.6  # depths beyond which no strip, and before which no card is drawn
LEVELS = 8  # of a strip's texture, each blurred twice as far along the road as the one before
DARK = 0.04  # share of the daylight below which nothing is seen, so that scenery counts as sky


class Part(IntEnum):
    """What a pixel of a drive shows. FIXED is fixed to the camera: a bonnet, a dashboard, bars, printed text."""

    SKY, GROUND, SCENERY, VEHICLE, FIXED = range(5)


class Strip(NamedTuple):
    """A surface that runs along the road, from the point (x, y) of its texture's first row to that of its last."""

    first: tuple[float, float]
    last: tuple[float, float]
    texture: np.ndarray
    period: float  # metres after which the texture repeats
    part: Part


class Card(NamedTuple):
    """A flat texture from a `corner` along two edges, at time 0. `velocity`: its (x, z) in a frame's time."""

    corner: Vector
    across: Vector
    down: Vector
    texture: np.ndarray
    part: Part = Part.SCENERY
    velocity: tuple[float, float] = (0, 0)
    shines: bool = False


@dataclass
class World:
    """A road's surroundings. The camera advances by `speed` in a frame's time, of which `shutter` is exposed.

    Strips are listed from the outer ones to the inner ones. `daylight` is 1 by day; with less, headlamps shine.
    """

    height: float
    speed: float
    curvature: float
    shutter: float
    daylight: float
    strips: list[Strip] = field(default_factory=list)
    cards: list[Card] = field(default_factory=list)


class View(NamedTuple):
    """A canvas's image (H,W,3) uint8, and of each pixel the inverse depth, the `Part` and the own velocity (H,W,2)."""

    image: np.ndarray
    nearness: np.ndarray
    parts: np.ndarray
    velocity: np.ndarray


class Canvas(NamedTuple):
    """A grid of rays: its size (H,W), its focal length, and the pixel (x, y) that looks straight ahead."""

    size: tuple[int, int]
    focal: float
    centre: tuple[float, float]

    def rays(self) -> tuple[np.ndarray, np.ndarray]:
        """The x/z of the columns (1,W), and the y/z of the rows (H,1)."""
        y, x = (np.arange(side, dtype=np.float32) for side in self.size)
        return (x[None] - self.centre[0]) / self.focal, (y[:, None] - self.centre[1]) / self.focal

    def matrix(self) -> np.ndarray:
        """The camera matrix (3,3)."""
        return np.array([[self.focal, 0, self.centre[0]], [0, self.focal, self.centre[1]], [0, 0, 1]])


def looked_up(values: np.ndarray, pixels: np.ndarray, interpolation: int = cv2.INTER_NEAREST) -> np.ndarray:
    """The values of a canvas at its pixels (h,w,2)."""
    x, y = cv2.split(pixels)
    return np.asarray(cv2.remap(values, x, y, interpolation, borderMode=cv2.BORDER_REPLICATE))


def paint(view: View, box: tuple[slice, slice], colours: np.ndarray, nearness: np.ndarray, part: Part) -> np.ndarray:
    """Lay colours (h,w,4) over a box of the view where they are nearer; the mask of the pixels that are now theirs."""
    opacity = cv2.extractChannel(colours, 3) * (nearness > view.nearness[box])
    share = opacity * np.float32(1 / 255)
    view.image[box] = cv2.blendLinear(cv2.cvtColor(colours, cv2.COLOR_RGBA2RGB), view.image[box], share, 1 - share)
    covered = opacity > 127
    np.copyto(view.nearness[box], nearness, where=covered)
    np.copyto(view.parts[box], np.uint8(part), where=covered)
    return np.asarray(covered)


class ProjectedStrip:
    """A strip on a canvas: where each pixel looks into its texture, which is blurred as far as the pixel reaches."""

    def __init__(self, strip: Strip, world: World, canvas: Canvas) -> None:
        self.part, (rows, columns) = strip.part, strip.texture.shape[:2]
        nearness, share = self.intersected(strip, world.curvature, canvas)
        shown = (nearness > 1 / FARTHEST) & (share >= 0) & (share <= 1)
        left, top, width, height = cv2.boundingRect(shown.view(np.uint8))
        self.box, self.is_seen = np.s_[top : top + height, left : left + width], min(width, height) > 1
        if not self.is_seen:
            return
        shown, depth = shown[self.box], 1 / nearness[self.box].clip(1 / FARTHEST)
        self.nearness, self.step = nearness[self.box] * shown, world.speed * columns / strip.period
        self.column, row = depth * (columns / strip.period), share[self.box].clip(0, 1) * (rows - 1)
        exposed = max(abs(self.step) * world.shutter, 1)
        level = np.log2((self.footprint(self.column) / exposed).clip(1, 2 ** (LEVELS - 1))).round()
        reach = self.footprint(row)[::3, ::3]
        reaches = [reach[shown[::3, ::3] & (level[::3, ::3] == number)] for number in range(LEVELS)]
        blurs = [(exposed * 2**number, np.median(one) if one.size else 1) for number, one in enumerate(reaches)]
        self.levels = np.vstack([self.blurred(strip.texture, *blur) for blur in blurs])
        self.row, self.column = row + rows * level, self.column % columns

    @staticmethod
    def intersected(strip: Strip, curvature: float, canvas: Canvas) -> tuple[np.ndarray, np.ndarray]:
        """Each ray's inverse depth on the strip's endless surface, and the share of the way from `first` to `last`."""
        (x, y), (x0, y0), (dx, dy) = canvas.rays(), strip.first, np.subtract(strip.last, strip.first).tolist()
        nx, ny = dy / (dy * x0 - dx * y0), -dx / (dy * x0 - dx * y0)  # the surface has nx x + ny y = 1
        facing = nx * x + ny * y
        square = facing * facing - 2 * nx * curvature
        nearness = (facing + np.sqrt(np.abs(square))) * (square > 0) / 2
        depth = 1 / nearness.clip(1 / FARTHEST)
        along = dx * (depth * (x - curvature / 2 * depth) - x0) + dy * (y * depth - y0)
        return nearness, along / (dx * dx + dy * dy)

    @staticmethod
    def footprint(coordinate: np.ndarray) -> np.ndarray:
        """How far a texture coordinate (H,W) goes within each pixel."""
        return np.asarray(cv2.magnitude(*(cv2.Sobel(coordinate, -1, *axis, ksize=1) for axis in ((1, 0), (0, 1)))) / 2)

    @staticmethod
    def blurred(texture: np.ndarray, along: float, across: float) -> np.ndarray:
        """The texture under a box of so many columns and rows. Odd sides keep it in place."""
        wide, high = (2 * int(min(side, 120) / 2) + 1 for side in (along, across))
        wrapped = cv2.copyMakeBorder(texture, 0, 0, wide, wide, cv2.BORDER_WRAP)
        return np.asarray(cv2.blur(wrapped, (wide, high))[:, wide:-wide])

    def draw(self, view: View, time: int) -> None:
        """Paint the strip as it looks in a frame."""
        if self.is_seen:
            column = self.column + np.float32(time * self.step)
            colours = cv2.remap(self.levels, column, self.row, cv2.INTER_LINEAR, borderMode=cv2.BORDER_WRAP)
            paint(view, self.box, colours, self.nearness, self.part)


class ProjectedCard:
    """A card whose texture has about its size on the canvas, and is blurred by its motion."""

    def __init__(self, card: Card, world: World, canvas: Canvas) -> None:
        self.card, self.world, self.canvas = card, world, canvas
        edges = self.edges(0)
        middle = edges @ (0.5, 0.5, 1)
        middle[2] = max(middle[2], 2)
        slopes = canvas.focal * (edges[:2, :2] - np.outer(middle[:2] / middle[2], edges[2, :2])) / middle[2]
        size = np.minimum(np.ceil(1.3 * np.linalg.norm(slopes, axis=0)) + 1, card.texture.shape[1::-1]).astype(int)
        later = np.linalg.lstsq(self.edges(world.shutter), middle, rcond=None)[0]
        blur = np.abs(later[:2] / max(later[2], 0.2) - 0.5).clip(0, 0.3) * size
        texture = cv2.resize(card.texture, size.tolist(), interpolation=cv2.INTER_AREA)
        self.texture = cv2.copyMakeBorder(
            cv2.blur(texture, (blur + 1).astype(int).tolist()), 1, 1, 1, 1, cv2.BORDER_REPLICATE
        )
        self.texture[[0, -1], :, 3] = self.texture[:, [0, -1], 3] = 0
        self.to_texture, self.depth = np.array([[size[0], 0, 0.5], [0, size[1], 0.5], [0, 0, 1]]), middle[2]

    def edges(self, time: float) -> np.ndarray:
        """The columns across, down and corner (3,3), as the camera sees them at a time."""
        card, bend = self.card, self.world.curvature / 2
        corner = np.add(card.corner, time * np.array([card.velocity[0], 0, card.velocity[1] - self.world.speed]))
        edges = np.array([card.across, card.down, corner], float).T
        edges[0] += bend * np.array([*((corner[2] + edges[2, :2]) ** 2 - corner[2] ** 2), corner[2] ** 2])
        return edges

    def draw(self, view: View, time: int) -> None:
        """Paint the card as it looks in a frame."""
        to_canvas = self.canvas.matrix() @ (edges := self.edges(time))
        corners = edges @ [[0, 0, 1, 1], [0, 1, 0, 1], [1, 1, 1, 1]]
        if corners[2].max() < NEAREST or abs(np.linalg.det(edges)) < 1e-6:
            return
        pixels = self.canvas.focal * corners[:2].T / corners[2, :, None].clip(NEAREST / 4) + self.canvas.centre
        (left, top), (right, bottom) = np.clip(
            [pixels.min(0) - 1, pixels.max(0) + 2], 0, self.canvas.size[::-1]
        ).astype(int)
        if right <= left or bottom <= top:
            return
        to_card = np.linalg.inv(to_canvas) @ [[1, 0, left], [0, 1, top], [0, 0, 1]]
        size, flags = (int(right - left), int(bottom - top)), cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        colours = cv2.warpPerspective(
            self.texture, self.to_texture @ to_card, size, flags=flags, borderMode=cv2.BORDER_REPLICATE
        )
        a, b, c = to_card[2].tolist()
        nearness = a * np.arange(size[0], dtype=np.float32) + (b * np.arange(size[1], dtype=np.float32)[:, None] + c)
        box = np.s_[top:bottom, left:right]
        covered = paint(view, box, colours, nearness * (nearness < 1 / NEAREST), self.card.part)
        for axis, velocity in enumerate(self.card.velocity):
            np.copyto(view.velocity[box][..., axis], np.float32(velocity), where=covered)


class Renderer:
    """The views of a world before a sky (H,W,3) of the canvas's size.

    `beam`: the headlamps' reach in metres, and half of their cone's width as x/z.
    """

    def __init__(self, world: World, canvas: Canvas, sky: np.ndarray, beam: tuple[float, float]) -> None:
        self.world, self.canvas, self.sky, self.beam = world, canvas, sky, beam
        self.strips = [ProjectedStrip(strip, world, canvas) for strip in world.strips]
        self.cards = sorted((ProjectedCard(card, world, canvas) for card in world.cards), key=lambda one: -one.depth)

    def view(self, time: int) -> View:
        """What the canvas shows in a frame."""
        size, shift = self.canvas.size, -time * self.world.speed * self.world.curvature * self.canvas.focal
        sky = cv2.warpAffine(self.sky, np.array([[1, 0, shift], [0, 1, 0]]), size[::-1], borderMode=cv2.BORDER_REFLECT)
        view = View(sky, np.zeros(size, np.float32), np.zeros(size, np.uint8), np.zeros((*size, 2), np.float32))
        for strip in self.strips:
            strip.draw(view, time)
        for card in (one for one in self.cards if not one.card.shines):
            card.draw(view, time)
        if self.world.daylight < 1:
            self.darken(view)
        for card in (one for one in self.cards if one.card.shines):
            card.draw(view, time)
        return view

    def darken(self, view: View) -> None:
        """Leave the daylight and the headlamps' beam."""
        (x, y), (reach, wide) = self.canvas.rays(), self.beam
        near = np.square(reach * view.nearness)
        beam = near / (1 + near) * np.exp(-np.square(x / wide)) * np.exp(20 * y.clip(max=0))
        # Lines and signs throw the beam back, so they shine where the asphalt is dark already.
        bright = (cv2.extractChannel(view.image, 0) > 175) & (view.parts != Part.SKY)
        light = self.world.daylight + 1.3 * (1 - self.world.daylight) * np.where(bright, beam**0.4, beam)
        view.image[:] = cv2.multiply(view.image, cv2.merge([light] * 3), dtype=cv2.CV_8U)
        unseen = (light < DARK) & (view.parts == Part.SCENERY)
        view.nearness[unseen], view.parts[unseen] = 0, Part.SKY

    def moved(self, view: View, pixels: np.ndarray, frames: int) -> tuple[np.ndarray, np.ndarray]:
        """Where the points that a view shows at these pixels (h,w,2) are after so many frames.

        Also the mask of those that stay well before the camera.
        """
        near, velocity = looked_up(view.nearness, pixels), looked_up(view.velocity, pixels)
        smooth = looked_up(view.nearness, pixels, cv2.INTER_LINEAR)
        # Interpolation is exact on a plane, and wrong across an outline.
        near = np.where(np.abs(smooth - near) < 1 / (self.canvas.focal * self.world.height), smooth, near)
        (x, y), (sideways, ahead), centre = cv2.split(pixels), cv2.split(velocity), self.canvas.centre
        advance = frames * (ahead - self.world.speed)
        left = 1 + advance * near
        shift = self.canvas.focal * (frames * sideways * near + self.world.curvature * advance * (1 + left) / 2)
        nearer = 1 / left.clip(0.3)
        return cv2.merge(
            [(x - centre[0] + shift) * nearer + centre[0], (y - centre[1]) * nearer + centre[1]]
        ), left > 0.3
