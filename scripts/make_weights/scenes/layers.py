"""Scenes of layers with many motion boundaries: the synthetic set, with clutter, decoys, blur and compression."""

from typing import Any

import cv2
import numpy as np

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.scenes.featureless import WithFeatureless
from scripts.make_weights.scenes.occluders import Labelled, cluttered, encoded, smeared, with_decoys

SIZE = (320, 448)
GRAY = 0.1  # the share of pairs without colour
ENCODED = 0.15  # of pairs that go through H.264
KINDS = ("hard", "cluttered", "featureless", "decoys", "perspective", "regular", "fast", "cluttered", "layers")
HARD = {"motion": (0.5, 56), "camera": 0.5, "hard": 0.45, "regular": 0.05, "filmed": 0.15, "still": 0.03}
OPTIONS: dict[str, dict[str, Any]] = {  # of the synthetic set, for each kind
    "hard": HARD,
    "decoys": HARD,
    "cluttered": {"motion": (0.5, 10), "camera": 0.6, "hard": 0.2, "appearance": False},
    "featureless": {"motion": (2, 56), "camera": 0.3, "featureless": 1},
    "perspective": {"motion": (8, 64), "camera": 1, "hard": 0.5, "regular": 0.1},
    "regular": {"motion": (2, 24), "camera": 0.6, "hard": 0.3, "regular": 0.7},
    "fast": {"motion": (24, 110), "camera": 0.6, "hard": 0.3, "featureless": 0.3},
    "layers": {"motion": (3, 32), "camera": 0.2, "hard": 0.2, "appearance": False},
}


def layered_pair(chance: Chance) -> Labelled:
    """A pair of one of the KINDS."""
    kind, rng = KINDS[chance.count(0, len(KINDS) - 1)], chance.rng
    scenes = WithFeatureless(1, SIZE, seed=chance.count(0, 2**31), **OPTIONS[kind])
    scenes.bank, scenes.appearance = list(chance.bank), chance.odds(0.5) if kind == "featureless" else scenes.appearance
    pair = rendered(scenes, 0, shutter=max(rng.uniform(-0.6, 0.7), 0) if kind in ("featureless", "fast") else 0)
    if kind in ("cluttered", "decoys"):
        textures = (chance.bank[int(place)] for place in rng.integers(len(chance.bank), size=4))
        surfaces = [cv2.resize(texture, SIZE[::-1], interpolation=cv2.INTER_AREA) for texture in textures]
        pair = cluttered(pair, surfaces, rng) if kind == "cluttered" else with_decoys(pair, surfaces, rng)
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
