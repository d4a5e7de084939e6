"""The check of ground truth that `evaluate`, `--judge` and `supervise` make before their work."""

import math
from collections.abc import Sequence
from typing import NamedTuple

from mdflow.data.batches import covering
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.flow_fit import CHECKED, CHECKED_SIZE, UNEXPLAINED, are_many, fault_of, refuse_faults
from mdflow.data.sample import Dataset, Sample, spread_order
from mdflow.data.split import checksums, has_synthetic_scenes
from mdflow.errors import InputError
from mdflow.system.settings import warn_once


class Truth(NamedTuple):
    """The pairs of a set that were read, and have a known flow."""

    pixels: dict[int, int]
    """The size of each pair by its index. The first pairs, however many, are spread over the set."""
    frames: frozenset[int]
    """The checksums of their frames."""


def read_truth(dataset: Dataset, source: str, most_pixels: float = math.inf, skips_damage: bool = False) -> Truth:
    """Read a set's labelled pairs, and compare the flow of a few with their frames. `source` names it in messages.

    Reading ends with the pair that reaches `most_pixels`. Raises InputError for flow that is reversed, or has other
    axes or units. It does so for an unreadable pair too, unless it `skips_damage`, as training does.
    """
    places, pixels, frames, faults = labelled_places(dataset), dict[int, int](), set[int](), list[str | None]()
    total, unknown, is_exact = 0, False, has_synthetic_scenes(dataset)
    for index in map(places.__getitem__, spread_order(len(places), len(places))):
        is_enough = bool(pixels) and total >= most_pixels
        if is_enough and (is_exact or len(faults) == CHECKED):
            break
        try:
            require_same_size(pair := dataset[index])
        except InputError:
            if skips_damage:
                continue
            raise
        if pair.flow12 is None or not pair.known1.any():
            unknown |= pair.flow12 is not None
            continue
        if len(faults) < CHECKED and not is_exact:
            faults.append(fault_of(covering(pair, CHECKED_SIZE)))
        if not is_enough:
            pixels[index] = pair.known1.size
            total += pixels[index]
            frames |= checksums(pair)
    if unknown and not pixels:
        raise InputError(f"The flow of '{source}' is unknown at every pixel; check how its files mark valid pixels.")
    report_faults(faults, f"The flow files in '{source}'")
    return Truth(pixels, frozenset(frames))


def require_same_size(pair: Sample) -> None:
    """Raise InputError if a pair's flow has another size than its frames."""
    if pair.flow12 is not None and pair.flow12.shape[:2] != pair.image1.shape[:2]:
        flow, image = (f"{one.shape[0]}x{one.shape[1]}" for one in (pair.flow12, pair.image1))
        raise InputError(
            f"The ground truth of {pair.name} is {flow} and its image {image}; they must have the same size."
        )


def report_faults(faults: Sequence[str | None], files: str) -> None:
    """Refuse flow whose fault has a known cause. Other flow may be of motion that DIS cannot follow, so it is taken."""
    refuse_faults([None if fault == UNEXPLAINED else fault for fault in faults], files)
    if are_many(faults):
        count = sum(map(bool, faults))
        warn_once(f"{files} do not seem to fit their frames in {count} of {len(faults)} checked pairs: {UNEXPLAINED}.")
