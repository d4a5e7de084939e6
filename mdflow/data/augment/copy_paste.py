"""Copy-paste augmentation: things in front of labelled pairs, with exact flow, motion boundaries and occlusions."""

from functools import cache

import cv2
import numpy as np
import torch
from torch import Tensor

from mdflow.data.augment.distractors import grid_of
from mdflow.data.augment.geometry import inverted, transform
from mdflow.data.batches import Batch
from mdflow.data.pool import uploaded
from mdflow.ops.geometry import coordinate_grid, sample
from mdflow.synthetic.scenery import draw_outline

OUTLINES, SIDE = 256, 48  # how many shapes things have, and their size in pixels before they are placed
RADII = 0.06, 0.35  # of the smallest and the largest thing, as shares of the crop's shorter side
MOST_WOBBLE = 0.14  # the deviation by which a thing turns, grows and shears between the frames


@cache
def outlines() -> np.ndarray:
    """How much of each pixel the things cover, (OUTLINES,1,SIDE,SIDE). They take a second to draw."""
    masks, rng = np.zeros((OUTLINES, 2 * SIDE, 2 * SIDE), np.uint8), np.random.default_rng(0)
    for mask in masks:
        draw_outline(rng, mask)
    halved = [cv2.resize(mask, (SIDE, SIDE), interpolation=cv2.INTER_AREA) for mask in masks]
    return np.stack(halved)[:, None] / np.float32(255)


def log_uniform(limits: tuple[float, float], count: int, rng: np.random.Generator) -> np.ndarray:
    """So many numbers between two limits, as many in each octave."""
    return np.exp(rng.uniform(np.log(limits[0]), np.log(limits[1]), count))


def cut_things(images: Tensor, rng: np.random.Generator) -> Tensor:
    """A thing (B,4,SIDE,SIDE) for each image: a part of it, upside down and tinted, and an outline's cover."""
    count, _, height, width = images.shape
    to_source = np.tile([[1.0, 0, -SIDE / 2], [0, -1, SIDE / 2]], (count, 1, 1))
    to_source[..., 2] += (rng.uniform(0.2, 0.8, (count, 2)) * [width, height]).round()
    points = transform(uploaded(to_source, images.device), coordinate_grid(SIDE, SIDE, images.device))
    mix = np.eye(3)[rng.permuted(np.tile(range(3), (count, 1)), axis=1)] * rng.uniform(0.2, 1.3, (count, 1, 1))
    mix, added = uploaded(np.dstack([mix, rng.normal(0.08, 0.14, (count, 3))]), images.device).split([3, 1], 2)
    colours = torch.baddbmm(added, mix, sample(images, points, padding="border").flatten(2)).clamp_(0, 1)
    shapes = uploaded(outlines()[rng.integers(OUTLINES, size=count)], images.device)
    return torch.cat([colours.view(count, 3, SIDE, SIDE), shapes], 1)


def paste_things(batch: Batch, paces: np.ndarray, rng: np.random.Generator) -> None:
    """Put a thing in front of each pair, in place. It moves by about `paces` (B,) pixels against its background."""
    flow, (grid, (height, width)), count = batch["flow12"], grid_of(batch), len(paces)
    things, device = cut_things(batch["image1"], rng), flow.device
    middles = rng.random((count, 2)) * [width, height]
    radii = min(height, width) * log_uniform(RADII, count, rng)
    ways = paces * rng.gamma(2, 0.5, count) * np.exp(2j * np.pi * rng.random(count))
    wobble = ((0.25 * abs(ways) / radii).clip(max=MOST_WOBBLE) * rng.random(count))[:, None, None]
    change = np.eye(2) * np.exp(wobble * rng.normal(size=(count, 1, 1))) + wobble * rng.normal(size=(count, 2, 2))
    axes = np.exp(2j * np.pi * rng.random((count, 1))) * np.c_[np.ones(count), 1j * rng.uniform(0.5, 1, count)]
    linear = np.stack([axes.real, axes.imag], 1) * (2 * radii / SIDE)[:, None, None]
    ends = middles + np.c_[ways.real, ways.imag]
    first, second = (
        uploaded(np.dstack([pose, centre - pose.sum(2) * (SIDE - 1) / 2]), device)
        for pose, centre in ((linear, middles), (change @ linear, ends))
    )
    column, row = uploaded(middles.astype(np.int64), device).unbind(1)
    drawn = np.c_[rng.random(count), (2 * radii / SIDE).clip(1), 1 + wobble.ravel() * rng.normal(size=count)]
    carried, sharpness, light = uploaded(drawn, device)[..., None, None].split(1, 1)
    second[..., 2] += carried[:, 0, 0] * flow[torch.arange(count, device=device), :, row, column]
    lit = torch.cat([(things[:, :3] * light).clamp_(0, 1), things[:, 3:]], 1)
    for name, thing, pose in ("image2", lit, second), ("image1", things, first):
        points = transform(inverted(pose), grid)
        colours, cover = sample(thing, points).split([3, 1], 1)
        batch[name].lerp_(colours, cover.sub_(0.5).mul_(sharpness).add_(0.5).clamp_(0, 1))
    flow.lerp_(transform(second, points).sub_(grid), cover.round_())
    for name in "valid1", "weight":
        batch[name].lerp_(cover, cover)
