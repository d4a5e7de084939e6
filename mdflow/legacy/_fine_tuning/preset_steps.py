"""LadderFlow learns the labels of footage as the speeds show it their frames: shrunk, and nearly whole.

The review behind it finds the detail, but seldom a motion that the sketch has lost. So nothing finer is learned.
What it forgets is large motion; replay holds it to its first flow on scenes that have much.
"""

import math
from collections.abc import Iterator, Sequence
from itertools import count

import cv2
import numpy as np
from torch import Tensor
from torch.utils.data import default_collate

from mdflow.config import AdaptConfig
from mdflow.data.augment.camera_motion import is_steady, shaken
from mdflow.data.augment.copy_paste import Collages
from mdflow.data.augment.self_warp import restaged
from mdflow.data.batches import Batch, Cached, cut, planes, reverse
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, Sample
from mdflow.inference.predictor import shrunk_to
from mdflow.legacy._fine_tuning._other_scenes import SIZE, halved_scenes
from mdflow.legacy._fine_tuning.footage import has_turn, rehearses, roots, turns
from mdflow.legacy._fine_tuning.rehearsal import drift, varied
from mdflow.legacy._fine_tuning.views import PARTS
from mdflow.networks.network import FlowNetwork
from mdflow.training.pseudo_labels.uncertainty import judged_loss

STAGE = "sketch"
SHRINK = {"fast": 4, "balanced": 2}  # the fits of mdflow.inference.presets.SKETCHERS
LARGEST = (192, 512)  # of a view after shrinking, or turned upright for such footage
SCENES, SCENE = 2, (96, 128)  # so many collages in a step, of the kind that the shipped weights learned from
BACKWARDS = 0.3  # the share of pairs that are played in reverse
STRIDE = 8
_REPLAYED = 32  # scenes


def shrinks_for(speeds: Sequence[str], larger: float) -> list[int]:
    """By how much labelled frames are shrunk: as the speeds would them, and footage with `larger` times their sides."""
    halvings = round(math.log2(max(larger, 1)))
    return sorted({max(SHRINK[speed] >> fewer, 1) for speed in speeds for fewer in (0, halvings)})


def view(pair: Sample, shrink: int, exact: bool, rng: np.random.Generator) -> Batch:
    """Most of a labelled pair at 1/shrink of its size; with `exact` it is `restaged` first."""
    sides = pair.image1.shape[:2]
    largest = LARGEST if sides[0] <= sides[1] else LARGEST[::-1]
    # Never all of a frame: what always lies at the same place is learned by heart.
    height, width = (
        min(max((side - 1) // (shrink * STRIDE), 1) * STRIDE, most) for side, most in zip(sides, largest, strict=True)
    )
    pair = cut(pair, (shrink * height, shrink * width), False, rng)
    pair = restaged(pair, rng) if exact else pair
    assert pair.flow12 is not None  # it is labelled
    images = [image if shrink == 1 else shrunk_to(image, (height, width)) for image in (pair.image1, pair.image2)]
    known = pair.known1.astype(np.float32)
    share, flow = (
        cv2.resize(whole, (width, height), interpolation=cv2.INTER_AREA).reshape(height, width, -1)
        for whole in (known, pair.flow12 * known[..., None])
    )
    return dict(zip(PARTS, map(planes, (*images, flow / (shrink * np.maximum(share, 1e-6)), share)), strict=True))


def lessons(labels: Dataset, config: AdaptConfig, shrinks: Sequence[int], start: int) -> Iterator[Batch]:
    """For each step from `start` on a view of the footage at each size, and scenes: beside `sparing` in a few."""
    scenes = Synthetic(128, (224, 304), (1, 44), config.seed + 2, camera=0.55, hard=0.45, still=0.04, texture_count=48)
    collages, shaking = Collages(Cached(scenes), SCENE, config.seed), is_steady(labels) * config.shaken
    replayed, share = Cached(halved_scenes(_REPLAYED, config.seed)), config.scenes / 2 if config.sparing else 1
    for number in count(start):
        rng, groups = np.random.default_rng([config.seed, number, 19]), {}
        for shrink in shrinks:
            pair = labels[int(rng.integers(len(labels)))]
            pair = reverse(pair) if rng.random() < BACKWARDS else pair
            pair = shaken(pair, rng) if shaking and rng.random() < shaking else pair
            groups[f"shrunk{shrink}"] = [view(pair, shrink, rng.random() < config.exact, rng)]
        if config.never_worse and rehearses(config) and has_turn(share, number):
            groups["old"] = [_replay(replayed[int(rng.integers(_REPLAYED))], 1 + turns(share, number) % 2, rng)]
        elif config.scenes and has_turn(share, number):
            groups["scenes"] = [collages[SCENES * number + item] for item in range(SCENES)]
        yield {f"{name}_{part}": one for name, group in groups.items() for part, one in default_collate(group).items()}


def _replay(scene: Sample, shrink: int, rng: np.random.Generator) -> Batch:
    """The frames of a scene as `drift` takes them; as `balanced` sees them, or with a `shrink` of 2 `fast`."""
    image1, image2 = varied([scene.image1, scene.image2], (SIZE[0] // shrink, SIZE[1] // shrink), rng)
    return {"image1": planes(image1), "image2": planes(image2)}


def terms_of(
    network: FlowNetwork, config: AdaptConfig, batch: Batch, start: FlowNetwork | None = None
) -> dict[str, Tensor]:
    """The loss of a step: the `roots` of that of each group in its batch, and of the drift from a `start`."""
    terms = {}
    if start is not None and "old_image1" in batch:
        terms["drift"] = config.rehearsal * drift(network, start, batch, False, config.supervised.gamma)
    for name in dict.fromkeys(key.partition("_")[0] for key in batch if not key.startswith("old_")):
        image1, image2, flow, known = (batch[f"{name}_{part}"].float() for part in PARTS)
        terms[name] = judged_loss(network, image1, image2, flow, known, config.supervised)
    return roots(terms)
