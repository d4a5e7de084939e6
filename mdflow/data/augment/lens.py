"""Blur and noise, which a frame gets once, on its way into the pool."""

import os
import random
from functools import cache

os.environ.setdefault("NO_ALBUMENTATIONS_UPDATE", "1")  # it asks the package index for updates on import

import threading

import albumentations
import numpy as np

_SEEDED = threading.Lock()  # a transform holds its generators, and several threads label


@cache
def _transforms(strength: float) -> albumentations.Compose:
    return albumentations.Compose(
        [
            albumentations.GaussianBlur(blur_limit=0, sigma_limit=(0.3, 0.3 + 1.2 * strength), p=0.2),
            albumentations.GaussNoise(std_range=(0, 0.03 * strength), p=0.3),
        ]
    )


def degraded(image: np.ndarray, strength: float, rng: np.random.Generator) -> np.ndarray:
    """A frame (H,W,3) uint8 as another lens and sensor might have seen it. About half stay as they are."""
    with _SEEDED:
        transforms = _transforms(strength)
        # After set_random_seed each transform would draw the same numbers.
        transforms.set_random_state(rng, random.Random(int(rng.integers(2**63))))
        return np.asarray(transforms(image=image)["image"])
