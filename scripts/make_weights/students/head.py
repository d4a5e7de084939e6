"""The start of FastFlowNet's head: the refiner's steps, trained behind the frozen shipped network."""

import itertools
from collections import deque
from collections.abc import Iterator
from dataclasses import replace

import numpy as np
import torch
from torch.utils.data import default_collate

from mdflow.data.augment.hard_views import at_rest
from mdflow.data.augment.head_crops import Example, crop_of
from mdflow.data.augment.small_objects import with_small_objects
from mdflow.data.batches import Batch, covering, cut
from mdflow.data.decoding.video import Video
from mdflow.data.sample import Sample
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner.plans import PLANS, Settle, weights_of
from mdflow.networks.head import STEPS, Head, HeadStep
from mdflow.training.devices import to_device
from mdflow.training.head import example_of, head_loss
from scripts.make_weights.scenes.additions import DRAWN, with_bends
from scripts.make_weights.scenes.noisy_pairs import with_grain
from scripts.make_weights.scenes.occluders import encoded
from scripts.make_weights.scenes.pairs import SIZE, Pairs
from scripts.make_weights.scenes.plain_scenes import with_noise
from scripts.make_weights.students import Stage
from scripts.make_weights.students.camera_motion import filmed
from scripts.make_weights.students.descent import descend, soap
from teachers import load

CPU = torch.device("cpu")
# Shares of the pairs. "still" is a frame of a video twice, and "warped" that under a synthetic camera motion.
KINDS = {"rendered": 0.46, "drawn": 0.1, "video": 0.24, "still": 0.1, "warped": 0.1}
SHRINKS = {1: 0.25, 2: 0.65, 4: 0.1}  # shares of the pairs by the network's option
WITH_OBJECTS = 0.2  # the share of the other pairs that get small objects; all still ones do
OBJECT_WEIGHT = 5.0  # of their pixels
REUSE = 24  # crops for each pair that is made
FIRST = 48  # pairs before the first step


class Sources:
    """Labelled pairs of all KINDS."""

    def __init__(self, stage: Stage) -> None:
        if not stage.videos:
            raise InputError("This method learns from video, and got none; add --set 'videos=[FILE, ...]'.")
        self.rng, self.videos = np.random.default_rng(stage.seed), stage.videos
        self.scenes, self.numbers = Pairs(10**6, stage.textures, stage.seed), itertools.count()
        self.preset = Predictor(speed="balanced")

    def rendered(self) -> Sample:
        """A synthetic scene, now and then bent or under strong noise."""
        pair = self.scenes.made(next(self.numbers))
        for add, share in (with_bends, 0.1), (with_grain, 0.06):
            pair = add(pair, self.rng) if self.rng.random() < share else pair
        return as_sample(pair)

    def drawn(self) -> Sample:
        """Particles, cells in noise or a plain wall."""
        return as_sample(DRAWN[self.rng.integers(len(DRAWN))](self.rng))

    def frames(self) -> Sample:
        """Two frames of a video, without labels."""
        video, gap = Video(self.videos[self.rng.integers(len(self.videos))]), int(self.rng.choice([1, 1, 2]))
        first = int(self.rng.integers(len(video) - gap))
        pair, scale = Sample("", video[first], video[first + gap]), self.rng.uniform(1, 1.7)
        pair = covering(pair, (int(scale * SIZE[0]), int(scale * SIZE[1])))
        return cut(pair, (min(pair.image1.shape[0], 384), min(pair.image1.shape[1], 576)), False, self.rng)

    def video(self) -> Sample:
        """Two frames of a video, model-labelled where the preset finds them visible."""
        pair = self.frames()
        both = self.preset.both(pair.image1, pair.image2)
        return replace(pair, flow12=np.asarray(both.flow12), valid1=np.asarray(both.visible1))

    def still(self) -> Sample:
        """What a fixed camera sees of a scene in which nothing moves."""
        return at_rest(self.frames())

    def warped(self) -> Sample:
        """One frame under a synthetic camera motion."""
        return filmed(self.still(), self.rng)

    def weighted(self) -> tuple[Sample, np.ndarray]:
        """A pair of any kind, and the weight of each pixel."""
        kind, rng = str(self.rng.choice(list(KINDS), p=list(KINDS.values()))), self.rng
        pair = getattr(self, kind)()
        has_objects = kind == "still" or rng.random() < WITH_OBJECTS
        pair, covered = with_small_objects(pair, int(rng.integers(8, 50)) * has_objects, rng)
        if kind in ("still", "warped"):
            images = with_noise(
                [one.astype(np.float32) for one in (pair.image1, pair.image2)], rng.uniform(0.3, 5), rng
            )
            if rng.random() < 0.4 and not any(side % 2 for side in covered.shape):
                images = list(encoded(tuple(images), int(rng.integers(18, 30))))
            pair = replace(pair, image1=images[0], image2=images[1])
        return pair, 1 + (OBJECT_WEIGHT - 1) * covered


def as_sample(pair: tuple[np.ndarray, ...]) -> Sample:
    """One of the refiner's training pairs."""
    image1, image2, flow, known = pair
    return Sample("", image1, image2, np.ascontiguousarray(flow.transpose(1, 2, 0), np.float32), known)


def examples(stage: Stage) -> Iterator[Example]:
    """Pairs with the shipped FastFlowNet's flow, without end."""
    sources = Sources(stage)
    networks = {shrink: load("fastflownet", "older", shrink=shrink, fine_iterations=0, head=True) for shrink in SHRINKS}
    while True:
        shrink = int(sources.rng.choice(list(SHRINKS), p=list(SHRINKS.values())))
        yield example_of(networks[shrink], *sources.weighted())


def mirrored(crop: Batch, rng: np.random.Generator) -> Batch:
    """The crop, each axis of which is reversed half of the time."""
    for axis, side in enumerate((-1, -2)):
        if rng.random() < 0.5:
            crop = {name: one.flip(side) for name, one in crop.items()}
            crop["flow12"][axis] *= -1
            crop["start"][axis::2] *= -1
    return crop


def batches(source: Iterator[Example], kept: deque[Example], size: int, rng: np.random.Generator) -> Iterator[Batch]:
    """Crops of the latest examples, to which `source` adds. The starts of one batch have cells of one size."""
    for number in itertools.count():
        if number * size % REUSE < size:
            kept.append(next(source))
        cell = kept[rng.integers(len(kept))].cell
        alike = [one for one in kept if one.cell == cell]
        crops = [mirrored(crop_of(alike[index], rng), rng) for index in rng.integers(len(alike), size=size)]
        yield to_device(default_collate(crops), CPU)


@torch.no_grad()
def start_as_refiner(head: Head, typical: Batch) -> None:
    """Give the steps the weights of `balanced`'s steps on cells of their size, the last of them the last."""
    head.normalise_for(typical["image1"], typical["image2"], *typical["start"].chunk(2, 1))
    shipped = weights_of("balanced")
    given = [(step, shipped[str(place)]) for place, step in enumerate(PLANS["balanced"]) if isinstance(step, Settle)]
    for step in reversed(head.steps):
        assert isinstance(step, HeadStep)
        cell = step.shape.cell
        own, packed = given.pop(max(place for place, (one, _) in enumerate(given) if one.cell == cell))
        step.unpack(np.concatenate([(2 * step.beyond.sigmoid()).numpy(), packed[2 * own.sweeps :]]))


def train(head: Head, stage: Stage) -> None:
    """Train all steps together. A head that has not learned yet starts from the refiner's steps."""
    source, rng = examples(stage), np.random.default_rng([stage.seed, 1])
    kept = deque(itertools.islice(source, min(FIRST, stage.pairs)), stage.pairs)
    if head.is_new():
        while not (crops := [crop_of(one, rng) for one in kept if one.cell == STEPS[0].cell]):
            kept.append(next(source))
        start_as_refiner(head, to_device(default_collate(crops), CPU))
    stream = batches(source, kept, stage.batch_size, rng)
    descend(lambda: {"share of the network's loss": head_loss(head, next(stream))}, [soap(head)], stage)
