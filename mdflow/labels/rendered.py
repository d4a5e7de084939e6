"""Rendered pairs with exact flow, among whose samples a network keeps what a short clip would make it forget."""

from dataclasses import dataclass, field

import numpy as np

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample

SIZE, MOTION = (360, 640), (8, 120)  # of the frames, and of scenes other than drives, in pixels a frame
PER_PAIR, LATEST = 20, 16  # samples of a turn after which the next pair is rendered; pairs that a sample draws from


@dataclass
class RenderedPairs:
    """Drives, or else scenes with fast motion. The pair of a sample depends on the seed and on its number alone."""

    seed: int
    drives: bool
    kept: dict[int, Sample] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.scenes = Synthetic(
            2**62, SIZE, MOTION, self.seed, camera=0.7, hard=0.3, texture_count=16, drives=self.drives
        )

    def draw(self, number: int, rng: np.random.Generator) -> Sample:
        """One of the latest pairs for the sample of a number."""
        newest = number // PER_PAIR + LATEST
        self.kept = {index: pair for index, pair in self.kept.items() if index > newest - LATEST}
        if (index := newest - int(rng.integers(LATEST))) not in self.kept:
            self.kept[index] = self.scenes[index]
        return self.kept[index]
