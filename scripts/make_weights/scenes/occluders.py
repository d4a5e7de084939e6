"""Leaves, fences and chair legs before an uneven ground, in good light: what rendered scenes have too little of.

From a few large flat things under noise the review would learn to smooth small steps of the flow away.
"""

import string
from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid
from mdflow.synthetic.recording import after_h264
from mdflow.synthetic.scenery import random_direction
from scripts.make_weights.scenes.distractors import add_wall, dimmed, pasted_over, shadowed, vignetted, waves

Labelled = tuple[np.ndarray, ...]  # two images (H,W,3) uint8, their flow (2,H,W), and where that is known (H,W)
Size = tuple[int, ...]


def cluttered(
    pair: Labelled, textures: Sequence[np.ndarray], rng: np.random.Generator, most: int = 4, slowest: float = 0.6
) -> Labelled:
    """A pair with up to `most` layers in front that are cut from `textures`, images of its size."""
    size = pair[3].shape
    images, flow, known = [image.astype(np.float32) for image in pair[:2]], pair[2], pair[3]
    pace = np.exp(rng.uniform(np.log(slowest), np.log(16)))
    drift = np.median(flow[:, ::8, ::8], axis=(1, 2))
    for _ in range(rng.integers(most) + 1):
        texture = cv2.flip(pair[0] if rng.random() < 0.4 else textures[int(rng.integers(len(textures)))], 1)
        layer = np.dstack([surface(texture, rng), (foliage, lattice, blocks)[rng.integers(3)](size, rng)])
        way = (drift + random_direction(rng) * pace * rng.gamma(3, 0.33)).astype(np.float32)
        motion = way[:, None, None] + relief(size, pace, rng)
        *images, flow, known = _behind((*images, flow, known), (seen_along(layer, motion), layer), motion)
    gain, noise, flicker = rng.uniform(0.4, 1.1), 2.5 * rng.random() ** 2, 0.03 * rng.random() ** 2
    lit = [gain * image * (1 + flicker * waves(size, 60, rng)[..., None]) for image in images]
    return *(cv2.convertScaleAbs(one + noise * rng.standard_normal(one.shape, np.float32)) for one in lit), flow, known


def with_decoys(pair: Labelled, textures: Sequence[np.ndarray], rng: np.random.Generator) -> Labelled:
    """A pair with a wall under shadows, a few things before it, and perhaps a poor camera."""
    images, flow = [image.copy() for image in pair[:2]], pair[2].transpose(1, 2, 0).copy()
    add_wall(images, flow, 11, rng)
    images = shadowed(images, flow.mean((0, 1)) + rng.normal(0, rng.uniform(2, 16), 2), rng)
    *images, flow, known = cluttered((*images, flow.transpose(2, 0, 1), pair[3]), textures, rng, most=1, slowest=4)
    if rng.random() < 0.5:
        noise = rng.uniform(0, 6)
        images = [cv2.convertScaleAbs(one + rng.normal(0, noise, one.shape)) for one in vignetted(images, rng)]
    return *images, np.ascontiguousarray(flow), known


def banded(images: list[np.ndarray], rng: np.random.Generator) -> list[np.ndarray]:
    """Images under a lamp that flickers: a rolling shutter makes bands of it, at other rows in each."""
    height, width = images[0].shape[:2]
    rows = np.arange(height, dtype=np.float32)[:, None].repeat(width, 1) * (2 * np.pi / rng.uniform(30, 250))
    depth = rng.uniform(0.02, 0.12)
    return [dimmed(image, 1 - depth + depth * np.sin(rows + rng.uniform(0, 2 * np.pi))) for image in images]


def smeared(image: np.ndarray, flow: np.ndarray, shutter: float) -> np.ndarray:
    """An image (H,W,3) uint8 blurred along a share of its flow (H,W,2): much quicker than rendering an open shutter."""
    places = pixel_grid(flow.shape[:2])
    path = shutter * flow
    length = float(np.percentile(np.linalg.norm(path[::4, ::4], axis=-1), 95))
    path = cv2.blur(path, (int(min(length, 40)) // 4 * 2 + 1,) * 2)  # a thing is smeared beyond its outline
    moments, total = int(np.clip(length / 1.5, 2, 24)), np.zeros(image.shape, np.float32)
    for moment in range(moments):
        columns, rows = cv2.split(places + ((moment + 0.5) / moments - 0.5) * path)
        total += cv2.remap(image, columns, rows, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REFLECT)
    return cv2.convertScaleAbs(total, alpha=1 / moments)


def with_bands(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair under bands of flickering light."""
    return *banded(list(pair[:2]), rng), *pair[2:]


def with_subtitles(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair with lines of letters that stand still, most often white with a dark rim."""
    height, width = pair[3].shape
    letters, scale = np.zeros((height, width), np.uint8), rng.uniform(0.5, 1.3)
    left, top = (rng.uniform([0, 0.1], [0.4, 0.9]) * [width, height]).astype(int).tolist()
    font, stroke = int(rng.choice([0, 2, 3])), int(rng.integers(1, 4))
    for line in range(rng.integers(1, 4)):
        text = "".join(rng.choice(list(string.ascii_lowercase + "AEHT015      "), rng.integers(6, 36)))
        cv2.putText(letters, text, (left, top + int(36 * scale * line)), font, scale, (255,), stroke, cv2.LINE_AA)
    rim = cv2.dilate(letters, np.ones((int(rng.choice([1, 3, 3, 5])),) * 2, np.uint8))
    colour = rng.uniform(60, 255, 3) if rng.random() < 0.3 else np.full(3, rng.uniform(220, 255))
    cover, ink = rim[..., None] / np.float32(255), letters[..., None] * (colour / 255).astype(np.float32)
    images = [cv2.convertScaleAbs((1 - cover) * image + ink) for image in pair[:2]]
    return *images, np.where(rim > 127, np.float32(0), pair[2]), pair[3] | (rim > 127)


def with_fence(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair with a row of equal slats, open or closed between them, that moves about as the scene does."""
    size = height, width = pair[3].shape
    rows, columns = np.indices(size, np.float32)
    angle, period = rng.choice([0, 0, np.pi / 2]) + rng.normal(0, 0.15), np.exp(rng.uniform(np.log(8), np.log(48)))
    wave = np.sin((np.cos(angle) * columns + np.sin(angle) * rows) * (2 * np.pi / period)) + rng.uniform(-0.6, 0.4)
    slats = (0.5 + wave * period / 8).clip(0, 1).astype(np.float32)
    (x, y), (across, down) = rng.uniform(0.3, 0.7, 2) * [width, height], rng.uniform(0.15, 0.5, 2) * [width, height]
    alpha = np.minimum(across - np.abs(columns - x), down - np.abs(rows - y)).clip(0, 1)
    light, dark = rng.uniform(0, 255, (2, 1)) + rng.normal(0, 15, (2, 3))
    is_open = rng.random() < 0.4
    colours = light + (0 if is_open else dark - light) * (1 - slats[..., None])
    colours = colours + waves(size, 30, rng)[..., None] * 6 * rng.random() ** 2
    layer = np.dstack([colours, alpha * slats if is_open else alpha]).astype(np.float32)
    drift = np.median(pair[2][:, ::8, ::8], axis=(1, 2))
    way = drift * (1 + 0.5 * rng.random() ** 3) + rng.normal(0, 2 * rng.random() ** 2, 2)
    motion = (way[:, None, None] + relief(size, rng.random(), rng)).astype(np.float32)
    layers, noise = (seen_along(layer, motion), layer), rng.uniform(0, 3)
    for shown in layers:
        shown[..., :3] += noise * rng.standard_normal((*size, 3), np.float32)
    *images, flow, known = _behind(pair, layers, motion)
    return *(cv2.convertScaleAbs(image.clip(0)) for image in images), flow, known


def _behind(pair: Labelled, layers: Sequence[np.ndarray], motion: np.ndarray) -> Labelled:
    """A pair behind a layer (H,W,4) in each frame, which has that motion (2,H,W); images and layers in float32."""
    frames = zip(pair[:2], layers, strict=True)
    images = [pasted_over(image.astype(np.float32), layer[..., :3], layer[..., 3]) for image, layer in frames]
    covered = layers[0][..., 3] > 0.5
    return *images, np.where(covered, motion, pair[2]), pair[3] | covered


def encoded(pair: Labelled, coarseness: int) -> Labelled:
    """A pair with even sides after H.264 of that quantiser. An encoder moves blocks by motions of its own."""
    return *after_h264(pair[:2], {"qp": coarseness}), *pair[2:]


def seen_along(layer: np.ndarray, motion: np.ndarray) -> np.ndarray:
    """What a layer of frame 2 looks like in frame 1."""
    rows, columns = np.indices(layer.shape[:2], np.float32)
    return cv2.remap(layer, columns + motion[0], rows + motion[1], cv2.INTER_LANCZOS4, borderMode=cv2.BORDER_REFLECT)


def relief(size: Size, pace: float, rng: np.random.Generator) -> np.ndarray:
    """The motion (2,H,W) of a layer that bends, and of bumps on it."""
    bends = np.stack([waves(size, 250, rng) for _ in range(2)]) * pace * rng.uniform(0, 0.6)
    bumps = waves(size, rng.uniform(15, 70), rng) * min(pace, 4) * 0.25 * rng.random() ** 2
    return (bends + random_direction(rng)[:, None, None] * bumps).astype(np.float32)


def surface(texture: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """A texture in float32: fainter, darker, or with a grain."""
    mean = texture[::8, ::8].mean((0, 1))
    grain = waves(texture.shape[:2], rng.uniform(1.5, 4), rng)[..., None] * 10 * rng.random() ** 2
    colours = mean + min(rng.uniform(0.05, 1.5), 1) * (texture - mean) + grain
    return (colours * rng.uniform(0.4, 1.1)).astype(np.float32)


def foliage(size: Size, rng: np.random.Generator) -> np.ndarray:
    """The mask (H,W) of ragged things with holes."""
    field = waves(size, 110, rng) + rng.uniform(0.1, 1) * waves(size, rng.uniform(6, 25), rng)
    return cv2.GaussianBlur((field > rng.uniform(0.3, 1.2)).astype(np.float32), (3, 3), 0.6)


def lattice(size: Size, rng: np.random.Generator) -> np.ndarray:
    """The mask of bars that stand together."""
    mask, middle = np.zeros(size, np.uint8), rng.random(2) * size[::-1]
    ways = [random_direction(rng) * rng.uniform(20, 90) for _ in range(2)]
    for bar in range(rng.integers(3, 14)):
        ends = (middle + rng.normal(0, 45, 2) + [ways[bar % 2], -ways[bar % 2]]).astype(int).tolist()
        cv2.line(mask, ends[0], ends[1], (255,), int(np.exp(rng.uniform(0.8, 3.2))), cv2.LINE_AA)
    return mask / np.float32(255)


def blocks(size: Size, rng: np.random.Generator) -> np.ndarray:
    """The mask of things with straight edges."""
    mask, angle = np.zeros(size, np.uint8), rng.normal(0, 20)
    for _ in range(rng.integers(1, 7)):
        box = cv2.boxPoints(((rng.random(2) * size[::-1]).tolist(), rng.uniform(15, 160, 2).tolist(), angle))
        cv2.fillConvexPoly(mask, box.astype(np.int32), (255,), cv2.LINE_AA)
    return mask / np.float32(255)
