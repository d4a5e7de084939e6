"""Pairs in which most pixels say nothing of their motion: a few cells or spots in noise, and a panelled wall."""

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid, sampled
from mdflow.synthetic.scenery import random_direction
from scripts.make_weights.scenes.distractors import waves
from scripts.make_weights.scenes.layers import SIZE
from scripts.make_weights.scenes.occluders import Labelled

SPOT, AROUND_SPOT = 6, 20  # radii: a spot labels the void around it too, or losing it would cost nothing
MARGIN = 96  # pixels of a wall around the frame


def cells_in_noise(rng: np.random.Generator) -> Labelled:
    """A few things, from bright spots to textured cells, move on a background that is empty and so stands still."""
    level, typical, pace = 10 + 170 * rng.random() ** 3, log_uniform(2.5, 30, rng), log_uniform(0.3, 8, rng)
    background = level * (1 + 0.15 * rng.random() ** 2 * waves(SIZE, 300, rng))
    images, flow = [background.copy(), background.copy()], np.zeros((*SIZE, 2), np.float32)
    drift = random_direction(rng) * pace * rng.integers(2)
    contrast = rng.uniform(0.2, 1) * (255 - level if level < 100 else -level)
    for _ in range(rng.integers(3, 8 + int(80 / typical))):
        radius, middle = typical * rng.uniform(0.7, 1.3), rng.uniform(0.05, 0.95, 2) * SIZE[::-1]
        motion = drift + rng.normal(0, 0.5 * pace, 2)
        away = cv2.magnitude(*cv2.split(pixel_grid(SIZE) - middle.astype(np.float32)))
        away *= 1 + 0.1 * waves(SIZE, radius + 8, rng)
        cover = (0.5 + (radius - away) / rng.uniform(2, 6)).clip(0, 1)
        colour = level + contrast * (0.8 + rng.uniform(0, 0.2) * waves(SIZE, rng.uniform(3, 10), rng))
        images[1] += cover * (colour - images[1])
        cover, colour, away = (sampled(one, motion) for one in (cover, colour, away))
        images[0] += cover * (colour - images[0])
        flow[away < (radius + 1 if typical > SPOT else AROUND_SPOT)] = motion
    noise = log_uniform(0.3, 25, rng)
    return *with_noise([image[..., None] for image in images], noise, rng), flow.transpose(2, 0, 1), np.ones(SIZE, bool)


def panelled_wall(rng: np.random.Generator) -> Labelled:
    """A camera passes a plain wall, on which little but the seams of its panels shows the motion."""
    size = height, width = SIZE[0] + 2 * MARGIN, SIZE[1] + 2 * MARGIN
    shade = 1 + rng.uniform(0.01, 0.1) * waves(size, 250, rng) + 0.015 * rng.random() ** 2 * waves(size, 5, rng)
    seam, depth, unlike = int(rng.integers(1, 7)), rng.uniform(0.4, 0.95), 0.04 * rng.random()
    for lines, widest in ((shade, 500), (shade.T, 220)):
        period = int(log_uniform(widest / 5, widest, rng))
        for start in range(int(rng.integers(period)), len(lines), period):
            lines[start : start + period] *= 1 + rng.normal(0, unlike)
            lines[start : start + seam] *= depth
    for _ in range(rng.integers(8)):  # switches, signs and stains
        (top, left), (down, right) = rng.integers(size), rng.integers(4, 50, 2)
        shade[top : top + down, left : left + right] *= rng.uniform(0.3, 1.3)
    colour = (rng.uniform(70, 210) * rng.normal(1, 0.08, 3)).astype(np.float32)
    wall = cv2.GaussianBlur(shade, (0, 0), rng.uniform(0.6, 2))[..., None] * colour
    corners, pace = np.array([[0, 0], [width, 0], [0, height], [width, height]], np.float32), rng.uniform(4, 60)
    first = corners - MARGIN + rng.normal(0, 20, (4, 2))
    second = first + pace * (random_direction(rng) * [1, 0.4] + rng.normal(0, 0.08, (4, 2)))
    views = [cv2.getPerspectiveTransform(corners, one.astype(np.float32)) for one in (first, second)]
    images = [cv2.warpPerspective(wall, view, SIZE[::-1], borderMode=cv2.BORDER_REFLECT) for view in views]
    flow = cv2.perspectiveTransform(pixel_grid(SIZE), views[1] @ np.linalg.inv(views[0])) - pixel_grid(SIZE)
    return *with_noise(images, log_uniform(0.5, 5, rng), rng), flow.transpose(2, 0, 1), np.ones(SIZE, bool)


def with_noise(images: list[np.ndarray], strength: float, rng: np.random.Generator) -> list[np.ndarray]:
    """Images (H,W,1 or 3) as (H,W,3) uint8, with a sensor's noise of so many gray levels."""
    blur, noisy = rng.uniform(0.2, 0.9), []
    for image in images:
        grain = cv2.GaussianBlur(rng.standard_normal(image.shape, np.float32), (0, 0), blur).reshape(image.shape)
        levels = np.rint(image + strength / grain.std() * grain).clip(0, 255).astype(np.uint8)
        noisy.append(levels.repeat(3 // image.shape[2], 2))
    return noisy


def log_uniform(least: float, most: float, rng: np.random.Generator) -> float:
    """A number that is as likely in each octave."""
    return float(least * (most / least) ** rng.random())
