"""The dataset `scenes`: rendered pairs of all kinds of video, with exact flow."""

from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

import numpy as np

from mdflow.data.sample import Sample
from mdflow.data.texture_bank import image_files, make_textures
from mdflow.errors import InputError
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.scenes.drives import drive_both_ways
from scripts.make_weights.scenes.kinds import KINDS
from scripts.make_weights.scenes.worlds import load_ray_tracer

# The pairs of each kind among 1,000. With half as many drives, a short training forgets real lanes.
SHARES = {"drive": 400, "world": 250, "layers": 148, "blank": 44, "rain": 28, "faint": 24, "noisy": 18, "clouds": 10}
SHARES |= {"swaying": 10, "dots": 10, "waiting": 8, "speaker": 8, "fast": 8, "convoy": 8, "sprites": 8, "flat": 8}
SHARES |= {"birds": 6, "swing": 4}


@dataclass
class Scenes:
    """`length` pairs, each of which depends only on the seed, its index and the textures.

    `root` is a folder of photographs, from which half of the `texture_count` textures are cut. The frames have
    different sizes, most of them about 360×640. A pair's name begins with its kind. Only drives have a backward flow.
    """

    root: Path
    seed: int = 0
    length: int = 100_000
    texture_count: int = 256

    name = "scenes"

    def __post_init__(self) -> None:
        if self.seed < 0 or min(self.length, self.texture_count) < 1:
            raise InputError(
                f"The scenes got seed={self.seed}, length={self.length} and texture_count={self.texture_count}; give "
                "a seed of 0 or more, and 1 or more for the others."
            )
        # A fault of either would otherwise show as unreadable pairs, which a training skips.
        image_files(self.root)
        load_ray_tracer()

    @cached_property
    def bank(self) -> list[np.ndarray]:
        """The textures of all scenes, with each photograph among them three times."""
        textures = make_textures(self.texture_count, self.seed, self.root)
        return textures + textures[::2] * 2

    def __getstate__(self) -> dict[str, object]:
        return {key: value for key, value in vars(self).items() if key != "bank"}

    def __len__(self) -> int:
        return self.length

    def __getitem__(self, index: int) -> Sample:
        if not 0 <= index < self.length:
            raise IndexError(index)
        kind, chance = self.kind_of(index), self.chance_of(index)
        name = f"{kind}/{self.seed}_{index:06d}"
        if kind != "drive":
            return KINDS[kind](chance).to_sample(name)
        forward, backward = (pair.to_sample(name) for pair in drive_both_ways(chance))
        return replace(forward, flow21=backward.flow12, valid2=backward.valid1)

    def kind_of(self, index: int) -> str:
        """The kind of a pair, without rendering it."""
        counts = np.array(list(SHARES.values()))
        return str(np.random.default_rng([self.seed, index, 1]).choice(list(SHARES), p=counts / counts.sum()))

    def chance_of(self, index: int) -> Chance:
        """The random generator and the textures from which a pair is rendered."""
        return Chance(np.random.default_rng([self.seed, index, 2]), self.bank)
