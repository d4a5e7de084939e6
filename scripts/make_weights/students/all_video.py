"""Training samples of all kinds of video, for the one FastFlowNet that is to suit them all."""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from itertools import count

import cv2
import numpy as np

from mdflow.data.batches import Batch
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.scenes.pairs import Pairs
from scripts.make_weights.students import Stage
from scripts.make_weights.students.blank_scenes import (
    blank_scene,
    faint_scene,
    fast_things,
    noisy_motion,
    sprites,
    waiting_car,
    with_streaks,
)
from scripts.make_weights.students.drives import Drives, Pair
from scripts.make_weights.students.mixed import mixed_batches

STRIDE = 16  # of frames that were shrunk to half; their coarse levels may be odd
# Pixels of a sample. The presets show the network a half to an eighth of a frame's sides.
LARGE_DRIVE, SMALL_DRIVE, SCENE = (45_000, 230_000), (9_000, 70_000), (14_000, 100_000)
HALVED = 45_000, 80_000  # a scene as `balanced` shows it
CROP = 110_000  # pixels of a sample at most
UPRIGHT, WAITING, SPRITES = 0.2, 0.06, 0.06  # shares of the drives, of the small drives, and of the blank scenes
RAIN = 0.25  # share of the refiner's scenes; without it the network learns to follow the streaks
FLIGHT_SIZE, FLIGHT_MOTION = (208, 320), (24, 125)  # as the network sees them; twice that in the frames
REUSE, DRIVE_REUSE = 12, 5  # samples of each scene that is made, and of each drive


def reused(make: Callable[[], Pair], kept: int, rng: np.random.Generator) -> Iterator[Pair]:
    """The latest pairs that `make` gave, flipped, turned and with their colour channels in another order."""
    pairs = deque[Pair](maxlen=kept)
    for number in count():
        if number < kept // REUSE or number % REUSE == 0:
            pairs.append(make())
        pair = pairs[int(rng.integers(len(pairs)))]
        if rng.random() < 0.3:
            order = rng.permutation(3)
            pair = replace(pair, image1=pair.image1[..., order], image2=pair.image2[..., order])
        pair = pair.transposed() if rng.random() < 0.2 else pair
        yield pair.mirrored() if rng.random() < 0.5 else pair


def upright(pair: Pair, rng: np.random.Generator) -> Pair:
    """A strip from near a drive's middle, as an upright phone records it."""
    height, width = pair.parts.shape
    kept = min(int(height * rng.uniform(0.45, 0.9)), width)
    left = int((width - kept) * rng.uniform(0.3, 0.7))
    return Pair(*(one[:, left : left + kept] for one in vars(pair).values()))


def all_video(stage: Stage) -> Iterator[dict[str, Batch]]:
    """For each step one sample of each kind, without end. A kind that is left out of some steps is soon forgotten."""
    drives = Drives(stage, reuse=DRIVE_REUSE)
    rng, scenes, numbers = drives.rng, Pairs(10**6, stage.textures, 1000 + stage.seed), count()
    chance = Chance(rng, drives.bank)
    flights = Synthetic(10**6, FLIGHT_SIZE, FLIGHT_MOTION, 2000 + stage.seed, camera=0.8, hard=0.3, filmed=0.2)
    flights.bank = scenes.hard.bank

    def scene() -> Pair:
        image1, image2, flow, known = scenes.made(next(numbers))
        flow = cv2.merge(list(flow.astype(np.float32) * known))
        return Pair(image1, image2, flow, known.astype(np.float32), np.zeros(known.shape, np.uint8))

    def drive() -> Pair:
        return upright(drives.pair(), rng) if rng.random() < UPRIGHT else drives.pair()

    def sample(pair: Pair, pixels: tuple[int, int]) -> Batch:
        return pair.scaled(pixels, rng).batch(CROP, STRIDE, rng)

    hard, blank = reused(scene, stage.pairs, rng), reused(lambda: blank_scene(chance), stage.pairs, rng)
    faint, fast, noisy = (
        reused(partial(make, chance), stage.pairs, rng) for make in (faint_scene, fast_things, noisy_motion)
    )
    flying = reused(lambda: Pair.of(flights[next(numbers)]), stage.pairs, rng)
    for general in mixed_batches(stage):
        small = waiting_car(chance, drives.pair().image1) if rng.random() < WAITING else drive()
        slow = faint if (kind := rng.random()) < 0.25 else noisy if kind < 0.55 else blank
        yield {
            "large drive": sample(drive(), LARGE_DRIVE),
            "drive": sample(drive(), HALVED),
            "small drive": sample(small, SMALL_DRIVE),
            "general": general,
            "hard": sample(with_streaks(chance, next(hard)) if rng.random() < RAIN else next(hard), SCENE),
            "fast": sample(next(fast if rng.random() < 0.35 else flying), HALVED),
            "blank": sprites(chance).batch(CROP, STRIDE, rng) if kind > 1 - SPRITES else sample(next(slow), SCENE),
        }
