"""The pairs that the refiner learns from. The shipped networks have seen none of them."""

from functools import cached_property
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.datasets.synthetic import Synthetic
from scripts.make_weights.featureless import WithFeatureless
from scripts.make_weights.scenes.occluders import Labelled, cluttered, encoded, smeared, with_decoys

SIZE = (320, 448)
GRAY = 0.1  # the share of pairs without colour
ENCODED = 0.15  # of pairs that go through H.264
KINDS = ("hard", "cluttered", "featureless", "decoys", "perspective", "regular", "fast", "cluttered", "layers")


class Pairs:
    """So many pairs, the KINDS by turns. From 256 pairs on, pair i of a seed is always the same."""

    def __init__(self, count: int, textures: Path | None, seed: int) -> None:
        self.count, self.seed = count, seed
        self.hard = Synthetic(
            count, SIZE, (0.5, 56), 211 + seed, camera=0.5, hard=0.45, regular=0.05, filmed=0.15, still=0.03,
            textures=textures, texture_count=min(count, 256),
        )  # fmt: skip
        self.clear = self.alike((0.5, 10), 77 + seed, camera=0.6, hard=0.2, appearance=False)
        self.fast = self.alike((24, 110), 401 + seed, camera=0.6, hard=0.3, featureless=0.3)
        self.others = {
            "perspective": self.alike((8, 64), 601 + seed, camera=1, hard=0.5, regular=0.1),
            "layers": self.alike((3, 32), 701 + seed, camera=0.2, hard=0.2, appearance=False),
            "regular": self.alike((2, 24), 809 + seed, camera=0.6, hard=0.3, regular=0.7),
        }
        self.featureless = [
            self.alike((2, 56), 503 + seed, camera=0.3, featureless=1, appearance=noisy) for noisy in (False, True)
        ]

    def alike(self, motion: tuple[float, float], seed: int, **shares: float) -> Synthetic:
        """Other scenes of the same textures, which take long to make."""
        scenes = WithFeatureless(self.count, SIZE, motion, seed, **shares)  # type: ignore[arg-type]
        scenes.bank = self.hard.bank
        return scenes

    @cached_property
    def surfaces(self) -> list[np.ndarray]:
        """The images that clutter is cut from."""
        return [cv2.resize(texture, SIZE[::-1], interpolation=cv2.INTER_AREA) for texture in self.hard.bank]

    def made(self, index: int) -> Labelled:
        """One pair."""
        kind, rng = KINDS[index % len(KINDS)], np.random.default_rng([self.seed, index])
        if kind == "cluttered":
            pair = cluttered(rendered(self.clear, index), self.surfaces, rng)
        elif kind in ("featureless", "fast"):
            scenes = self.fast if kind == "fast" else self.featureless[rng.integers(2)]
            pair = rendered(scenes, index, shutter=max(rng.uniform(-0.6, 0.7), 0))
        else:
            pair = rendered(self.others.get(kind, self.hard), index)
            pair = with_decoys(pair, self.surfaces, rng) if kind == "decoys" else pair
        if rng.random() < GRAY:
            grays = (cv2.cvtColor(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), cv2.COLOR_GRAY2RGB) for image in pair[:2])
            pair = *grays, *pair[2:]
        return encoded(pair, int(rng.integers(18, 32))) if rng.random() < ENCODED else pair


def rendered(scenes: Synthetic, index: int, shutter: float = 0) -> Labelled:
    """Two images, blurred along that share of their motion, their flow (2,H,W), and where it is known."""
    pair = scenes[index]
    assert pair.flow12 is not None and pair.flow21 is not None  # they are rendered
    images = pair.image1, pair.image2
    if shutter:
        images = smeared(pair.image1, pair.flow12, shutter), smeared(pair.image2, pair.flow21, shutter)
    return *images, np.ascontiguousarray(pair.flow12.transpose(2, 0, 1)), pair.known1
