"""Batches from a window of labelled pairs that moves through the video, so that a long run sees all of it.

Which pairs a step draws from depends on its number alone: not on the clock, the workers, or where a run was resumed.
"""

import math
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from itertools import count
from typing import cast

import numpy as np

from mdflow.config import DistillConfig
from mdflow.data.batches import Batch, loaded
from mdflow.data.sample import Sample
from mdflow.distillation.turn import Turn
from mdflow.errors import InputError
from mdflow.labels.cache import LabelCache
from mdflow.labels.rendered import RenderedPairs
from mdflow.labels.samples import LabelSamples
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import size_of
from mdflow.system import ranks
from mdflow.system.ownership import OutputFolder
from mdflow.training.runs.layout import RUN

AHEAD = 4  # batches that each worker prepares


class Window:
    """The latest pairs of a turn, in a `cache`. index_of(number) says where each is, and label(index) labels it.

    For each loader worker a thread labels ahead; not on Apple's GPUs, which only one thread may use (pytorch#197805).
    """

    def __init__(
        self,
        config: DistillConfig,
        cache: LabelCache,
        index_of: Callable[[int], int],
        label: Callable[[int], Sample],
    ) -> None:
        self.config, self.cache, self.index_of, self.label = config, cache, index_of, label
        self.threads = 0 if config.device.lower().startswith("mps") else config.data.workers
        self.pool = ThreadPoolExecutor(max(self.threads, 1), "pseudo-labels")
        self.coming: dict[int, Future[None]] = {}
        self.output = OutputFolder(cache.folder, RUN, exclusive=False)  # only the first rank has the run's record

    def batches(self, turn: Turn, learner: FlowNetwork, start: int, binning: int = 1) -> Iterator[Batch]:
        """The endless stream from step `start` on, at the sizes at which the learner will see the video.

        Its preset shrinks the frames by a `binning` before the learner shrinks them itself.
        """
        for_head = turn.trains_head(learner)
        samples = LabelSamples(
            self.cache,
            self.config.augment,
            self.config.seed,
            enlarged=turn.enlarged if learner._skips_fine_iterations() else 0,
            shrink=None if turn.halved and self.config.refiner else binning * size_of(learner).get("shrink", 1),
            for_head=for_head,
            head_cell=cast(ScaledFastFlowNet, learner)._head_cell() if for_head else None,
            fixed_camera=turn.camera == "fixed",
            lower_edge=turn.lower_edge,
            faster=turn.faster,
            rendered=turn.rendered,
            scenes=RenderedPairs(self.config.seed, turn.camera == "travels") if turn.rendered else None,
        )
        return loaded(samples, self.keys(turn, start), self.config.data.workers, AHEAD)

    def keys(self, turn: Turn, start: int) -> Iterator[list[tuple[int, int, bool]]]:
        """For each step this rank's samples, once their pairs are labelled. All ranks have as many plain crops."""
        config, size = self.config, -(-self.config.pairs // ranks.count())
        for step in count(start):
            end, own, keys = turn.entered(step + 1), ranks.share(config.batch_size), []
            if (is_new := end > turn.entered(step)) or step == start:
                oldest = max(turn.entered(step - AHEAD * config.data.workers + 1) - size, 0)  # that a worker may need
                for file in self.cache.files_except(set(map(self.index_of, range(oldest, end + self.threads)))):
                    with suppress(InputError):  # on Windows, one that is still mapped goes the next time
                        self.output.remove([file])
                for index in set(map(self.index_of, range(end, end + self.threads))) - self.coming.keys():
                    self.coming[index] = self.pool.submit(self.store, index)
            for counted, item in enumerate(own, step * len(own)):
                number = (turn.shift << 32) + step * config.batch_size + item
                first = end - 1 if is_new and item == own[0] else max(end - size, 0)  # no pair is labelled in vain
                index = self.index_of(int(np.random.default_rng([config.seed, number]).integers(first, end)))
                if index in self.coming:
                    self.coming.pop(index).result()
                self.store(index)
                keys.append((number, index, math.ceil((counted + 1) * turn.plain) > math.ceil(counted * turn.plain)))
            yield keys

    def store(self, index: int) -> None:
        """Label a pair, unless that is done."""
        if index not in self.cache:
            self.cache[index] = self.label(index)

    def close(self) -> None:
        """End the threads."""
        self.pool.shutdown(cancel_futures=True)
        self.output.close()
