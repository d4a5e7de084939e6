"""Fast things pasted into a pair, which a network tends to miss, so that the fusion learns to find them.

In rendered scenes alone that is too rare, and the fusion would reject even a perfect match. The things shine and are
lit unevenly, as cars are.
"""

import cv2
import numpy as np

from mdflow.synthetic.scenery import random_direction, shape
from scripts.make_weights.scenes.distractors import pasted_over
from scripts.make_weights.scenes.occluders import Labelled

SHINE = 0.5  # the strongest reflections, which do not move with an intruder


def with_intruder(pair: Labelled, texture: np.ndarray, rng: np.random.Generator) -> Labelled:
    """The pair with a shape in front that is cut from `texture`, an image of the same size."""
    height, width = pair[3].shape
    side = min(height, width)
    thing = shape(rng, [texture[:side, :side]], side * np.exp(rng.uniform(np.log(0.06), np.log(0.3))))
    way = random_direction(rng) * np.exp(rng.uniform(np.log(12), np.log(150)))
    middle, turn = rng.uniform(0.1, 0.9, 2) * [width, height], rng.normal(0, rng.uniform(0, 0.12), (2, 2))
    corner = middle - len(thing) / 2
    first = np.column_stack([np.eye(2), corner])
    second = np.column_stack([np.eye(2) + turn, corner + way + turn @ (corner - middle)])
    shine = SHINE * rng.random()
    (image1, covered), (image2, _) = (
        pasted(image, cv2.warpAffine(thing, place, (width, height)), texture, shine, rng)
        for image, place in zip(pair[:2], (first, second), strict=True)
    )
    from_middle = np.indices((height, width))[::-1] - middle[:, None, None]
    motion = (way[:, None, None] + np.tensordot(turn, from_middle, 1)).astype(np.float32)
    return image1, image2, np.where(covered, motion, pair[2]), pair[3] | covered


def pasted(
    image: np.ndarray, thing: np.ndarray, reflected: np.ndarray, shine: float, rng: np.random.Generator
) -> tuple[np.ndarray, np.ndarray]:
    """The image with a thing (H,W,4) in front, and the pixels (H,W) that this covers."""
    patches = rng.standard_normal((len(image) // 24 + 1, image.shape[1] // 24 + 1, 2), np.float32)
    there = thing[..., 3] > 0
    light, gloss = np.split(cv2.resize(patches, image.shape[1::-1])[there], 2, axis=1)
    colour: np.ndarray = thing[there, :3].astype(np.float32)
    reflection = np.roll(reflected, rng.integers(len(image), size=2).tolist(), (0, 1))[there]
    colour += np.clip(shine * (0.5 + gloss), 0, 1) * (reflection - colour)
    colour = colour * np.exp(0.4 * shine * light) + rng.normal(0, 1.5, colour.shape)
    colours = np.zeros_like(image)
    colours[there] = colour.clip(0, 255).round()
    return pasted_over(image, colours, thing[..., 3] / 255), thing[..., 3] > 127
