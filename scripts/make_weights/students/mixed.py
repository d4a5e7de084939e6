"""Synthetic scenes with their exact flow, mixed with video that has a preset's masked pseudo-labels."""

import itertools
from collections import deque
from collections.abc import Iterator

import numpy as np
import torch
from torch.utils.data import default_collate

from mdflow.config import ConfidenceConfig
from mdflow.data.augment.hard_views import HardViews
from mdflow.data.augment.plain_crops import plain_crop
from mdflow.data.batches import Batch, covering
from mdflow.data.decoding.video import Video
from mdflow.data.sample import PairList, Sample
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.labels.labels import LabelledPair
from mdflow.labels.mask import masked
from mdflow.training.devices import to_device
from scripts.make_weights.students import Stage
from scripts.make_weights.students.pairs import batches

CPU = torch.device("cpu")
PLAIN = 0.25  # share of the video's samples that are not augmented
GAPS = 1, 1, 2, 3, 5  # frames between the two of a pair
REUSE = 10  # samples for each pair that is labelled


def labelled_pairs(stage: Stage, rng: np.random.Generator) -> Iterator[Sample]:
    """Pairs of each video in turn, at one to two times the stage's size."""
    if not stage.videos:
        raise InputError("This method learns from video, and got none; add --set 'videos=[FILE, ...]'.")
    preset = Predictor(speed="balanced")
    for place in itertools.cycle(rng.permutation(len(stage.videos))):
        video, scale = Video(stage.videos[place]), rng.uniform(1.1, 2)
        gap = min(int(rng.choice(GAPS)), len(video) - 1)
        first, size = int(rng.integers(len(video) - gap)), (int(scale * stage.size[0]), int(scale * stage.size[1]))
        pair = covering(Sample("", video[first], video[first + gap]), size)
        both = preset.both(pair.image1, pair.image2)
        pair = Sample("", pair.image1, pair.image2, np.asarray(both.flow12), flow21=np.asarray(both.flow21))
        yield masked(ConfidenceConfig(), CPU, LabelledPair.of(pair)).sample()


def video_samples(stage: Stage) -> Iterator[Batch]:
    """Plain and augmented crops of the latest pairs."""
    rng, views = np.random.default_rng([stage.seed, 1]), HardViews(PairList(), stage.size, stage.seed, asymmetric=0.1)
    source, kept = labelled_pairs(stage, rng), deque[Sample](maxlen=stage.pairs)
    for number in itertools.count():
        if number < len(stage.videos) or number % REUSE == 0:
            kept.append(next(source))
            views.dataset = PairList(kept)
        pair = kept[int(rng.integers(len(kept)))]
        yield plain_crop(pair, stage.size, rng) if rng.random() < PLAIN else views[number]


def mixed_batches(stage: Stage) -> Iterator[Batch]:
    """Batches of either kind, without end."""
    rng = np.random.default_rng([stage.seed, 2])
    scenes, video = batches(stage, stage.batch_size, synthetic=1), video_samples(stage)
    while True:
        if rng.random() < stage.synthetic:
            yield next(scenes)
        else:
            yield to_device(default_collate(list(itertools.islice(video, stage.batch_size))), CPU)
