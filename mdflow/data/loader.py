"""What fills a pool: workers that decode and render pairs, in an order that depends on the seed alone."""

from collections.abc import Callable, Generator, Iterable, Iterator
from dataclasses import dataclass
from itertools import count, islice
from multiprocessing.util import Finalize
from typing import Any

import cv2
import numpy as np
import torch
from torch.utils.data import DataLoader, Sampler

from mdflow.data.batches import Batch, cut, label_planes, planes, reverse
from mdflow.data.order import groups
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.system import ranks
from mdflow.system.spawning import ByFile, can_spawn, spawning
from mdflow.system.stopping import end_with_parent, ignore_stop_signal, kill_helpers, leave_at_once

AHEAD = 4  # tasks that each worker prepares before they are asked for


class Positions(Sampler[list[tuple[int, int]]]):
    """Batches of (position in the stream, index into the dataset), from the batch `start` on, for ever.

    Each epoch is a permutation drawn from (seed, epoch), so a resumed run goes on exactly where it stopped. Of
    several ranks each gets its share of every batch. `together` is as `groups` takes it.
    """

    def __init__(self, dataset: Dataset, batch_size: int, seed: int, start: int, together: int = 1) -> None:
        self.dataset, self.batch_size, self.seed, self.start, self.together = dataset, batch_size, seed, start, together

    def __iter__(self) -> Iterator[list[tuple[int, int]]]:
        own = ranks.share(self.batch_size)
        places = self.places()
        while True:
            batch = list(islice(places, self.batch_size))
            yield batch[own.start : own.stop]

    def places(self) -> Iterator[tuple[int, int]]:
        """(position, index) one by one; of an epoch's order only a piece is in memory."""
        first_epoch, skipped = divmod(self.start * self.batch_size, len(self.dataset))
        for epoch in count(first_epoch):
            position = epoch * len(self.dataset)
            for group in groups(self.dataset, [self.seed, epoch], self.together):
                begin = min(skipped, len(group))
                skipped -= begin
                yield from zip(range(position + begin, position + len(group)), group[begin:].tolist(), strict=True)
                position += len(group)


@dataclass
class Frames:
    """A dataset's pairs as uint8 tensors, cut to one `size`; half of them are played backwards.

    With a `colour` above 0 there are also "coloured1" and "coloured2", with blur and noise of that strength. `labels`
    adds "flow12" and its mask "valid1". `previous` adds "image0", the frame before, and whether it is "known0".
    """

    dataset: Dataset
    size: tuple[int, int]
    resize: bool
    seed: int
    colour: float = 0
    labels: bool = False
    previous: bool = False

    def __getitem__(self, place: tuple[int, int]) -> Batch:
        position, index = place
        rng = np.random.default_rng([self.seed, position, 7])
        pair = self.dataset[index]
        if rng.random() < 0.5 and (not self.labels or pair.flow21 is not None):
            pair = reverse(pair)
        pair = cut(pair, self.size, self.resize, rng)
        batch = {"image1": planes(pair.image1), "image2": planes(pair.image2)}
        if self.colour:
            from mdflow.data.augment.lens import degraded  # a second, which other commands should not pay

            batch["coloured1"] = planes(degraded(pair.image1, self.colour, rng))
            batch["coloured2"] = planes(degraded(pair.image2, self.colour, rng))
        if self.labels:
            batch |= label_planes(pair)
        if self.previous:
            batch["image0"] = planes(pair.image1 if pair.image0 is None else pair.image0)
            batch["known0"] = torch.tensor(pair.image0 is not None)
        return batch

    @property
    def bytes(self) -> int:
        """What a pair takes."""
        return self.size[0] * self.size[1] * (6 + 6 * bool(self.colour) + 9 * self.labels + 3 * self.previous)


def loaded(
    samples: Any, tasks: Iterable[list[Any]], workers: int, collate: Callable[[list[Any]], Any] = list
) -> Generator[Any]:
    """For each task its samples, collated, by so many workers; the same ones by this process where none can start."""
    if not (workers and can_spawn(samples)):
        yield from (collate([samples[key] for key in task]) for task in tasks)
        return
    # A loader that is still referred to, as by the traceback of an error, does not end its workers itself.
    Finalize(None, kill_helpers, exitpriority=1)
    files: Any = ByFile(samples)
    loader = DataLoader(
        files,
        batch_sampler=tasks,
        num_workers=workers,
        prefetch_factor=AHEAD,
        collate_fn=collate,
        worker_init_fn=start_worker,
        # A forked worker inherits the locks of OpenCV's threads, and waits for them for ever.
        multiprocessing_context="spawn",
    )
    try:
        with files, spawning(files):
            started = iter(loader)
        yield from started
    except InputError as error:  # as its one sentence, without the worker's traceback
        raise InputError(str(error).strip().rpartition("InputError: ")[2]) from None


def start_worker(_: int) -> None:
    """A worker must not fight the training for cores, nor end before it or outlive it."""
    ignore_stop_signal()
    end_with_parent()
    Finalize(None, leave_at_once, exitpriority=-100)  # behind those of multiprocessing itself
    cv2.setNumThreads(1)
    torch.set_num_threads(1)
