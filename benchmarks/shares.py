"""The speeds on labelled sets, and what their refiner leaves of a flow that is right.

python -m benchmarks.shares SET [SET ...] [--speed SPEED ...] [--network NAME=FILE ...]

Each figure is the mean EPE on a set as a share of that of OpenCV's DIS (medium). "From the truth": the refiner gets the
true flow in place of its network's, wherever that is known. A `--network` is measured without a refiner.
"""

import argparse
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

import numpy as np

from mdflow import Predictor
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_only
from mdflow.data.sample import Sample
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import PLANS
from mdflow.reports.tables import text_table
from scripts.make_weights.refiner.pipeline import Review, reviewed, sketch
from teachers import load

Way = Callable[[Sample], np.ndarray]  # to its flow (H,W,2)


def from_frames(predictor: Predictor) -> Way:
    """What a user gets."""
    return lambda pair: np.asarray(predictor(pair.image1, pair.image2))


def from_truth(speed: str, predictor: Predictor, pair: Sample) -> np.ndarray:
    """The refiner's result where it starts from the true flow; the network fills in where that is not known."""
    assert pair.flow12 is not None
    own = sketch(predictor, pair.image1, pair.image2)
    start = np.where(pair.known1, pair.flow12.transpose(2, 0, 1), Review(pair.image1, pair.image2, own).on(1, own))
    return reviewed(speed, pair.image1, pair.image2, Grid(np.ascontiguousarray(start), 1)).transpose(1, 2, 0)


def ways_of(speeds: Sequence[str], networks: Sequence[str]) -> Iterator[tuple[str, Way]]:
    """The rows of the table."""
    for speed in speeds:
        yield speed, from_frames(Predictor(speed=speed))
        yield f"{speed}, from the truth", partial(from_truth, speed, behind_ladderflow(speed))
    for text in networks:
        name, checkpoint = name_and_checkpoint(text, None)
        yield name, from_frames(Predictor(load(name, checkpoint)))


def error(way: Way, pairs: Sequence[Sample]) -> float:
    """The mean over the pairs of their EPE."""
    return float(np.mean([np.linalg.norm(way(pair) - pair.flow12, axis=-1)[pair.known1].mean() for pair in pairs]))


def pairs_at(root: str) -> list[Sample]:
    """The labelled pairs of a set in any layout."""
    dataset = labelled_only(open_dataset(root), root)
    return [dataset[index] for index in range(len(dataset))]


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sets", nargs="+", metavar="SET")
    parser.add_argument("--speed", action="append", choices=PLANS, help="may be repeated (default: all)")
    parser.add_argument("--network", action="append", default=[], metavar="NAME=FILE", help="one more")
    arguments = parser.parse_args(words)
    sets = [pairs_at(root) for root in arguments.sets]
    yardsticks = [error(from_frames(Predictor(load("dis"))), pairs) for pairs in sets]
    lines = [["DIS, in pixels", *(f"{one:.2f}" for one in yardsticks), ""]]
    for name, way in ways_of(arguments.speed or list(PLANS), arguments.network):
        shares = [error(way, pairs) / yardstick for pairs, yardstick in zip(sets, yardsticks, strict=True)]
        lines.append([name, *(f"{one:.2f}" for one in [*shares, np.mean(shares)])])
    print(text_table(["", *(Path(root).name for root in arguments.sets), "mean"], lines))


if __name__ == "__main__":
    main()
