"""The batches of an offline turn, cut from a pool of pairs with pseudo-labels that moves through the video.

A short clip would make a network forget, so some samples come from a second pool, of rendered pairs with exact flow.
"""

import math
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from dataclasses import dataclass
from itertools import count

import numpy as np
import torch

from mdflow.config import DistillConfig
from mdflow.data.augment.head_crops import head_crops
from mdflow.data.augment.samples import Labelled, hard_views, plain_crops
from mdflow.data.batches import Batch
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.loader import loaded
from mdflow.data.pool import Pool, seeded
from mdflow.distillation.turn import Turn
from mdflow.labels.entries import Entry, directions_of
from mdflow.system import ranks
from mdflow.training.devices import pick_device
from mdflow.training.messages import say

FOR_HEAD = "head/"  # how the keys of the head's crops begin
RENDERED_SIZE, MOTION = (360, 640), (8, 120)  # of the frames, and of scenes other than drives, in pixels a frame
PER_RENDERED = 20  # samples of a process for each pair that it renders
LATEST = 16  # rendered pairs in the pool, for each two samples of a process's batch
FIRST_RENDERED = 8  # pairs that come in at once, one in each step


def rendered_scenes(
    pairs: int, size: tuple[int, int], motion: tuple[float, float], seed: int, drives: bool = False
) -> Synthetic:
    """The scenes with exact flow that a distillation learns from, and on which it tries a student."""
    return Synthetic(pairs, size, motion, seed, camera=0.7, hard=0.3, texture_count=16, drives=drives)


def rendered_pool(turn: Turn, config: DistillConfig) -> Pool[list[Labelled]]:
    """Drives if the camera travels, or else scenes with fast motion; each in the directions that it has."""
    drives, own = turn.camera == "travels", len(ranks.share(config.batch_size))
    scenes = rendered_scenes(2**62, RENDERED_SIZE, MOTION, config.seed, drives)

    def read(first: int) -> Generator[list[Labelled]]:
        tasks = ([(turn.shift << 32) + number * ranks.count() + ranks.number()] for number in count(first))
        with closing(loaded(scenes, tasks, config.data.workers)) as pairs:
            yield from (directions_of(pair, pick_device(config.device)) for (pair,) in pairs)

    def entered(steps: int) -> int:
        return min(steps, FIRST_RENDERED) + steps * own // PER_RENDERED

    return Pool(LATEST * math.ceil(own / 2), entered, read)


def one_of[Item](items: Sequence[Item], rng: np.random.Generator) -> Item:
    """A random one."""
    return items[int(rng.integers(len(items)))]


@dataclass
class Samples:
    """A turn's samples from a pool. The share `enlarged` of the plain crops shows the frames at twice the scale."""

    turn: Turn
    config: DistillConfig
    make_pool: Callable[[], Pool[Entry]]
    enlarged: float = 0

    def batches(self, start: int) -> Generator[Batch]:
        """The endless stream from step `start` on. A batch begins with its plain crops, and "own1" has only theirs.

        All ranks have as many plain crops.
        """
        turn, own, device = self.turn, len(ranks.share(self.config.batch_size)), pick_device(self.config.device)
        with closing(self.make_pool()) as pool, closing(rendered_pool(turn, self.config)) as scenes:
            if start:
                say("The stopped turn's pairs are labelled again first, which does not count as training time.")
            for step in count(start):
                keys = self.config.seed, turn.shift, step, ranks.number()
                rng = np.random.default_rng(keys)
                plain = math.ceil((step + 1) * own * turn.plain) - math.ceil(step * own * turn.plain)
                rendered = int(rng.binomial(own - plain, turn.rendered))
                entries = pool.draw(step, own, rng)
                pairs = scenes.draw(step, rendered, rng, fresh=0) if rendered else []
                yield self.batch(entries, plain, pairs, seeded(device, *keys, 1))

    def batch(self, entries: list[Entry], plain: int, scenes: list[list[Labelled]], rng: np.random.Generator) -> Batch:
        """Plain crops of the first entries, crops of the rendered `scenes`, and hard views of as many as are left."""
        turn, augment = self.turn, self.config.augment
        pairs = [one_of(one, rng) for one in (*(entry.directions for entry in entries), *scenes)]
        for place, entry in enumerate(entries[:plain]):
            pairs[place] = entry.faster if entry.faster and rng.random() < turn.faster else pairs[place]
        shrinks = [entry.shrink / (2 if rng.random() < self.enlarged else 1) for entry in entries[:plain]]
        low = np.r_[rng.random(plain) < turn.lower_edge, np.zeros(len(scenes), bool)]
        cropped, viewed = pairs[:plain] + pairs[len(entries) :], pairs[plain : len(entries) - len(scenes)]
        parts = [plain_crops(cropped, np.array(shrinks + [2] * len(scenes)), low, augment, rng)] if cropped else []
        parts += [hard_views(viewed, augment, rng)] if viewed else []
        batch = {name: torch.cat([part[name] for part in parts]) for name in parts[0]}
        batch["own1"] = batch["own1"][:plain]
        if examples := [one_of(entry.head, rng) for entry in entries if entry.head]:
            batch |= {FOR_HEAD + name: maps for name, maps in head_crops(examples, rng).items()}
        return batch
