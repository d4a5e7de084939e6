"""The textures of the synthetic set: procedural ones, and squares of the user's photographs."""

from pathlib import Path

import cv2
import numpy as np

from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.data.io import read_images
from mdflow.errors import InputError
from mdflow.synthetic.textures import SIZE, cell_texture, dead_leaves_texture, grating_texture, noise_texture


def make_textures(count: int, seed: int, folder: Path | None = None) -> list[np.ndarray]:
    """`count` textures (SIZE,SIZE,3) uint8, reproducible by seed; half of them from the images in `folder`, if given.

    Raises InputError when the folder has no image.
    """
    rng = np.random.default_rng([seed, 0x7E])
    makers = [noise_texture, dead_leaves_texture, grating_texture, cell_texture]
    textures = [makers[index % len(makers)](rng) for index in range(count)]
    if folder is not None:
        images = image_files(folder)
        for index in range(0, count, 2):
            textures[index] = photograph_texture(rng, images[rng.integers(len(images))])
    return textures


def image_files(folder: Path) -> list[Path]:
    """The images below `folder`, sorted."""
    found = (path for path in Path(folder).rglob("*") if path.suffix.lower() in IMAGE_SUFFIXES)
    files = sorted(path for path in found if not path.name.startswith("."))
    if not files:
        raise InputError(f"No image in the texture folder {folder}; expected PNG, JPG, PPM or WebP files.")
    return files


def photograph_texture(rng: np.random.Generator, path: Path) -> np.ndarray:
    """A random square of a photograph."""
    (image,) = read_images([path])
    side = int(min(image.shape[:2]) * rng.uniform(0.5, 1))
    top, left = rng.integers(image.shape[0] - side + 1), rng.integers(image.shape[1] - side + 1)
    square = image[top : top + side, left : left + side]
    return cv2.resize(square, (SIZE, SIZE), interpolation=cv2.INTER_AREA if side > SIZE else cv2.INTER_CUBIC)
