"""Ever new small pairs from a few labelled ones: turned, shaken, with things pasted in, and halved.

A small network learns from a pair in a fifth of the time that a scene takes to render. A collage takes less than that,
and looks as a shrunk frame does: sharp, and full of small things.
"""

from collections.abc import Iterator
from functools import lru_cache
from itertools import count

import cv2
import numpy as np
from torch.utils.data import default_collate

from mdflow.config import RunConfig
from mdflow.data.augment.distractors import add_wall, shadowed, vignetted
from mdflow.data.batches import Batch, either_way, planes
from mdflow.data.sample import Dataset
from mdflow.ops.arrays import pixel_grid
from mdflow.synthetic.motion import placed, turned
from mdflow.synthetic.scenery import draw_outline, random_direction
from mdflow.system import ranks

OUTLINES, SIDE = 256, 96  # how many shapes things have, and their size in pixels
THINGS = 5  # at most in a pair
WALLED, SHADOWED, VIGNETTED = 0.15, 0.2, 0.3  # shares of the pairs
BACKWARDS = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP


@lru_cache(4)
def outlines_of(seed: int) -> np.ndarray:
    """Masks of things. They take a second, and are the same in frames of any size."""
    masks, rng = np.zeros((OUTLINES, SIDE, SIDE), np.uint8), np.random.default_rng(seed)
    for mask in masks:
        draw_outline(rng, mask)
    return masks


class Collages:
    """Pairs of `size` (height, width) from labelled ones of a little over twice that; one for each number."""

    def __init__(self, dataset: Dataset, size: tuple[int, int], seed: int) -> None:
        self.dataset, self.seed = dataset, seed
        self.sides = np.array([2 * size[1], 2 * size[0]])
        self.places = pixel_grid((2 * size[0], 2 * size[1]))

    def __getitem__(self, number: int) -> Batch:
        rng = np.random.default_rng([self.seed, number, 13])
        images, flow, known = self.ground(rng)
        texture = cv2.flip(images[0], 0)
        pace = np.exp(rng.uniform(np.log(3), np.log(36)))
        if rng.random() < WALLED:
            add_wall(images, flow, 6, rng)
        if rng.random() < SHADOWED:
            images = shadowed(images, flow[::16, ::16].mean((0, 1)) + rng.normal(0, pace / 2, 2), rng)
        for _ in range(rng.integers(-2, THINGS + 1)):
            self.paste(images, flow, known, texture, pace, rng)
        if rng.random() < VIGNETTED:
            images = vignetted(images, rng)
        image1, image2 = (planes(image) for image in self._recoloured(images, rng))
        valid = halved(known)[..., None] == 255
        return {"image1": image1, "image2": image2, "flow12": planes(halved(flow) / 2), "valid1": planes(valid)}

    def _recoloured(self, images: list[np.ndarray], rng: np.random.Generator) -> Iterator[np.ndarray]:
        return recoloured(images, rng)

    def ground(self, rng: np.random.Generator) -> tuple[list[np.ndarray], np.ndarray, np.ndarray]:
        """A part of a pair as a shaking camera sees it: the images, their flow, and 255 where that is known."""
        pair = self.dataset[int(rng.integers(len(self.dataset)))]
        pair = either_way(pair, rng)
        assert pair.flow12 is not None  # the set is labelled
        whole = np.array(pair.image1.shape[1::-1])
        scales = min(whole / self.sides) * rng.uniform(0.7, 1) * rng.uniform(0.85, 1, 2)
        linear = turned(rng.normal(0, 0.08)) * scales * np.where(rng.random(2) < [0.5, 0.15], -1, 1)
        middle = whole / 2 + (whole - scales * self.sides) * rng.uniform(-0.5, 0.5, 2)
        shake = rng.uniform(0, 1) ** 2 * (rng.random() < 0.6)
        shaken = linear @ turned(0.03 * shake * rng.normal()) * np.exp(0.04 * shake * rng.normal())
        first = placed(linear, self.sides / 2, middle)
        second = placed(shaken, self.sides / 2, middle + shake * rng.normal(0, 8, 2))
        size = self.sides.tolist()
        images = [
            cv2.warpAffine(image, source, size, flags=BACKWARDS, borderMode=cv2.BORDER_REPLICATE)
            for image, source in ((pair.image1, first), (pair.image2, second))
        ]
        valid = pair.known1.view(np.uint8)
        # Even with a weight that rounds to none, an unknown vector would spoil its neighbours.
        known = (cv2.warpAffine(valid.astype(np.float32), first, size, flags=BACKWARDS) > 0.9999).view(np.uint8) * 255
        flow = cv2.warpAffine(cv2.copyTo(pair.flow12, valid), first, size, flags=BACKWARDS)
        ends = cv2.transform(self.places, first) + flow
        return images, cv2.transform(ends, cv2.invertAffineTransform(second)) - self.places, known

    @property
    def outlines(self) -> np.ndarray:
        """The masks (OUTLINES,SIDE,SIDE) of the pasted things."""
        return outlines_of(self.seed)

    def paste(
        self,
        images: list[np.ndarray],
        flow: np.ndarray,
        known: np.ndarray,
        texture: np.ndarray,
        pace: float,
        rng: np.random.Generator,
    ) -> None:
        """Put a thing in front, in place, that moves about `pace` pixels against its ground."""
        middle, radius = rng.random(2) * self.sides, min(self.sides) * np.exp(rng.uniform(np.log(0.06), np.log(0.35)))
        colours = cv2.getRectSubPix(texture, (SIDE, SIDE), (rng.uniform(0.2, 0.8, 2) * self.sides).tolist())
        tint = np.column_stack([rng.permutation(np.eye(3)) * rng.uniform(0.2, 1.3), rng.normal(20, 35, 3)])
        colours, outline = cv2.transform(colours, tint), self.outlines[rng.integers(OUTLINES)]
        way = random_direction(rng) * pace * rng.gamma(2, 0.5)
        wobble = min(0.25 * float(np.hypot(*way)) / radius, 0.14) * rng.random()
        change = np.eye(2) * np.exp(rng.normal(0, wobble)) + rng.normal(0, wobble, (2, 2))
        end = middle + way + rng.random() * flow[int(middle[1]), int(middle[0])]
        linear = turned(rng.uniform(0, 2 * np.pi)) * 2 * radius / SIDE * [1, rng.uniform(0.5, 1)]
        for image, pose, centre in zip(images, (linear, change @ linear), (middle, end), strict=True):
            reach = np.abs(pose).sum(1) * SIDE / 2
            low, high = np.clip([centre - reach, centre + reach + 1], 0, self.sides).astype(int)
            if min(high - low) < 1:
                continue
            box, into = np.s_[low[1] : high[1], low[0] : high[0]], placed(pose, np.full(2, SIDE / 2), centre - low)
            thing, alpha = (cv2.warpAffine(part, into, (high - low).tolist()) for part in (colours, outline))
            share, lit = alpha * np.float32(1 / 255), cv2.convertScaleAbs(thing, alpha=1 + rng.normal(0, wobble))
            image[box] = pasted_over(image[box], lit, share)
            if image is images[0]:
                motion = cv2.transform(self.places[box], placed(change, middle, end)) - self.places[box]
                cv2.copyTo(motion, (alpha > 127).view(np.uint8), flow[box])
                known[box][alpha > 127] = 255


def pasted_over(image: np.ndarray, colours: np.ndarray, alpha: np.ndarray) -> np.ndarray:
    """The image behind colours of its size and type, which cover the share `alpha` (H,W) of each pixel."""
    share = alpha.astype(np.float32, copy=False).clip(0, 1)
    return cv2.blendLinear(colours, image, share, 1 - share)


def halved(array: np.ndarray) -> np.ndarray:
    """The means of 2×2 pixels."""
    return cv2.resize(array, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)


def recoloured(images: list[np.ndarray], rng: np.random.Generator) -> Iterator[np.ndarray]:
    """Both images at half their size, in other colours and light; some with noise."""
    saturation = np.clip(rng.uniform(-0.1, 1.3), 0, 1)
    mix = saturation * rng.permutation(np.eye(3)) + (1 - saturation) / 3
    levels = 255 * np.linspace(0, 1, 256) ** np.exp(rng.normal(0, 0.4)) * np.exp(rng.normal(0, 0.3))
    blur, noise = rng.uniform(0.3, 0.9), rng.uniform(-6, 3)
    for image in images:
        small = cv2.transform(halved(cv2.GaussianBlur(image, (3, 3), blur)), mix)
        lit = cv2.LUT(small, levels.astype(np.float32))
        yield cv2.convertScaleAbs(lit + noise * rng.standard_normal(lit.shape, np.float32) if noise > 0 else lit)


def collage_batches(dataset: Dataset, config: RunConfig, start: int) -> Iterator[Batch]:
    """The endless stream of batches from step `start` on, of the size of `augment.crop`."""
    collages = Collages(dataset, config.augment.crop, config.seed)
    for step in count(start):
        yield default_collate([collages[step * config.batch_size + item] for item in ranks.share(config.batch_size)])
