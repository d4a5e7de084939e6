"""From a dataset to an endless stream of batches on the run's device, which depends on seed and step alone."""

import math
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from itertools import batched, chain, count

import numpy as np
import torch
from torch import Tensor

from mdflow.config import AugmentConfig, RunConfig
from mdflow.data.augment.colour import draw_tones, toned
from mdflow.data.batches import Batch
from mdflow.data.loader import Frames, Positions, loaded
from mdflow.data.pool import Pool, seeded, uploaded
from mdflow.data.previous import WithPrevious
from mdflow.data.sample import Dataset
from mdflow.system import ranks
from mdflow.system.spawning import in_one_piece, taken_apart
from mdflow.training.devices import pick_device, reuse_of
from mdflow.training.pool_size import pool_slots

FIRST_PAIRS = 64  # that come in one batch a step, before any is used again
TOGETHER = 8  # pairs that a decoder reads after one seek, where the pool mixes them

Draw = Callable[[Batch, AugmentConfig], Batch]  # adds a step's random numbers, as `with_window` does


def pooled(frames: Frames, config: RunConfig, start: int) -> Generator[tuple[Batch, np.random.Generator]]:
    """From step `start` on, this rank's pairs of each step as `frames` gives them, and that step's generator.

    An entry of the pool is a whole batch of the loader, and each place of a step's batch draws from that place of the
    entries. So no rank reads another's pairs, and several ranks learn from what one process would.
    """
    device, own, reuse = pick_device(config.device), ranks.share(config.batch_size), reuse_of(config, frames.labels)
    first, together = math.ceil(FIRST_PAIRS / config.batch_size), TOGETHER if reuse > 1 else 1

    def read(number: int) -> Generator[Batch]:
        positions = Positions(frames.dataset, config.batch_size, frames.seed, number, together)
        # Of several workers one reads all the pairs behind a seek.
        each = math.ceil(together / config.batch_size) if config.data.workers > 1 else 1
        tasks = (list(chain(*some)) for some in batched(positions, each, strict=True))
        with closing(loaded(frames, tasks, config.data.workers, in_one_piece)) as pieces:
            for memory, layout in pieces:  # shared memory is scarce, so a CPU copies it too
                pairs = taken_apart(memory.clone() if device.type == "cpu" else uploaded(memory, device), layout)
                yield from ({name: maps.chunk(each)[place] for name, maps in pairs.items()} for place in range(each))

    slots = pool_slots(config, frames.bytes, len(own), config.batch_size if reuse == 1 else None)
    pool = Pool(slots // len(own), lambda steps: min(steps, first + steps // reuse), read)
    with closing(pool):
        for step in count(start):
            entries = pool.draw(step, config.batch_size, np.random.default_rng([frames.seed, step]), config.batch_size)
            mine = list(enumerate(entries[own.start : own.stop]))
            batch = {name: torch.stack([entry[name][place] for place, entry in mine]) for name in entries[0]}
            yield batch, seeded(device, frames.seed, step, 1)


def batches(
    dataset: Dataset,
    config: RunConfig,
    start: int,
    draws: Sequence[Draw] = (),
    *,
    labels: bool = False,
    shift: int = 0,
    previous: bool = False,
    coloured_from: int | None = 0,
) -> Generator[Batch]:
    """The batches from step `start` on, with images (B,3,h,w) in [0,1]; `labels` and `previous` are as in `Frames`.

    From the step `coloured_from` on they have "coloured1" and "coloured2", the frames in other colours. `shift` is
    added to the seed, which gives each of a run's stages batches of its own.
    """
    size = max(config.data.frame[0], config.augment.crop[0]), max(config.data.frame[1], config.augment.crop[1])
    source, colour = WithPrevious(dataset) if previous else dataset, config.augment.colour * (coloured_from is not None)
    frames = Frames(source, size, config.data.resize, config.seed + shift, colour, labels, previous)
    with closing(pooled(frames, config, start)) as stream:
        for step, (pairs, rng) in enumerate(stream, start):
            degraded = [pairs.pop(f"coloured{number}", None) for number in (1, 2)]
            batch = {name: in_unit_range(maps) for name, maps in pairs.items()}
            if coloured_from is not None and step >= coloured_from:
                tones = draw_tones(config.batch_size, config.augment, rng)[ranks.share(config.batch_size)]
                for place, images in enumerate(degraded):
                    plain = batch[f"image{place + 1}"]
                    coloured = plain if images is None else toned(in_unit_range(images), tones[:, place])
                    batch[f"coloured{place + 1}"] = coloured
            for draw in draws:
                batch = draw(batch, config.augment)
            yield batch


def in_unit_range(maps: Tensor) -> Tensor:
    """Images of bytes as floats in [0,1]; other tensors as they are."""
    return maps.float().div_(255) if maps.dtype == torch.uint8 else maps
