"""A dataset for one of several threads that read it at once."""

from contextlib import AbstractContextManager
from copy import copy
from dataclasses import replace

from mdflow.data.batches import Cached, Covering
from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.videos import Videos
from mdflow.data.mixture import Mixture
from mdflow.data.sample import Dataset, Sample, inner_datasets
from mdflow.data.tolerant import Tolerant
from mdflow.data.unjudged import Unjudged


def for_thread(dataset: Dataset, lock: AbstractContextManager[object]) -> Dataset:
    """The same pairs by video decoders of their own; caches and the count of unreadable pairs stay shared.

    A dataset that is not known to bear several threads is read under the lock.
    """
    if isinstance(dataset, FileDataset):
        return dataset
    if not isinstance(dataset, Videos | Mixture | Tolerant | Unjudged | Cached | Covering):
        return Locked(dataset, lock)
    own = copy(dataset)
    if isinstance(own, Videos):
        own.clips = [replace(clip, video=copy(clip.video)) for clip in own.clips]  # a copy is closed
        own.opened, own.most_open = type(own.opened)(), 1  # each open file remembers many frames
    elif isinstance(own, Mixture):
        own.datasets = [for_thread(one, lock) for one in own.datasets]
    else:
        own.dataset = for_thread(own.dataset, lock)
    return own


def keep_one_file_open(dataset: Dataset) -> None:
    """Let the videos of a dataset close a file when they open the next: a decoder of 4K keeps a third of a gigabyte."""
    if isinstance(dataset, Videos):
        dataset.most_open = 1
    for inner in inner_datasets(dataset):
        keep_one_file_open(inner)


class Locked:
    """A dataset that one thread at a time reads."""

    def __init__(self, dataset: Dataset, lock: AbstractContextManager[object]) -> None:
        self.name, self.dataset, self.lock = dataset.name, dataset, lock

    def __len__(self) -> int:
        return len(self.dataset)

    def __getitem__(self, index: int) -> Sample:
        with self.lock:
            return self.dataset[index]
