"""Processes that fill the pool with the scenes which only the CPU renders: drives, and blank, noisy or faint scenes."""

import os
from collections.abc import Iterator
from itertools import count
from multiprocessing.queues import Queue
from pathlib import Path

import cv2
import numpy as np
import torch

from mdflow.data.texture_bank import make_textures
from mdflow.synthetic.drives.dashcam import Drive
from scripts.make_weights.gpu.pool import SLOT, Source, pack_pair
from scripts.make_weights.scenes.pairs import Pairs
from scripts.make_weights.students import Stage, head
from scripts.make_weights.students.blank_scenes import waiting_car
from scripts.make_weights.students.drives import WEIGHTS, Pair
from scripts.make_weights.students.last_step_scenes import DRAWN, Makers

DRIVE_SIZES = {(360, 640): 0.57, (400, 532): 0.08, (304, 1008): 0.19, (640, 360): 0.16}  # with their shares
KINDS = {"layers": 20, "blank": 22, "waiting": 4, "clouds": 5, "speaker": 4, "birds": 3, "fast": 4, "convoy": 4}
KINDS |= {"swaying": 5, "sprites": 4, "flat": 4, "swing": 2, "noisy": 9, "dots": 5, "rain": 4, "faint": 12}
TEXTURES, PAIRS_PER_BANK = 48, 300


class Scenes(Makers):
    """The scenes of KINDS, none of which is read from disk or labelled by a network."""

    def __init__(self, textures: Path, seed: int) -> None:
        super().__init__(Stage(textures=textures, drives=textures, seed=seed))
        self.layered, self.numbers = Pairs(10**6, textures, seed), count()

    def general(self) -> Pair:
        """A scene of layers."""
        return Pair.of(head.as_sample(self.layered.made(next(self.numbers))))

    layers = general

    def waiting(self) -> Pair:
        """A dashcam before which others cross."""
        return waiting_car(self.chance, Drive(self.drives.rng, self.drives.bank, (360, 640)).shot(0, 1).image)


def choose[Key](shares: dict[Key, float] | dict[Key, int], rng: np.random.Generator) -> Key:
    """A key, as often as its share says."""
    odds = np.array(list(shares.values()))
    return list(shares)[rng.choice(len(odds), p=odds / odds.sum())]


def render_drives(textures: Path, seed: int) -> Iterator[list[np.ndarray]]:
    """The arguments of `pack_pair` for ever new drives."""
    rng = np.random.default_rng(seed)
    while True:
        bank = make_textures(TEXTURES, int(rng.integers(2**31)), textures)
        bank += bank[::2] * 2  # the photographs among them
        for _ in range(PAIRS_PER_BANK):
            drive = Drive(rng, bank, choose(DRIVE_SIZES, rng))
            images, parts, flows, known = map(np.stack, zip(drive.shot(0, 1), drive.shot(1, 0), strict=True))
            yield [images, known * WEIGHTS[parts] ** 0.7, flows]


def render_scenes(textures: Path, seed: int) -> Iterator[list[np.ndarray]]:
    """The arguments of `pack_pair` for ever new scenes of KINDS."""
    scenes = Scenes(textures, seed)
    while True:
        kind = choose(KINDS, scenes.drives.rng)
        pair = DRAWN[kind](scenes.chance) if kind in DRAWN else getattr(scenes, kind)()
        if 3 * pair.valid1.size > SLOT:
            pair = pair.scaled((SLOT // 5, SLOT // 4), scenes.drives.rng)
        yield [np.stack([pair.image1, pair.image2]), np.stack([pair.valid1] * 2), pair.flow12[None].copy()]


def fill(queue: Queue, source: Source, textures: Path, seed: int) -> None:
    """Put a source with the maps of each of its pairs into the queue, until the process is ended."""
    os.nice(10)
    cv2.setNumThreads(1)
    torch.set_num_threads(1)
    for arrays in (render_drives if source == Source.DRIVES else render_scenes)(textures, seed):
        queue.put((source, pack_pair(*map(torch.from_numpy, arrays)).numpy()))
