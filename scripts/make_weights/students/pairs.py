"""The pairs on which a network imitates another one."""

import itertools
from collections.abc import Iterator
from dataclasses import replace

import cv2
import numpy as np
import torch

from mdflow.data.augment.distractors import vignetted
from mdflow.data.augment.hard_views import HardViews, at_rest
from mdflow.data.batches import Batch, either_way
from mdflow.data.io import read_image
from mdflow.data.sample import PairList, Sample
from mdflow.data.texture_bank import image_files
from mdflow.training.devices import to_device
from scripts.make_weights.featureless import WithFeatureless
from scripts.make_weights.students import Stage

REUSE = 10  # times that a synthetic scene is seen on average: making one takes half as long as a step
PARTS = ("image1", "image2", "flow12", "valid1")


def samples(stage: Stage, synthetic: float) -> Iterator[Sample]:
    """Collages of moved video frames, and a share of synthetic scenes."""
    rng, frames = np.random.default_rng(stage.seed), []
    for image in map(read_image, image_files(stage.textures)):
        scale = min(1, rng.uniform(1.2, 2.2) * stage.size[0] / len(image))
        frames.append(cv2.resize(image, None, fx=scale, fy=scale, interpolation=cv2.INTER_AREA))
    views = HardViews(PairList([at_rest(Sample("", one, one)) for one in frames]), stage.size, stage.seed)
    looks = stage.model_dump(include={"textures", "texture_count", "hard", "regular", "filmed", "featureless"})
    scenes = WithFeatureless(10**6, stage.size, stage.motion, stage.seed, camera=0.6, **looks)
    made: list[Sample] = []
    for number in itertools.count():
        if rng.random() >= synthetic:
            yield views.sample(number)
        elif len(made) < stage.pairs or rng.random() < 1 / REUSE:
            scene = scenes[number]
            if stage.vignetted and rng.random() < stage.vignetted:
                image1, image2 = vignetted([scene.image1, scene.image2], rng)
                scene = replace(scene, image1=image1, image2=image2)
            made = [scene, *made[: stage.pairs]]
            yield scene
        else:
            yield either_way(made[rng.integers(len(made))], rng)


def batches(stage: Stage, size: int, synthetic: float = 0.5) -> Iterator[Batch]:
    """Batches of `size` pairs with their true flow, without end; every second one is mirrored."""
    source = samples(stage, synthetic)
    for mirrored in itertools.cycle((False, True)):
        pairs = list(itertools.islice(source, size))
        arrays = {name: np.stack([np.atleast_3d(getattr(pair, name)) for pair in pairs]) for name in PARTS}
        batch = {name: torch.from_numpy(array).movedim(-1, 1) for name, array in arrays.items()}
        if mirrored:
            batch = {name: part.flip(-1) for name, part in batch.items()}
            batch["flow12"][:, 0] *= -1
        yield to_device(batch, torch.device("cpu"))
