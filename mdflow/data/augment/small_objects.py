"""Copy-paste augmentation with small objects: the walkers and cars before a fixed camera, with exact flow."""

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.synthetic.motion import placed, turned
from mdflow.synthetic.scenery import draw_outline, random_direction

SIDES = 8, 64  # pixels: the smallest and the largest object
SPEEDS = 0.5, 8  # pixels a frame against the background: the slowest and the fastest
DRAWN = 64  # pixels a side of an object before it is shrunk to its size


def with_small_objects(pair: Sample, count: int, rng: np.random.Generator) -> tuple[Sample, np.ndarray]:
    """A labelled pair with up to `count` objects in front that are cut from its first frame, and their pixels (H,W)."""
    assert pair.flow12 is not None  # it is labelled
    images, flow = [pair.image1.copy(), pair.image2.copy()], np.where(pair.known1[..., None], pair.flow12, 0)
    covered, sides = np.zeros(flow.shape[:2], bool), np.array(flow.shape[1::-1])
    noise = rng.uniform(0, 3)  # or the objects alone would match perfectly
    for _ in range(count):
        thing, middle = cut_out(pair.image1, rng), rng.random(2) * (sides - 1)
        column, row = middle.astype(int)
        if not pair.known1[row, column]:
            continue
        way = pair.flow12[row, column] + random_direction(rng) * np.exp(rng.uniform(*np.log(SPEEDS)))
        paste(images[1], thing, middle + way, noise, rng)
        part, alpha = paste(images[0], thing, middle, noise, rng)
        flow[part][alpha > 0.5], covered[part][alpha > 0.5] = way, True
    return Sample(pair.name, images[0], images[1], flow.astype(np.float32), pair.known1 | covered), covered


def cut_out(image: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """An object (h,w,4) in float32: a shrunk and tinted part of the image, and an outline's cover from 0 to 1."""
    side = min(int(DRAWN * rng.uniform(0.5, 2)), *image.shape[:2])
    top, left = rng.integers(np.array(image.shape[:2]) - side + 1)
    colours = cv2.resize(image[top : top + side, left : left + side], (DRAWN, DRAWN))
    colours = colours * np.exp(rng.normal(-0.1, 0.35) + rng.normal(0, 0.15, 3))
    draw_outline(rng, cover := np.zeros((DRAWN, DRAWN), np.uint8))
    size = np.exp(rng.uniform(*np.log(SIDES)) + rng.normal(0, 0.3, 2)).round().clip(4).astype(int)
    thing = np.dstack([colours.clip(0, 255), cover / 255]).astype(np.float32)
    return cv2.resize(thing, size.tolist(), interpolation=cv2.INTER_AREA)


def paste(
    image: np.ndarray, thing: np.ndarray, middle: np.ndarray, noise: float, rng: np.random.Generator
) -> tuple[tuple[slice, slice], np.ndarray]:
    """Put an object's middle at (x, y) of the image, in place. Gives the changed part, and the cover in it."""
    half = (np.array(thing.shape[1::-1]) - 1) / 2
    first, end = (np.clip(middle + way, 0, image.shape[1::-1]).astype(int) for way in (-half - 1, half + 3))
    part = np.s_[first[1] : end[1], first[0] : end[0]]
    if not image[part].size:
        return part, np.zeros(image[part].shape[:2])
    place, size = placed(turned(0), half, middle - first), (end - first).tolist()
    colours = cv2.warpAffine(thing[..., :3], place, size, flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
    alpha = cv2.GaussianBlur(cv2.warpAffine(thing[..., 3], place, size), (3, 3), 0.5)
    noisy = (colours + rng.normal(0, noise, colours.shape)).clip(0, 255).round().astype(np.uint8)
    share = alpha.clip(0, 1)
    image[part] = cv2.blendLinear(noisy, image[part], share, 1 - share)
    return part, alpha
