"""What seems to move otherwise than it does, put into a labelled pair: wallpaper, shadows, a lens's dark corners."""

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid


def waves(size: tuple[int, ...], length: float, rng: np.random.Generator) -> np.ndarray:
    """Noise (H,W) of about unit strength that changes within so many pixels."""
    coarse = rng.standard_normal([int(side / length) + 2 for side in size], np.float32)
    return cv2.resize(coarse, size[::-1], interpolation=cv2.INTER_CUBIC)


def add_wall(images: list[np.ndarray], flow: np.ndarray, period: float, rng: np.random.Generator) -> None:
    """Cover a side of two images (H,W,3) uint8 and their flow (H,W,2), in place, with a wall that moves as the rest.

    Its pattern repeats about every `period` pixels and may be too faint to see.
    """
    height, width = flow.shape[:2]
    places = pixel_grid((height, width))
    starts = places[::24, ::24].reshape(-1, 2)
    onwards, _ = cv2.estimateAffine2D(starts, starts + flow[::24, ::24].reshape(-1, 2), method=cv2.LMEDS)
    if onwards is None:
        return
    cells = rng.normal(0, 1, (*rng.integers(2, 4, 2), 2)) @ rng.normal(0, 45 * rng.random() ** 2, (2, 3))
    tiles = cv2.resize(np.tile(cells + rng.uniform(50, 200, 3), (3, 3, 1)), (48, 48), interpolation=cv2.INTER_CUBIC)
    tile = cv2.convertScaleAbs(tiles[16:32, 16:32])
    to_tile = cv2.getRotationMatrix2D((0, 0), rng.uniform(0, 90), 16 / period * np.exp(rng.normal(0, 0.4)))
    normal = rng.normal([0, -1], 0.6)
    normal /= np.hypot(*normal)
    to_edge = np.array([[*normal, -normal @ (rng.uniform(0.3, 0.8, 2) * [width, height])]])
    for image, to_second in zip(images, (np.vstack([onwards, [0, 0, 1]]), np.eye(3)), strict=True):
        # OpenCV wraps one pixel at a time, which takes three times as long.
        columns, rows = (one - 16 * np.floor(one / 16) for one in cv2.split(cv2.transform(places, to_tile @ to_second)))
        wall = cv2.remap(np.tile(tile, (2, 2, 1)), columns, rows, cv2.INTER_LINEAR)
        share = cv2.transform(places, to_edge @ to_second).clip(0, 1)
        image[:] = cv2.blendLinear(wall, image, share, 1 - share)
        if image is images[0]:
            np.copyto(flow, cv2.transform(places, onwards) - places, where=share[..., None] > 0.5)


def shadowed(images: list[np.ndarray], way: np.ndarray, rng: np.random.Generator) -> list[np.ndarray]:
    """Two images under soft shadows that move by `way` (x, y)."""
    size = images[0].shape[:2]
    shade = (waves(size, size[0] / rng.uniform(2, 6), rng) - 0.7) * rng.uniform(0.8, 5)
    light = 1 - rng.uniform(0.15, 0.6) * shade.clip(0, 1)
    later = cv2.warpAffine(light, np.column_stack([np.eye(2), way]), size[::-1], borderMode=cv2.BORDER_REPLICATE)
    return [dimmed(images[0], light), dimmed(images[1], later)]


def vignetted(images: list[np.ndarray], rng: np.random.Generator) -> list[np.ndarray]:
    """Images that grow darker towards their corners, however the scene moves."""
    down, right = (np.linspace(-1, 1, side, dtype=np.float32) + rng.normal(0, 0.15) for side in images[0].shape[:2])
    light = 1 / (1 + rng.uniform(0.05, 0.5) * (right**2 + rng.uniform(0.3, 1) * down[:, None] ** 2))
    return [dimmed(image, light) for image in images]


def dimmed(image: np.ndarray, light: np.ndarray) -> np.ndarray:
    """An image (H,W,3) uint8 times a map (H,W)."""
    return cv2.multiply(image, cv2.merge([light] * 3), dtype=cv2.CV_8U)


def pasted_over(image: np.ndarray, colours: np.ndarray, alpha: np.ndarray) -> np.ndarray:
    """The image behind colours of its size and type, which cover the share `alpha` (H,W) of each pixel."""
    share = alpha.astype(np.float32, copy=False).clip(0, 1)
    return cv2.blendLinear(colours, image, share, 1 - share)
