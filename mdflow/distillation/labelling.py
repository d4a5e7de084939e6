"""How an offline turn fills its pool: workers decode, and threads label and mask, a batch at a time."""

import math
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from itertools import chain, count, islice

import numpy as np

from mdflow.data.augment.head_crops import Example, PooledExample
from mdflow.data.large_frames import binned
from mdflow.data.loader import loaded
from mdflow.data.pool import Pool
from mdflow.data.sample import Sample
from mdflow.distillation.run import Run
from mdflow.distillation.turn import Turn
from mdflow.labels.drives.other_speed import with_other_speed
from mdflow.labels.entries import FASTER_BYTES, HEAD_BYTES, PAIR_BYTES, Entry, directions_of
from mdflow.labels.labels import FORWARD, LabelledPair
from mdflow.labels.mask import masked
from mdflow.labels.scale import labelling_shrink
from mdflow.labels.sources import FromFiles, FromNetwork, RefinedFlow, Source
from mdflow.labels.stages import stages_of, through, with_leaving_flow
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import size_of
from mdflow.training.head import camera_example
from mdflow.training.new_head import VIEW, VIEWS, views_of
from mdflow.training.pool_size import pool_slots

GPU_BATCH = 4  # pairs that a thread labels at once; a CPU takes one, so that a resumed run gets the same labels
FEWEST = 2  # pairs in a process's pool
DECODING = 4  # labelling threads for each worker that decodes


class Labelling:
    """Makes the entries of a turn's pool by `flow_of`, for a learner that began the turn as `before`."""

    def __init__(self, run: Run, turn: Turn, flow_of: RefinedFlow, before: FlowNetwork) -> None:
        self.run, self.turn, self.before, self.device = run, turn, before.eval(), run.device
        self.config, self.order = turn.config(run.config), run.material.order
        self.completion = [] if turn.learns_own_flow() else stages_of(self.config, turn.camera, run.survey)
        self.stages = [with_leaving_flow] if turn.learns_own_flow() else self.completion
        self.shrink = run.further_binning(turn) * size_of(before).get("shrink", 1)  # at which the learner sees frames
        seen = self.shrink * self.config.augment.crop[0], self.shrink * self.config.augment.crop[1]
        video, files = self.order.video, self.order.files
        context = bool(self.completion) and turn.camera == "travels"
        self.source: Source = FromFiles(video, files) if files else FromNetwork(video, flow_of, seen, context)

    def pool(self) -> Pool[Entry]:
        """The turn's pool. Its pairs go on behind those of the turns before, and a short video is labelled once."""
        pixels = max(pair.image1[..., 0].size for pair in self.run.material.division.pairs)
        head = pixels + VIEWS * math.prod(VIEW) * self.run.is_classical if self.turn.trains_head(self.before) else 0
        each = (PAIR_BYTES + FASTER_BYTES * bool(self.turn.faster)) * pixels + HEAD_BYTES * head
        slots = pool_slots(self.config, each, min(FEWEST, self.config.pairs), self.config.pairs)

        def entered(steps: int) -> int:
            length = self.order.length(min(self.turn.entered(steps), slots + 1))
            return length if length <= slots else self.turn.entered(steps)

        return Pool(slots, entered, partial(self.entries, slots // 2))

    def entries(self, ahead: int, first: int) -> Generator[Entry]:
        """The entries from a number on. With loader workers, as many threads label about `ahead` pairs at most.

        None does on Apple's GPUs, which only one thread may use (pytorch#197805).
        """
        workers, size = self.config.data.workers, GPU_BATCH if self.device.type == "cuda" else 1
        indices = (self.order.index_of(self.run.labelled + number) for number in count(first))
        tasks = iter(lambda: list(islice(indices, size)), None)
        with closing(loaded(self.source.reader, tasks, math.ceil(workers / DECODING))) as read:
            if not workers or self.device.type == "mps":
                yield from chain.from_iterable(map(self.label, read))
                return
            tasks_ahead = max(min(workers, ahead // size), 1)
            threads = ThreadPoolExecutor(tasks_ahead, "pseudo-labels")
            try:
                yield from chain.from_iterable(threads.map(self.label, read, buffersize=tasks_ahead))
            finally:
                threads.shutdown(cancel_futures=True)

    def label(self, read: list[tuple[int, LabelledPair]]) -> list[Entry]:
        """Label the pairs that were read at some indices, complete their labels, and mask them."""
        completed = [through(self.stages, pair) for pair in self.source([pair for _, pair in read])]
        kept = [pair.sample() for pair in masked(self.config.confidence, self.device, completed)]
        for pair in completed if self.completion else ():
            self.run.completed += [pair] if self.run.survey or pair.labels[FORWARD].added().any() else []
        self.run.examples[self.turn.role] = kept[-1]
        return [self.entry(index, whole, pair) for (index, _), whole, pair in zip(read, completed, kept, strict=True)]

    def entry(self, index: int, unmasked: LabelledPair, pair: Sample) -> Entry:
        """A masked pair on the device, binned until a plain crop shrinks it by at most 2."""
        from mdflow.data.augment.lens import degraded  # a second, which other commands should not pay

        turn, colour, rng = self.turn, self.config.augment.colour, np.random.default_rng([self.config.seed, index])
        trains_head = turn.trains_head(self.before)
        head = [PooledExample(one, self.device) for one in self.for_head(unmasked, pair, rng)] if trains_head else []
        shrink = labelling_shrink(pair.image1) if turn.halved and self.config.refiner else self.shrink
        pair = binned(pair, binning := max(shrink // 2, 1))
        frames = [degraded(image, colour, rng) for image in (pair.image1, pair.image2) if colour and turn.plain < 1]
        # The head can sharpen only those small things that the network has found.
        directions = directions_of(pair, self.device, frames, trains_head and turn.camera == "fixed")
        other = with_other_speed(pair, rng) if turn.faster else pair
        faster = None if other is pair else directions_of(other, self.device)[0]
        return Entry(directions, shrink / binning, faster, head)

    def for_head(self, unmasked: LabelledPair, pair: Sample, rng: np.random.Generator) -> list[Example]:
        """What the learner's head learns from a pair. An untrained head also gets augmented views of it."""
        views = views_of(self.before, pair, self.config.augment, rng) if self.run.is_classical else []
        # In noisy video the unmasked pseudo-labels have blotches, which a fast head learns to repeat.
        pair = pair if self.run.is_classical or self.turn.noisy else unmasked.sample()
        pair = binned(pair, self.run.further_binning(self.turn))
        return [camera_example(self.before, pair, self.turn.camera == "fixed", rng), *views]
