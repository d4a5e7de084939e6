"""What the measurements of accuracy share: the labelled pairs of a set, and a method's error on them."""

from collections.abc import Callable, Sequence

import numpy as np

from mdflow import Predictor
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_only
from mdflow.data.sample import Sample

Way = Callable[[Sample], np.ndarray]  # to its flow (H,W,2)


def from_frames(predictor: Predictor) -> Way:
    """What a user gets."""
    return lambda pair: np.asarray(predictor(pair.image1, pair.image2))


def error(way: Way, pairs: Sequence[Sample]) -> float:
    """The mean over the pairs of their EPE."""
    return float(np.mean([np.linalg.norm(way(pair) - pair.flow12, axis=-1)[pair.known1].mean() for pair in pairs]))


def pairs_at(root: str) -> list[Sample]:
    """The labelled pairs of a set in any layout."""
    dataset = labelled_only(open_dataset(root), root)
    return [dataset[index] for index in range(len(dataset))]
