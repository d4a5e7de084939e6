"""Error against time of ways to flow on a processor: which of them no other beats in both.

python -m benchmarks.frontier --data SET [--data SET ...] [--network NAME=FILE ...] [--only TEXT ...] [--size HxW ...]

Time: of a pair at 448x1024, by turns in one process, as a multiple of OpenCV's DIS (medium); each `--size` adds a table
of times. Error: the mean EPE on each set as a share of DIS's. `--network` adds a network to DIS and the presets.
"""

import argparse
import statistics
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import cv2
import numpy as np

from benchmarks.errors import error, pairs_at
from benchmarks.timing import Turn, add_options, machine, prepare, take_measured_turns
from mdflow import Predictor
from mdflow.commands.flags import parse_size
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample
from mdflow.inference.presets import PRESETS
from mdflow.reports.tables import text_table
from teachers import load

SIZE = (448, 1024)
Predict = Callable[[np.ndarray, np.ndarray], np.ndarray]
YARDSTICK = "DIS, medium"


@dataclass
class Way:
    """A way to flow; what it took and how far off it was."""

    name: str
    predict: Predict
    turns: list[Turn] = field(default_factory=list)
    errors: dict[str, float] = field(default_factory=dict)

    def times_of(self, other: Way) -> Turn:
        """How many times as long as the other it took, by both clocks: the median of the rounds."""
        rounds = zip(self.turns, other.turns, strict=True)
        ratios = [[own / base for own, base in zip(*pair, strict=True)] for pair in rounds]
        return Turn(*map(statistics.median, zip(*ratios, strict=True)))

    def shares_of(self, other: Way) -> dict[str, float]:
        """Its error on each set as a share of the other's."""
        return {name: error / other.errors[name] for name, error in self.errors.items()}


def opencv_ways() -> Iterator[Way]:
    """DIS with its presets."""
    for name in ("ultrafast", "fast", "medium"):
        search = cv2.DISOpticalFlow_create(getattr(cv2, f"DISOPTICAL_FLOW_PRESET_{name.upper()}"))
        yield Way(f"DIS, {name}", partial(run_dis, search))


def run_dis(search: cv2.DISOpticalFlow, *images: np.ndarray) -> np.ndarray:
    """The flow of two images in colour."""
    return search.calc(*(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images), None)


def measure_times(ways: list[Way], runs: int, size: tuple[int, int] = SIZE) -> None:
    """Let all ways take turns on one pair."""
    sample = Synthetic(length=1, size=size, motion=(8, 8))[0]
    calls = {way.name: partial(way.predict, sample.image1, sample.image2) for way in ways}
    turns = take_measured_turns(calls, runs)
    for way in ways:
        way.turns = turns[way.name]


def measure_errors(way: Way, sets: dict[str, list[Sample]]) -> None:
    """The mean EPE on each set."""
    way.errors = {name: error(lambda pair: way.predict(pair.image1, pair.image2), sets[name]) for name in sets}


def mean_share(way: Way, yardstick: Way) -> float:
    """The mean over the sets of its error as a share of the yardstick's."""
    return statistics.mean(way.shares_of(yardstick).values())


def frontier(ways: list[Way], yardstick: Way) -> list[Way]:
    """The ways than which no other is as fast and has less error, the fastest first."""
    best: list[Way] = []
    for way in sorted(ways, key=lambda way: (way.times_of(yardstick).processor, mean_share(way, yardstick))):
        if not best or mean_share(way, yardstick) < mean_share(best[-1], yardstick):
            best.append(way)
    return best


def table(ways: list[Way], yardstick: Way) -> str:
    """A row a way, the fastest first; those on the frontier are marked."""
    best = frontier(ways, yardstick)
    heads = ["way", "time", "on the wall", "ms", *yardstick.errors, "worst", "mean", "frontier"]
    lines = []
    for way in sorted(ways, key=lambda way: way.times_of(yardstick).processor):
        times, shares = way.times_of(yardstick), list(way.shares_of(yardstick).values())
        figures = [*shares, max(shares), statistics.mean(shares)]
        median = statistics.median(turn.processor for turn in way.turns)
        cells = [f"{times.processor:.2f}", f"{times.wall:.2f}", f"{median:.0f}", *(f"{one:.2f}" for one in figures)]
        lines.append([way.name, *cells, "*" if way in best else ""])
    return text_table(heads, lines)


def main() -> None:
    """Measure all, and print the tables."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_options(parser, runs=7)
    parser.set_defaults(threads=1)
    parser.add_argument("--data", action="append", required=True, metavar="SET", help="a labelled set")
    parser.add_argument("--size", action="append", default=[], type=parse_size, metavar="HxW", help="times there too")
    parser.add_argument("--network", action="append", default=[], metavar="NAME=FILE", help="one more")
    parser.add_argument("--only", action="append", default=[], metavar="TEXT", help="ways with it in their names")
    arguments = parser.parse_args()
    prepare(arguments)
    cv2.setNumThreads(arguments.threads)
    sets = {Path(root).name: pairs_at(root) for root in arguments.data}
    ways = [*opencv_ways(), *(Way(f"--speed {speed}", Predictor(speed=speed)) for speed in PRESETS)]
    ways += [Way(text, Predictor(load(*name_and_checkpoint(text, None)))) for text in arguments.network]
    ways = [way for way in ways if way.name == YARDSTICK or wanted(way.name, arguments.only)]
    measure_times(ways, arguments.runs)
    for way in ways:
        measure_errors(way, sets)
    yardstick = next(way for way in ways if way.name == YARDSTICK)
    print(f"{machine()}\n\n{table(ways, yardstick)}")
    for size in arguments.size:
        print(f"\n{times_at(ways, yardstick, tuple(size), arguments.runs)}")


def times_at(ways: list[Way], yardstick: Way, size: tuple[int, int], runs: int) -> str:
    """A table of the ways' times for frames of another size."""
    measure_times(ways, runs, size)
    lines = []
    for way in ways:
        times, median = way.times_of(yardstick), statistics.median(turn.processor for turn in way.turns)
        lines.append([way.name, f"{times.processor:.2f}", f"{times.wall:.2f}", f"{median:.1f}"])
    return text_table([f"at {size[0]}x{size[1]}", "time", "on the wall", "ms"], lines)


def wanted(name: str, texts: list[str]) -> bool:
    """Whether one of the texts, if there are any, is in a name."""
    return not texts or any(text.lower() in name.lower() for text in texts)


if __name__ == "__main__":
    main()
