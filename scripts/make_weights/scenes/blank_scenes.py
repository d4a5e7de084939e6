"""Pairs with exact flow in which much is blank: a fixed camera, a pan under a sky, a screen, a game with sprites.

From these alone a network would learn that what is faint stands still. So other scenes have faint real motion.
"""

from collections.abc import Callable
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid, sampled
from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.recording import after_h264
from mdflow.synthetic.scenery import random_direction
from scripts.make_weights.scenes import surfaces
from scripts.make_weights.scenes.drives import with_copied_blocks
from scripts.make_weights.scenes.pair import Pair
from scripts.make_weights.scenes.surfaces import Size

Surface = Callable[[Chance, Size], np.ndarray]
SIZES = (360, 640), (360, 640), (400, 532), (480, 640)
MARGIN = 32  # pixels that are drawn around the frame, from where things enter it
SMALL, SMALL_WEIGHT = 0.05, 4.0  # a layer of less than this share of the frame has this weight in the loss


class Layer(NamedTuple):
    """Colours (H,W,3) and their opacity (H,W) in the second frame, and the flow (H,W,2) or (2,) that leads there."""

    colours: np.ndarray
    opacity: np.ndarray
    flow: np.ndarray


def one_of(chance: Chance, size: Size, shares: dict[Surface, float]) -> np.ndarray:
    """A surface of a kind that is drawn with these shares."""
    return list(shares)[chance.rng.choice(len(shares), p=list(shares.values()))](chance, size)


def motion(chance: Chance, least: float, most: float) -> np.ndarray:
    """A vector whose length is about in that range; it is more often horizontal."""
    return np.asarray(random_direction(chance.rng) * (1.2, 0.7) * chance.scale(least, most), np.float32)


def pan(chance: Chance, size: Size) -> np.ndarray:
    """The flow of a camera that turns. A wide lens bends it."""
    way = motion(chance, 0.7, 28)
    places = pixel_grid(size) / np.array(size[::-1], np.float32) - 0.5
    linear = chance.rng.normal(0, 0.08 * np.hypot(*way), (2, 2)).astype(np.float32)
    bends = chance.rng.uniform(-1.3, 1.3, 2).astype(np.float32) * (1 if chance.odds(0.25) else 0.1)
    return np.asarray(way * (1 + places**2 @ bends)[..., None] + places @ linear, np.float32)


def outline(chance: Chance, size: Size, middle: np.ndarray, radii: np.ndarray) -> np.ndarray:
    """The opacity of an ellipse or a rectangle, by its middle (x, y) and its radii in pixels."""
    mask = np.zeros(size, np.uint8)
    if chance.odds(0.5):
        cv2.ellipse(mask, middle.astype(int).tolist(), radii.astype(int).tolist(), 0, 0, 360, 255, -1, cv2.LINE_AA)
    else:
        cv2.rectangle(mask, (middle - radii).astype(int).tolist(), (middle + radii).astype(int).tolist(), 255, -1)
    return mask / np.float32(255)


def head_and_shoulders(chance: Chance, size: Size) -> np.ndarray:
    """The opacity of a person before a webcam."""
    sides, x, breadth = np.array(size[::-1]), chance.uniform(0.3, 0.7), chance.uniform(0.14, 0.42)
    body = outline(chance, size, sides * (x, 1), sides * (breadth, chance.uniform(0.3, 0.55)))
    return np.maximum(body, outline(chance, size, sides * (x, 0.4), sides * (0.35 * breadth, 0.2)))


def things(chance: Chance, size: Size) -> list[Layer]:
    """A few things with motions of their own, a convoy that moves alike, or a speaker's head and shoulders."""
    sides, kind = np.array(size[::-1]), chance.uniform(0, 1)

    def anywhere(least: float, most: float) -> np.ndarray:
        radii = chance.scale(least, most) * np.exp(chance.rng.normal(0, 0.3, 2))
        return outline(chance, size, chance.rng.random(2) * sides, radii)

    if kind < 0.6:
        masks = [anywhere(5, 140) for _ in range(chance.count(1, 4))]
    elif kind < 0.8:
        masks = [np.max([anywhere(12, 55) for _ in range(chance.count(3, 12))], 0)]
    else:
        masks = [head_and_shoulders(chance, size)]
    looks: dict[Surface, float] = {surfaces.photo: 0.75, surfaces.wall: 0.25}
    return [Layer(one_of(chance, size, looks), mask, motion(chance, 0.7, 28)) for mask in masks]


def ground(colours: np.ndarray, flow: np.ndarray | None = None) -> Layer:
    """The layer behind all others; without a flow it stands still."""
    return Layer(colours, np.ones(colours.shape[:2], np.float32), np.zeros(2, np.float32) if flow is None else flow)


def fixed_camera(chance: Chance, size: Size) -> list[Layer]:
    """Things before a ground that stands still, or nothing that moves."""
    looks: dict[Surface, float] = {surfaces.wall: 0.45, surfaces.page: 0.2, surfaces.skyline: 0.2, surfaces.photo: 0.15}
    return [ground(one_of(chance, size, looks)), *(things(chance, size) if chance.odds(0.85) else [])]


def panning_camera(chance: Chance, size: Size) -> list[Layer]:
    """A pan in which a blank sky moves as the land below it."""
    land = one_of(chance, size, {surfaces.skyline: 0.85, surfaces.photo: 0.15})
    return [ground(land, pan(chance, size)), *(things(chance, size) if chance.odds(0.6) else [])]


def faint_motion(chance: Chance, size: Size) -> list[Layer]:
    """A faint part drifts or sways before a fixed camera, or stands still in the distance while the ground passes."""
    colours = one_of(chance, size, {surfaces.faint: 0.6, surfaces.weave: 0.2, surfaces.hues: 0.2})
    if chance.odds(0.55):
        rows = np.arange(size[0]) < size[0] * chance.uniform(0.25, 0.7)
        mask = np.tile(rows[:: 1 if chance.odds(0.75) else -1, None], size[1]).astype(np.float32)
    else:
        mask = outline(chance, size, chance.rng.random(2) * size[::-1], chance.rng.uniform(0.15, 0.5, 2) * size[::-1])
    land, kind = surfaces.photo(chance, size), chance.uniform(0, 1)
    if kind < 0.55:
        return [ground(land), Layer(colours, mask, motion(chance, 0.3, 2.5))]
    if kind < 0.8:
        return [ground(land, motion(chance, 1, 14)), Layer(colours, mask, motion(chance, 0.3, 2) * chance.odds(0.3))]
    sway = cv2.blur(mask, (41, 41))[..., None] * motion(chance, 0.2, 1.5)
    return [ground(cv2.blendLinear(colours, land, mask, 1 - mask), sway)]


def composed(layers: list[Layer]) -> Pair:
    """The layers one before the other, without noise and without the MARGIN; the frames are float32."""
    size = layers[0].opacity.shape
    one, two = np.zeros((2, *size, 3), np.float32)
    flow, weight = np.zeros((*size, 2), np.float32), np.ones(size, np.float32)
    for colours, opacity, own in layers:
        before = sampled(opacity, own)
        one = cv2.blendLinear(sampled(colours, own, cv2.INTER_CUBIC), one, before, 1 - before)
        two = cv2.blendLinear(colours, two, opacity, 1 - opacity)
        np.copyto(flow, own, where=before[..., None] > 0.5)
        weight[before > 0.5] = SMALL_WEIGHT if before.mean() < SMALL else 1
    one, two, flow, weight = (each[MARGIN:-MARGIN, MARGIN:-MARGIN] for each in (one, two, flow, weight))
    return Pair(one, two, flow, weight, np.zeros(weight.shape, np.uint8))


def recorded(chance: Chance, pair: Pair, noise: float, coded: float) -> Pair:
    """The pair in uint8, with noise of so many gray levels; it passes through H.264 with the odds `coded`."""
    shape = *pair.parts.shape, 1 if chance.odds(0.5) else 3
    images = [image + noise * chance.rng.standard_normal(shape, np.float32) for image in (pair.image1, pair.image2)]
    images = [image.round().clip(0, 255).astype(np.uint8) for image in images]
    if chance.odds(coded):
        images = after_h264(images, {"crf": chance.count(19, 32), "preset": "veryfast"})
    return Pair(images[0], images[1], pair.flow12, pair.valid1, pair.parts)


def drawn_size(chance: Chance) -> Size:
    """One of the SIZES, with its MARGIN."""
    height, width = SIZES[chance.count(0, len(SIZES) - 1)]
    return height + 2 * MARGIN, width + 2 * MARGIN


def copied_in_part(chance: Chance, pair: Pair, odds: float) -> Pair:
    """With these odds, the pair as it is after many frames at a low bit rate."""
    if chance.odds(odds):
        pair.image2[:] = with_copied_blocks(pair.image1, pair.image2, chance.rng, most=3)
    return pair


def blank_scene(chance: Chance) -> Pair:
    """A pair of a fixed camera, of a pan or of faint motion."""
    size, kind = drawn_size(chance), chance.uniform(0, 1)
    if kind < 0.38:
        noise = chance.scale(0.5, 24) * chance.odds(0.75)
        return recorded(chance, composed(fixed_camera(chance, size)), noise, 0.4)
    if kind < 0.68:
        return faint_scene(chance)
    pair = recorded(chance, composed(panning_camera(chance, size)), chance.scale(0.3, 5), 0.7)
    return copied_in_part(chance, pair, 0.3)


def faint_scene(chance: Chance) -> Pair:
    """A pair of `faint_motion`."""
    return recorded(chance, composed(faint_motion(chance, drawn_size(chance))), chance.scale(0.4, 2.5), 0.1)


def noisy_motion(chance: Chance) -> Pair:
    """A hand-held camera in a dim room: blank walls move with what hangs on them, under strong noise."""
    size = drawn_size(chance)
    room = one_of(chance, size, {surfaces.wall: 0.4, surfaces.hazy: 0.3, surfaces.skyline: 0.15, surfaces.photo: 0.15})
    way = chance.scale(0.25, 1) * pan(chance, size)
    layers = [ground(room, way)]
    for _ in range(chance.count(2, 7)):
        radii = chance.scale(15, 130) * np.exp(chance.rng.normal(0, 0.5, 2))
        mask = outline(chance, size, chance.rng.random(2) * size[::-1], radii)
        look = one_of(chance, size, {surfaces.photo: 0.5, surfaces.wall: 0.5})
        layers.append(Layer(look, mask, way * np.float32(chance.scale(1, 1.4) if chance.odds(0.5) else 1)))
    return recorded(chance, composed(layers), chance.scale(2, 20), 0.25)


def with_streaks(chance: Chance, pair: Pair) -> Pair:
    """The pair in a haze, and behind bright streaks that fall too fast to be seen twice, as rain does."""
    size, images = pair.parts.shape, []
    count, length = int(pair.parts.size * chance.scale(2e-4, 6e-3)), chance.scale(6, 50)
    slant, haze = chance.rng.normal(0, 0.25), chance.uniform(0, 0.4)
    for image in pair.image1, pair.image2:
        cover = np.zeros(size, np.uint8)
        starts = chance.rng.random((count, 2)) * size[::-1]
        ends = starts + length * chance.rng.uniform(0.5, 1.5, (count, 1)) * chance.rng.normal(
            (slant, 1), 0.05, (count, 2)
        )
        for start, end in zip(starts.astype(int).tolist(), ends.astype(int).tolist(), strict=True):
            cv2.line(cover, start, end, chance.count(20, 160), 1, cv2.LINE_AA)
        clear = (1 - haze) * (1 - cv2.GaussianBlur(cover, (3, 3), 0.7)[..., None] / np.float32(255))
        images.append(np.rint(230 + clear * (image - np.float32(230))).astype(np.uint8))
    return Pair(images[0], images[1], pair.flow12, pair.valid1, pair.parts)


def far_clouds(chance: Chance) -> Pair:
    """The land passes a camera that travels sideways, and soft clouds stand still or drift; or all pans alike."""
    size, way = drawn_size(chance), motion(chance, 1.5, 20)
    sky = one_of(chance, size, {surfaces.faint: 0.4, surfaces.hazy: 0.6})
    mask = np.tile((np.arange(size[0]) < size[0] * chance.uniform(0.2, 0.6))[:, None], size[1]).astype(np.float32)
    own = way if chance.odds(0.2) else motion(chance, 0.3, 2) * chance.odds(0.3)
    layers = [ground(surfaces.photo(chance, size), way), Layer(sky, mask, own)]
    return recorded(chance, composed(layers), chance.scale(0.4, 2.5), 0.1)


def birds(chance: Chance) -> Pair:
    """Very small plain things fly before a sky, in a slow pan."""
    size, pace = drawn_size(chance), chance.scale(0.15, 0.8)
    layers = [ground(surfaces.skyline(chance, size), pace * pan(chance, size))]
    for _ in range(chance.count(1, 3)):
        radii = chance.scale(2.5, 8) * np.array([chance.uniform(1, 2.2), 1])
        flock = [outline(chance, size, chance.rng.random(2) * (1, 0.6) * size[::-1], radii) for _ in range(6)]
        layers.append(Layer(surfaces.wall(chance, size), np.max(flock, 0), motion(chance, 1, 8)))
    return recorded(chance, composed(layers), chance.scale(0.3, 3), 0.7)


def fast_things(chance: Chance) -> Pair:
    """Things, faint ones too, that are so fast that the network misses them and only the refiner finds them."""
    size = drawn_size(chance)
    looks: dict[Surface, float] = {surfaces.photo: 0.4, surfaces.hazy: 0.25, surfaces.faint: 0.35}
    land = one_of(chance, size, {surfaces.photo: 0.6, surfaces.skyline: 0.2, surfaces.hazy: 0.2})
    layers = [ground(land, 0.3 * pan(chance, size) * chance.odds(0.7))]
    for _ in range(chance.count(2, 6)):
        radii = chance.scale(14, 60) * np.exp(chance.rng.normal(0, 0.2, 2))
        mask = outline(chance, size, chance.rng.uniform(0.2, 0.8, 2) * size[::-1], radii)
        layers.append(Layer(one_of(chance, size, looks), mask, motion(chance, 18, 85)))
    return recorded(chance, composed(layers), chance.scale(0.2, 2) * chance.odds(0.5), 0.15)


def fast_camera(chance: Chance) -> Pair:
    """A camera swings, rolls and zooms by up to a quarter of the frame, and near things pass faster than far ones."""
    size = drawn_size(chance)
    places = (pixel_grid(size) - np.array(size[::-1], np.float32) / 2).astype(np.float32)
    zoom, roll, shear = chance.rng.normal(0, chance.scale(0.02, 0.2), 3) * (1, 1, 0.4)
    linear = np.array([[zoom + shear, roll], [-roll, zoom - shear]], np.float32)
    slant = 1 + places @ chance.rng.normal(0, 0.4 / size[1], 2).astype(np.float32)
    flow = (motion(chance, 15, 130) + places @ linear) * slant[..., None]
    layers = [ground(one_of(chance, size, {surfaces.photo: 0.85, surfaces.skyline: 0.15}), flow)]
    for _ in range(chance.count(0, 4)):
        radii = chance.scale(20, 160) * np.exp(chance.rng.normal(0, 0.5, 2))
        mask = outline(chance, size, chance.rng.random(2) * size[::-1], radii)
        own = flow * np.float32(chance.uniform(0.8, 1.5)) + motion(chance, 1, 40)
        layers.append(Layer(surfaces.photo(chance, size), mask, own))
    pair = composed(layers)
    pair.image2[:] *= chance.uniform(0.9, 1.1)
    return recorded(chance, pair, chance.scale(0.2, 3), 0.15)


def convoy(chance: Chance) -> Pair:
    """Cars or parcels move alike over a smooth ground, before a fixed camera."""
    size, radii = drawn_size(chance), chance.scale(14, 45) * np.array([chance.uniform(1, 2.2), 1])
    masks = [outline(chance, size, chance.rng.random(2) * size[::-1], radii) for _ in range(chance.count(4, 14))]
    things = Layer(surfaces.photo(chance, size), np.max(masks, 0), motion(chance, 1.5, 14))
    pair = recorded(chance, composed([ground(surfaces.wall(chance, size)), things]), chance.scale(0.3, 3), 0.6)
    return copied_in_part(chance, pair, 0.4)


def swaying(chance: Chance) -> Pair:
    """Before a fixed camera, soft spots of a scene move by a part of a pixel, as cloth and leaves do."""
    size = drawn_size(chance)
    colours = one_of(chance, size, {surfaces.photo: 0.6, surfaces.hazy: 0.2, surfaces.faint: 0.2})
    spots = (chance.noise(size, *[chance.scale(60, 200)] * 2) - chance.uniform(0.2, 1)).clip(0, 1)
    pair = composed([ground(colours, spots[..., None] * motion(chance, 0.2, 0.9))])
    pair.valid1[spots[MARGIN:-MARGIN, MARGIN:-MARGIN] > 0.3] = SMALL_WEIGHT
    return recorded(chance, pair, chance.scale(0.4, 2), 0)


def speaker(chance: Chance) -> Pair:
    """A person sways before a webcam and a plain wall."""
    size = drawn_size(chance)
    person = Layer(surfaces.photo(chance, size), head_and_shoulders(chance, size), motion(chance, 0.7, 10))
    pair = recorded(chance, composed([ground(surfaces.wall(chance, size)), person]), chance.scale(0.5, 4), 0.8)
    return copied_in_part(chance, pair, 0.4)


def sprites(chance: Chance) -> Pair:
    """A very small frame of a game: rectangles of flat colour that move by whole pixels, between some that stand."""
    size = chance.count(96, 256), chance.count(96, 256)
    images = np.full((2, *size, 3), chance.colour(0, 200, 0.6), np.uint8)
    flow, weight = np.zeros((*size, 2), np.float32), np.ones(size, np.float32)
    for moves in [False] * chance.count(0, 8) + [True] * chance.count(1, 8):
        sides = np.array([chance.scale(2, 28 if moves else side) for side in size[::-1]]).astype(int)
        corner, colour = chance.rng.integers(size[::-1]), chance.rng.integers(0, 256, 3).tolist()
        way = motion(chance, 1, 7).round().astype(int) * moves
        for image, first in zip(images, (corner, corner + way), strict=True):
            cv2.rectangle(image, first.tolist(), (first + sides - 1).tolist(), colour, -1)
        covered = np.s_[corner[1] : corner[1] + sides[1], corner[0] : corner[0] + sides[0]]
        flow[covered], weight[covered] = way, 1 + moves * 300 / (10 + sides.prod()) ** 0.5
    return Pair(images[0], images[1], flow, weight, np.zeros(size, np.uint8))


def waiting_car(chance: Chance, view: np.ndarray) -> Pair:
    """A drive's frame (H,W,3) stands still, while things of a vehicle's size cross it."""
    colours = np.pad(view, [(MARGIN, MARGIN), (MARGIN, MARGIN), (0, 0)], "reflect").astype(np.float32)
    size, layers = (colours.shape[0], colours.shape[1]), [ground(colours)]
    for _ in range(chance.count(1, 2)):
        middle = np.array([chance.uniform(0.1, 0.9), chance.uniform(0.45, 0.7)]) * size[::-1]
        mask = outline(chance, size, middle, chance.scale(15, 80) * np.array([chance.uniform(1.2, 2.8), 1]))
        way = np.array([chance.sign() * chance.scale(2, 30), chance.uniform(-0.5, 0.5)], np.float32)
        layers.append(Layer(surfaces.photo(chance, size), mask, way))
    return copied_in_part(chance, recorded(chance, composed(layers), chance.scale(0.3, 3), 0.8), 0.4)
