"""A random order that video files can follow: far jumps seldom, near neighbours together."""

from collections.abc import Iterator, Sequence

import numpy as np

from mdflow.data.sample import Dataset

RUNS_AT_ONCE, PAIRS_AT_ONCE = 8, 4096


def runs_of(dataset: Dataset) -> list[range]:
    """The dataset's runs; one index each where any order costs the same."""
    if hasattr(dataset, "runs"):
        return dataset.runs()
    return [range(index, index + 1) for index in range(len(dataset))]


def groups(dataset: Dataset, seed: int | Sequence[int], together: int = 1) -> Iterator[np.ndarray]:
    """A permutation of the dataset's indices, reproducible by seed, piece by piece.

    Runs come in random order, and a piece mixes RUNS_AT_ONCE of them, or as many short ones as have PAIRS_AT_ONCE.
    Up to `together` indices from all over a run follow one another in the file's order, so a decoder seeks once for
    them. A dataset without runs gets an ordinary shuffle, in one piece.
    """
    rng = np.random.default_rng(seed)
    if not hasattr(dataset, "runs"):
        yield rng.permutation(len(dataset))
        return
    runs = runs_of(dataset)
    runs = [runs[place] for place in rng.permutation(len(runs))]
    at_once = max(RUNS_AT_ONCE, PAIRS_AT_ONCE // max(map(len, runs)))
    for start in range(0, len(runs), at_once):
        strides = ((run, -(-len(run) // together)) for run in runs[start : start + at_once])
        parts = [run[first::stride] for run, stride in strides for first in range(stride)]
        yield np.concatenate([parts[place] for place in rng.permutation(len(parts))])
