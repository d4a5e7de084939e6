"""Training samples of all kinds of video, for the one FastFlowNet that is to suit them all."""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from itertools import count

import cv2
import numpy as np

from mdflow.data.batches import Batch
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.refiner.pairs import Pairs
from scripts.make_weights.students import Stage
from scripts.make_weights.students.blank_scenes import blank_scene, faint_scene, fast_things, sprites, waiting_car
from scripts.make_weights.students.drives import Drives, Pair
from scripts.make_weights.students.mixed import mixed_batches

STRIDE = 16  # of frames that were shrunk to half; their coarse levels may be odd
# Pixels of a sample. The presets show the network a half to an eighth of a frame's sides.
LARGE_DRIVE, SMALL_DRIVE, SCENE = (45_000, 260_000), (9_000, 70_000), (20_000, 150_000)
HALVED = 45_000, 90_000  # a scene as `balanced` shows it
CROP = 130_000  # pixels of a sample at most
UPRIGHT, WAITING, SPRITES = 0.12, 0.06, 0.12  # shares of the drives, of the small drives, and of the blank scenes
REUSE = 10  # samples of each scene that is made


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
    kept = min(int(height * rng.uniform(0.5, 1)), width)
    left = int((width - kept) * rng.uniform(0.3, 0.7))
    return Pair(*(one[:, left : left + kept] for one in vars(pair).values()))


def all_video(stage: Stage) -> Iterator[dict[str, Batch]]:
    """For each step one sample of each kind, without end. A kind that is left out of some steps is soon forgotten."""
    drives = Drives(stage, reuse=REUSE)
    rng, scenes, numbers = drives.rng, Pairs(10**6, stage.textures, 1000 + stage.seed), count()
    chance = Chance(rng, drives.bank)

    def scene() -> Pair:
        image1, image2, flow, known = scenes.made(next(numbers))
        flow = cv2.merge(list(flow.astype(np.float32) * known))
        return Pair(image1, image2, flow, known.astype(np.float32), np.zeros(known.shape, np.uint8))

    def drive() -> Pair:
        return upright(drives.pair(), rng) if rng.random() < UPRIGHT else drives.pair()

    def sample(pair: Pair, pixels: tuple[int, int]) -> Batch:
        return pair.scaled(pixels, rng).batch(CROP, STRIDE, rng)

    hard, blank = reused(scene, stage.pairs, rng), reused(lambda: blank_scene(chance), stage.pairs, rng)
    faint, fast = (reused(partial(make, chance), stage.pairs, rng) for make in (faint_scene, fast_things))
    for general in mixed_batches(stage):
        small = waiting_car(chance, drives.pair().image1) if rng.random() < WAITING else drive()
        yield {
            "large drive": sample(drive(), LARGE_DRIVE),
            "small drive": sample(small, SMALL_DRIVE),
            "general": general,
            "hard": sample(next(hard), SCENE),
            "faint": sample(next(faint), HALVED),
            "fast": sample(next(fast), HALVED),
            "blank": sprites(chance).batch(CROP, STRIDE, rng) if rng.random() < SPRITES else sample(next(blank), SCENE),
        }
