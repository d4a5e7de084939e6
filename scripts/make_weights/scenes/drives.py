"""Rendered drives, as dashcams, upright phones and KITTI's wide camera record them."""

import cv2
import numpy as np

from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.drives.dashcam import Drive
from mdflow.synthetic.drives.rendering import Part
from scripts.make_weights.scenes.pair import Pair

SIZES = {(360, 640): 0.57, (400, 532): 0.08, (304, 1008): 0.19, (640, 360): 0.16}  # (height, width), with their shares
BACKWARDS, TWICE = 0.35, 0.08  # shares of the pairs whose time is reversed, and that show one frame twice
# Of each part in the loss. The sky's errors are small beside the road's, and would be neglected.
WEIGHTS = np.array([{Part.SKY: 6, Part.VEHICLE: 2, Part.FIXED: 1.5}.get(part, 1) for part in Part], np.float32)
COPIED, VEILED = 0.3, 0.2  # shares of the pairs that are made by `with_copied_blocks`, and that get a reflection


def drive_both_ways(chance: Chance) -> tuple[Pair, Pair]:
    """Two frames of a drive with their flow, and the same two played backwards."""
    rng = chance.rng
    size = list(SIZES)[rng.choice(len(SIZES), p=list(SIZES.values()))]
    scene = Drive(rng, chance.bank, size)
    shots = [scene.shot(0, 1), scene.shot(1, 0)]
    if chance.odds(TWICE):
        noises = rng.uniform(0, 3) * rng.standard_normal((2, *size, 3), np.float32)
        noisy = (shots[0].image + noises).round().clip(0, 255).astype(np.uint8)
        shots = [shots[0]._replace(image=image, flow=np.zeros_like(shots[0].flow)) for image in noisy]
    table = (255 * np.linspace(0, 1, 256) ** np.exp(rng.normal(0, 0.2))).round().astype(np.uint8)
    images = [cv2.LUT(shot.image, table) for shot in shots]
    if chance.odds(VEILED):
        reflection, share = chance.photo(size).astype(np.uint8), rng.uniform(0.03, 0.25)
        images = [cv2.addWeighted(image, 1 - share, reflection, share, 0) for image in images]
    if chance.odds(COPIED):
        images[1] = with_copied_blocks(images[0], images[1], rng)
    if chance.odds(0.08):
        images = [cv2.cvtColor(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), cv2.COLOR_GRAY2RGB) for image in images]
    forward, backward = (
        Pair(images[first], images[1 - first], shot.flow, shot.known * WEIGHTS[shot.parts], shot.parts)
        for first, shot in enumerate(shots)
    )
    return forward, backward


def drive(chance: Chance) -> Pair:
    """A drive in either direction of time, mirrored or not."""
    pair = drive_both_ways(chance)[chance.odds(BACKWARDS)]
    return pair.mirrored() if chance.odds(0.5) else pair


def with_copied_blocks(image1: np.ndarray, image2: np.ndarray, rng: np.random.Generator, most: float = 8) -> np.ndarray:
    """The second frame with the first one's blocks where they differ little, as after many frames at a low bit rate.

    Blocks that differ by more than `most` gray levels are never copied.
    """
    height, width = image1.shape[:2]
    change, side = (
        cv2.cvtColor(cv2.absdiff(image1, image2), cv2.COLOR_RGB2GRAY).astype(np.float32),
        int(rng.choice([8, 16])),
    )
    blocks = cv2.resize(change**2, (width // side, height // side), interpolation=cv2.INTER_AREA)
    copied = (blocks**0.5 < rng.uniform(1, most)).view(np.uint8)
    return cv2.copyTo(image1, cv2.resize(copied, (width, height), interpolation=cv2.INTER_NEAREST), image2.copy())
