"""Batches of video: each run of neighbouring pairs is decoded in one go, by one worker, and mixed afterwards.

Read batch by batch, every worker would decode every run, and in a long file again from its key frame for most pairs.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence

import numpy as np
import torch
from torch import Tensor

from mdflow.data.datasets.videos import NEIGHBOURS
from mdflow.data.order import RUNS_AT_ONCE

Batch = dict[str, Tensor]
Place = tuple[int, int]  # (position in the stream, index into the dataset)


class RunReader:
    """The samples at several places as one, with keys such as "17/image1" for the position 17."""

    def __init__(self, sample_at: Callable[[Place], Batch]) -> None:
        self.sample_at = sample_at

    def __getitem__(self, places: Sequence[Place]) -> Batch:
        in_file_order = sorted(places, key=lambda place: place[1])
        return {f"{place[0]}/{name}": part for place in in_file_order for name, part in self.sample_at(place).items()}


def places_by_run(batches: Iterable[list[Place]], runs: Sequence[range]) -> Iterator[list[Place]]:
    """The places of an endless stream, those of one run together, in the order in which the runs are first needed."""
    starts = np.sort([run.start for run in runs])
    waiting: dict[int, list[Place]] = {}
    for position, index in (place for batch in batches for place in batch):
        waiting.setdefault(int(np.searchsorted(starts, index, side="right")), []).append((position, index))
        # A run is mixed with RUNS_AT_ONCE - 1 others, so no more of it comes after that many positions.
        while waiting[oldest := next(iter(waiting))][0][0] <= position - RUNS_AT_ONCE * NEIGHBOURS:
            places = waiting.pop(oldest)
            yield from (places[first : first + NEIGHBOURS] for first in range(0, len(places), NEIGHBOURS))
            if not waiting:
                break


def regrouped(loaded: Iterator[Batch], batches: Iterable[list[Place]]) -> Iterator[Batch]:
    """The batches, from what a RunReader gave in batches of one."""
    ready: dict[int, Batch] = defaultdict(dict)
    for batch in batches:
        while any(position not in ready for position, _ in batch):
            for key, part in next(loaded).items():
                number, _, name = key.partition("/")
                ready[int(number)][name] = part
        samples = [ready.pop(position) for position, _ in batch]
        yield {name: joined([sample[name] for sample in samples]) for name in samples[0]}


def joined(parts: list[Tensor]) -> Tensor:
    """torch.cat of batches of one, in pinned memory if they are."""
    whole = torch.empty(len(parts), *parts[0].shape[1:], dtype=parts[0].dtype, pin_memory=parts[0].is_pinned())
    return torch.cat(parts, out=whole)
