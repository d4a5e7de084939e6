"""The rows of `mdflow evaluate` side by side: seeds pooled, with times, and errors as ratios to the first row."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from mdflow.evaluation.evaluate import PairResult, figures_of
from mdflow.evaluation.paired import paired_ratio

LEAST_ERROR = 1e-3  # pixels; an exact flow has no finite ratio


class Measured(NamedTuple):
    """One network on one set."""

    set_name: str
    source: str
    data_name: str  # as much of `source` as tells it from the others
    network: str
    name: str  # `network` with the flags that changed its flow
    method: str  # what ran, in words
    fit: str
    results: list[PairResult]


class Pooled(NamedTuple):
    """The rows of one name on one set, which count as seeds. `figures` are their means."""

    seeds: list[Measured]
    figures: dict[str, float]
    ms: float | None
    ratio: tuple[float, float, float] | None  # of `paired_ratio`; None for the first row, and without ground truth


def pooled(measured: Sequence[Measured]) -> list[Pooled]:
    """The rows in their order, each with its ratio to the first one on its set."""
    sets: dict[tuple[str, str], dict[str, list[Measured]]] = {}
    for one in measured:
        sets.setdefault((one.set_name, one.source), {}).setdefault(one.name, []).append(one)
    found = []
    for rows in sets.values():
        first = _errors_of(next(iter(rows.values())))
        for place, seeds in enumerate(rows.values()):
            ratio = paired_ratio(_errors_of(seeds), first) if place and first.size else None
            ms = median_ms([pair for one in seeds for pair in one.results])
            found.append(Pooled(seeds, _means_of(seeds), ms, ratio))
    return found


def median_ms(results: Sequence[PairResult]) -> float | None:
    """The usual time for a pair's flow; None if no pair was timed."""
    seconds = [one.seconds for one in results if one.seconds is not None]
    return 1e3 * float(np.median(seconds)) if seconds else None


def _means_of(seeds: Sequence[Measured]) -> dict[str, float]:
    """Counts of pairs are those of one seed."""
    each = [figures_of(one.results) for one in seeds]
    means = {key: float(np.mean([one[key] for one in each if key in one])) for key in each[0] if "pairs" not in key}
    return each[0] | means


def _errors_of(seeds: Sequence[Measured]) -> np.ndarray:
    """The EPE (seeds, pairs) of those pairs that have ground truth."""
    each = [[figures_of([pair]) for pair in one.results] for one in seeds]
    return np.maximum([[pair["epe"] for pair in pairs if "epe" in pair] for pairs in each], LEAST_ERROR)
