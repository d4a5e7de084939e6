"""Batches from a window of labelled pairs that moves through the video, so that a long run sees all of it.

Which pairs a step draws from depends on its number alone: not on the clock, the workers, or where a run was resumed.
"""

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import count, islice, takewhile
from threading import Event, main_thread

import numpy as np
from torch.utils.data import default_collate

from mdflow.config import DistillConfig
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment._plain_crops import enlarged_crop, plain_crop
from mdflow.data.batches import Batch, _loaded
from mdflow.data.sample import Sample, _Pairs
from mdflow.system import ranks
from mdflow.system._spawning import SharedList

FIRST, EVERY = 24, 16  # so many pairs enter the window one a step, then one in so many steps
SHORTEST, LONGEST = 256, 2048  # steps for which workers get their pairs: they take seconds to start

# The endless stream of labelled pairs, from the one of that number on.
Labels = Callable[[int], Iterator[Sample]]


def entered(steps: int) -> int:
    """How many pairs a rank has learned from after so many steps."""
    return min(steps, FIRST + steps // EVERY)


class Window:
    """Training samples by step and place in the batch. `pairs` are those of the stream from the number `first` on."""

    def __init__(self, config: DistillConfig, shift: int, plain: float, fine: bool) -> None:
        self.views = HardViews(_Pairs(), config.augment.crop, config.seed)
        self.size, self.batch_size, self.shift = -(-config.pairs // ranks.count()), config.batch_size, shift
        self.own, self.crop, self.plain = ranks.share(config.batch_size), config.augment.crop, plain
        self.enlarged = plain / 2 if fine else 0
        self.pairs: list[Sample] = []
        self.first = 0

    def oldest(self, step: int) -> int:
        """The number of the first pair that a step draws from."""
        return max(entered(step + 1) - self.size, 0)

    def move(self, step: int, new: Sequence[Sample]) -> None:
        """Take in the next pairs, and let go of those that no step from this one on draws from."""
        self.pairs, self.first = SharedList([*self.pairs, *new][self.oldest(step) - self.first :]), self.oldest(step)

    def lacks(self, steps: int) -> int:
        """How many more pairs it needs until so many steps are done."""
        return entered(steps) - self.first - len(self.pairs)

    def __getitem__(self, key: tuple[int, int]) -> Batch:
        step, item = key
        end = entered(step + 1)
        is_new = item == self.own[0] and end > entered(step)  # so that no pair is labelled in vain
        start = end - 1 if is_new else self.oldest(step)
        number = (self.shift << 32) + step * self.batch_size + item
        rng = np.random.default_rng([self.views.seed, number])
        pair = self.pairs[rng.integers(start, end) - self.first]
        self.views.dataset = _Pairs([pair])
        if (drawn := rng.random()) >= self.plain:
            return self.views[number]
        return (enlarged_crop if drawn < self.enlarged else plain_crop)(pair, self.crop, rng)


def label_batches(
    labels: Labels, config: DistillConfig, shift: int, plain: float, start: int, fine: bool = False
) -> Iterator[Batch]:
    """The endless stream of batches from step `start` on; each `shift` gives other ones.

    The share `plain` of their samples are crops as they are, the others hard views. With `fine`, half of those crops
    are enlarged.
    """
    window = Window(config, shift, plain, fine)
    window.move(start, [])
    pairs = labels(window.first)
    if config.data.workers:
        yield from by_workers(window, pairs, start, config.data.workers)
    for step in count(start):
        window.move(step, list(islice(pairs, window.lacks(step + 1))))
        yield default_collate([window[step, item] for item in window.own])


def by_workers(window: Window, pairs: Iterator[Sample], start: int, workers: int) -> Iterator[Batch]:
    """The same batches. While workers make those of some steps, a thread reads and labels the pairs of the next."""
    ended, end = Event(), start + SHORTEST
    pairs = takewhile(lambda _: not ended.is_set() and main_thread().is_alive(), pairs)
    new = list(islice(pairs, window.lacks(end)))
    with ThreadPoolExecutor(1, "pseudo-labels") as thread:
        try:
            while True:
                window.move(start, new)
                keys = [[(step, item) for item in window.own] for step in range(start, end)]
                start, end = end, end + min(2 * (end - start), LONGEST)
                coming = thread.submit(list[Sample], islice(pairs, window.lacks(end)))
                yield from _loaded(window, keys, workers)
                new = coming.result()
        finally:
            ended.set()
