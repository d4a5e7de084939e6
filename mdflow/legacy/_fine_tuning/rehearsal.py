"""Against forgetting: on synthetic scenes a network is held to the flow that it gave at its start.

Their true flow would not do. A few scenes in one mix pull the weights their own way, and that costs as much on other
footage as learning one's own does, up to 15 %. The start's flow pulls only at what has changed, so any scene may serve.
"""

from collections.abc import Iterator
from itertools import count

import cv2
import numpy as np
import torch
from torch import Tensor

from mdflow.data.augment.copy_paste import placed
from mdflow.data.augment.self_warp import paster
from mdflow.data.batches import Batch, Cached, planes
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, spread
from mdflow.legacy._fine_tuning.windows import Coarse
from mdflow.networks.network import FlowNetwork
from mdflow.ops.losses import sequence_weights

SCENES, SIZE = 128, (256, 320)
HEIGHTS, WIDTHS = (320, 384, 448), (512, 640, 768, 896)  # of enlarged ones: only these have the fastest motion
ENLARGED = 0.25  # their share
THINGS, PACE = 4, (3, 48)  # at most so many are pasted into every other scene, and move by so many pixels
FAST = (30, 120)  # the same in every enlarged one
ZOOM, PAN = 0.08, 30  # standard deviations of what the camera adds there, the second in pixels
LOOKED_AT = 16  # pairs that say how fast the footage is
FREE = 0.3  # pixels: the pull grows up to about this distance, and is the same beyond


def rehearsals(
    network: FlowNetwork, seed: int, start: int, fast: bool = True, enlarged: float = ENLARGED
) -> Iterator[Batch]:
    """For each step from `start` on two frames, old_image1 and old_image2.

    Unless `fast` motion is rehearsed nothing is pasted in, and the steps of enlarged scenes have none.
    """
    scenes = Cached(Synthetic(SCENES, SIZE, (1, 64), seed + 1, camera=0.5, hard=0.35, regular=0.15, texture_count=48))
    for number in count(start):
        rng = np.random.default_rng([seed, number, 23])
        which, large = int(rng.integers(SCENES)), rng.random() < enlarged
        if large and not fast:
            yield {}
            continue
        scene = scenes[which]
        sides = (rng.choice(HEIGHTS), rng.choice(WIDTHS)) if large else SIZE
        height, width = (int(side + -side % network.stride) for side in sides)
        images = varied([scene.image1, scene.image2], (height, width), rng)
        if large:
            images[1] = panned(images[1], rng)
        if large or (fast and rng.random() < 0.5):
            add_things(images, FAST if large else PACE, rng)
        image1, image2 = (planes(image)[None] for image in images)
        yield {"old_image1": image1, "old_image2": image2, "old_large": torch.tensor(large)}


def lacks_speed(labels: Dataset) -> bool:
    """Whether footage is too slow to keep fast motion known. If it is not, the start must not hold that back."""
    flows = [pair.flow12[::8, ::8] for pair in spread(labels, LOOKED_AT) if pair.flow12 is not None]
    return bool(np.mean([np.percentile(np.linalg.norm(flow, axis=2), 99) for flow in flows]) < PACE[1])


def varied(frames: list[np.ndarray], size: tuple[int, int], rng: np.random.Generator) -> list[np.ndarray]:
    """Two frames at a size: mirrored, played backwards and in other colours, each by chance."""
    order, down, right = rng.choice([1, -1], 3)
    colours = rng.permutation(3)
    return [cv2.resize(frame[::down, ::right, colours], size[::-1]) for frame in frames[::order]]


def panned(image: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """What a camera sees after a pan and a zoom."""
    sides, much = np.array(image.shape[1::-1]), rng.random()
    onwards = placed(
        np.eye(2) * np.exp(much * rng.normal(0, ZOOM)), sides / 2, sides / 2 + much * rng.normal(0, PAN, 2)
    )
    return cv2.warpAffine(image, onwards, sides.tolist(), borderMode=cv2.BORDER_REFLECT)


def add_things(images: list[np.ndarray], paces: tuple[float, float], rng: np.random.Generator) -> None:
    """Paste things into two frames, in place, that move by a number of pixels between these two."""
    height, width = images[0].shape[:2]
    flow, known = np.zeros((height, width, 2), np.float32), np.zeros((height, width), np.uint8)
    texture, pace = cv2.flip(images[0], 0), np.exp(rng.uniform(*np.log(paces)))
    for _ in range(rng.integers(THINGS) + 1):
        paster(height, width).paste(images, flow, known, texture, pace, rng)


def drift(network: FlowNetwork, start: FlowNetwork, batch: Batch, finest: bool, gamma: float) -> Tensor:
    """How far, in pixels, each flow of a network lies from that of its start; the later one, the more it counts.

    Of a FastFlowNet the costly level at 1/4 counts only if `finest`, and never in enlarged scenes.
    """
    images, whole = (batch["old_image1"], batch["old_image2"]), finest and not batch["old_large"]

    def flows(one: FlowNetwork) -> list[Tensor]:
        if not one.windowed:
            return one(*images)
        return one(*images)[:-1] if whole else Coarse(one, *images).flows

    with torch.no_grad():
        before = flows(start)
    total = images[0].new_zeros(())
    for now, then, weight in zip(flows(network), before, sequence_weights(len(before), gamma), strict=True):
        apart = (now.float() - then.float()) * (images[0].shape[-1] / now.shape[-1])
        total = total + weight * (apart.square().sum(1) + FREE**2).sqrt().mean()
    return total
