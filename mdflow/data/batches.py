"""Pairs on their way into a batch: kept in memory, played backwards, cut, scaled, and as tensors."""

from dataclasses import fields, replace

import cv2
import numpy as np
import torch
from torch import Tensor

from mdflow.data.order import runs_of
from mdflow.data.previous import before
from mdflow.data.sample import CompletedSample, Dataset, Sample
from mdflow.errors import InputError

Batch = dict[str, Tensor]


class Cached:
    """A dataset whose samples are kept in memory once read, flows in half precision (0.03 px at 64 px).

    Filled as it is used, so training starts at once. Each loader worker has its own.
    """

    def __init__(self, dataset: Dataset) -> None:
        self.name, self.dataset = dataset.name, dataset
        self.samples: dict[int, Sample] = {}

    def __len__(self) -> int:
        return len(self.dataset)

    def __getitem__(self, index: int) -> Sample:
        if index not in self.samples:
            self.samples[index] = with_flows(self.dataset[index], np.float16)
        return with_flows(self.samples[index], np.float32)

    def runs(self) -> list[range]:
        """The stretches of indices that lie near one another in a file."""
        return runs_of(self.dataset)

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair."""
        return before(self.dataset, index)


class Covering:
    """A dataset whose pairs are shrunk until they just cover a size (height, width)."""

    def __init__(self, dataset: Dataset, size: tuple[int, int]) -> None:
        self.name, self.dataset, self.size = dataset.name, dataset, size

    def __len__(self) -> int:
        return len(self.dataset)

    def __getitem__(self, index: int) -> Sample:
        return covering(self.dataset[index], self.size)


def with_flows(pair: Sample, kind: type) -> Sample:
    """The sample with its flows as another type of float, one vector a pixel."""
    flows = {name: getattr(pair, name) for name in ("flow12", "flow21")}
    return replace(pair, fine12=None, **{name: flow.astype(kind) for name, flow in flows.items() if flow is not None})


def reverse(pair: Sample) -> Sample:
    """The pair played backwards; what is known of one frame only is left out."""
    added = {"added1": pair.added2, "added2": pair.added1} if isinstance(pair, CompletedSample) else {}
    return (CompletedSample if added else Sample)(
        name=pair.name,
        image1=pair.image2,
        image2=pair.image1,
        flow12=pair.flow21,
        valid1=pair.valid2,
        visible1=pair.visible2,
        flow21=pair.flow12,
        valid2=pair.valid1,
        visible2=pair.visible1,
        **added,
    )


def either_way(pair: Sample, rng: np.random.Generator) -> Sample:
    """A labelled pair, half of the time played backwards if its flow is known that way too."""
    return reverse(pair) if rng.random() < 0.5 and pair.flow21 is not None else pair


def cut(pair: Sample, size: tuple[int, int], resize: bool, rng: np.random.Generator) -> Sample:
    """A random part of `size` (height, width), after shrinking to just cover it if `resize`; smaller frames grow."""
    pair = replace(pair, fine12=None)
    height, width = pair.image1.shape[:2]
    scale = max(size[0] / height, size[1] / width)
    if scale > 1 or (resize and scale < 1):
        pair = scaled(pair, max(size[0], round(height * scale)), max(size[1], round(width * scale)))
        height, width = pair.image1.shape[:2]
    top = int(rng.integers(height - size[0] + 1))
    left = int(rng.integers(width - size[1] + 1))
    arrays = {f.name: getattr(pair, f.name) for f in fields(pair)}
    parts = {
        name: array[top : top + size[0], left : left + size[1]]
        for name, array in arrays.items()
        if isinstance(array, np.ndarray)
    }
    return replace(pair, **parts)


def covering(pair: Sample, size: tuple[int, int]) -> Sample:
    """The pair, shrunk until it just covers a size."""
    height, width = pair.image1.shape[:2]
    cover = max(size[0] / height, size[1] / width)
    if cover >= 1:
        return pair
    return scaled(pair, max(size[0], round(height * cover)), max(size[1], round(width * cover)))


def scaled(pair: Sample, height: int, width: int) -> Sample:
    """The pair at another size, flows scaled with it; masks by the nearest pixel."""
    pair = replace(pair, fine12=None)
    old_height, old_width = pair.image1.shape[:2]
    factor = np.array([width / old_width, height / old_height], np.float32)
    images = cv2.INTER_AREA if height < old_height else cv2.INTER_LINEAR
    changed = {}
    for field in fields(pair):
        array = getattr(pair, field.name)
        if not isinstance(array, np.ndarray):
            continue
        if array.dtype == np.uint8:
            changed[field.name] = cv2.resize(array, (width, height), interpolation=images)
        elif array.dtype == bool:
            changed[field.name] = nearest(array.astype(np.uint8), (width, height)).astype(bool)
        else:  # nearest too, because an unknown pixel must not bleed into its neighbours
            changed[field.name] = nearest(array, (width, height)) * factor
    return replace(pair, **changed)


def nearest(array: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """The array at `size` (width, height), of each place the pixel nearest to its centre.

    cv2.INTER_NEAREST takes the pixel at its corner, which moves labels against the image by up to half a pixel.
    """
    return cv2.resize(array, size, interpolation=cv2.INTER_NEAREST_EXACT)


def planes(image: np.ndarray) -> Tensor:
    """(H,W,C) to (C,H,W)."""
    return torch.from_numpy(np.ascontiguousarray(image.transpose(2, 0, 1)))


def label_planes(pair: Sample) -> Batch:
    """Flow 12 and its mask as tensors, unknown flow as zero; InputError if the pair has no labels."""
    if pair.flow12 is None:
        raise InputError(f"The pair {pair.name} has no flow to learn from; use mdflow pretrain for unlabelled frames.")
    known = pair.known1
    flow = np.where(known[..., None], pair.flow12, 0).astype(np.float32)
    return {"flow12": planes(flow), "valid1": planes(known[..., None])}
