"""What every dataset yields: one pair of frames and whatever is known about its flow."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import reduce
from typing import Protocol

import numpy as np

UNKNOWN_FLOW = 1e9
"""Middlebury's mark: flow beyond it is unknown, as is NaN."""


def known_pixels(flow: np.ndarray) -> np.ndarray:
    """The pixels (H,W) bool of a flow (H,W,2) that its file or program did not mark as unknown."""
    if (
        isinstance(flow, np.ndarray)
        and flow.ndim > 1
        and flow.size
        and -UNKNOWN_FLOW <= flow.min() <= flow.max() <= UNKNOWN_FLOW
    ):
        return np.ones(flow.shape[:-1], bool)  # the usual case, in a fraction of the time
    known = np.abs(flow) <= UNKNOWN_FLOW  # false for NaN
    return reduce(np.logical_and, np.moveaxis(known, -1, 0))  # all(axis=-1) takes ten times as long


@dataclass(frozen=True)
class Sample:
    """A pair of frames, with ground truth where the dataset has it.

    Images are (H,W,3) uint8 RGB, flows (H,W,2) float32 in pixels, masks (H,W) bool.
    `valid1` marks the pixels of frame 1 whose flow12 is known, `visible1` those that frame 2 also shows
    (not occluded, not out of frame), `foreground1` those on moving objects (KITTI-2015's object maps). `image0` is the
    frame before image1, as far from it as image2 is (mdflow.data.previous). `fine12` (nH,nW,2) is the whole truth where
    a set has n×n vectors a pixel, of which flow12 is the first: to measure by, NaN where unknown (Spring).
    A field that the dataset does not have is None.
    `name` is unique in its dataset and made of path parts, such as "alley_1/frame_0001".
    """

    name: str
    image1: np.ndarray
    image2: np.ndarray
    flow12: np.ndarray | None = None
    valid1: np.ndarray | None = None
    visible1: np.ndarray | None = None
    flow21: np.ndarray | None = None
    valid2: np.ndarray | None = None
    visible2: np.ndarray | None = None
    foreground1: np.ndarray | None = None
    image0: np.ndarray | None = None
    fine12: np.ndarray | None = None

    @property
    def truths12(self) -> list[np.ndarray]:
        """The true flows (H,W,2) of which the nearest counts: one, or all of fine12; the sample must have labels."""
        if self.fine12 is None:
            return [self.flow12]
        step = len(self.fine12) // len(self.flow12)
        return [self.fine12[row::step, column::step] for row in range(step) for column in range(step)]

    @property
    def known1(self) -> np.ndarray:
        """Where the true flow is known, (H,W) bool; the sample must have labels."""
        known = np.logical_and.reduce([known_pixels(truth) for truth in self.truths12])
        return known if self.valid1 is None else known & self.valid1


@dataclass(frozen=True)
class CompletedSample(Sample):
    """A pair with pseudo-labels. `added1` and `added2` mark the valid ones that do not come from its own two frames."""

    added1: np.ndarray | None = None
    added2: np.ndarray | None = None


def added_in(pair: Sample) -> np.ndarray:
    """The mask (H,W) of the labels of frame 1 that do not come from the pair's own two frames."""
    return pair.added1 if isinstance(pair, CompletedSample) else np.zeros(pair.image1.shape[:2], bool)


class Dataset(Protocol):
    """A map-style dataset of pairs, in a fixed order."""

    name: str

    def __len__(self) -> int: ...

    def __getitem__(self, index: int) -> Sample: ...


def inner_datasets(dataset: Dataset) -> list[Dataset]:
    """The datasets of a mixture, or the one that a wrapper reads; none of a dataset that reads its own files."""
    return getattr(dataset, "datasets", [dataset.dataset] if hasattr(dataset, "dataset") else [])


class PairList(list[Sample]):
    """A dataset in memory."""

    name = "pairs"


def spread(dataset: Dataset | Sequence[Sample], count: int) -> list[Sample]:
    """`count` samples at equal distances from the first to the last, or all if there are fewer."""
    return [dataset[index] for index in evenly(len(dataset), count)]


def evenly(length: int, count: int) -> list[int]:
    """The places of these samples."""
    return np.linspace(0, length - 1, min(count, length)).astype(int).tolist()


def spread_order(length: int, count: int) -> Iterator[int]:
    """Up to `count` places of a dataset, such that those so far are always spread over it."""
    chosen = sorted(set(evenly(length, count)))
    step = 1 << max(len(chosen) - 1, 1).bit_length()
    seen: set[int] = set()
    while step:
        for place in range(0, len(chosen), step):
            if place not in seen:
                seen.add(place)
                yield chosen[place]
        step //= 2
