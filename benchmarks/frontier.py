"""Error against time of ways to flow on a processor: which of them no other beats in both.

python -m benchmarks.frontier --middlebury ROOT --kitti2015 ROOT --chairs ROOT --sintel ROOT
    [--data PATH ...] [--network NAME=FILE ...] [--only TEXT ...] [--size HxW ...] [--runs 7] [--threads 1]

Time: of a pair at 448x1024, by turns in one process, as a multiple of OpenCV's DIS (medium); each `--size` adds a table
of times. Error: the mean EPE on each set as a share of DIS's; the passes of a root in Sintel's layout are one set, and
so is each `--data`. Besides OpenCV's ways and the presets, `--network` adds a network, shipped or of a file.
"""

import argparse
import statistics
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import cv2
import numpy as np

from benchmarks.timing import Turn, add_options, machine, prepare, take_measured_turns
from mdflow import Predictor
from mdflow.commands.evaluate import FITS_OF_SETS, ROOTS, sets_at
from mdflow.commands.flags import parse_size
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_only
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation.evaluate import evaluate_pairs, figures_of
from mdflow.inference.presets import PRESETS
from mdflow.reports.tables import text_table
from teachers import load

SIZE = (448, 1024)
Predict = Callable[[np.ndarray, np.ndarray], np.ndarray]
YARDSTICK = "DIS, medium"


@dataclass
class Way:
    """A way to flow, by how frames meet a network's stride; what it took and how far off it was."""

    name: str
    predict: Callable[[str], Predict]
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
    """DIS with its presets, and Farneback's flow with the parameters of OpenCV's example."""
    for name in ("ultrafast", "fast", "medium"):
        search = cv2.DISOpticalFlow_create(getattr(cv2, f"DISOPTICAL_FLOW_PRESET_{name.upper()}"))
        yield Way(f"DIS, {name}", partial(on_gray, lambda one, two, search=search: search.calc(one, two, None)))
    yield Way("Farneback", partial(on_gray, farneback))


def farneback(gray1: np.ndarray, gray2: np.ndarray) -> np.ndarray:
    """OpenCV's calcOpticalFlowFarneback."""
    return cv2.calcOpticalFlowFarneback(gray1, gray2, None, 0.5, 3, 15, 3, 5, 1.2, 0)


def on_gray(calculate: Predict, fit: str) -> Predict:
    """A way for gray images on those in colour, of any size: so whatever the fit."""
    return lambda *images: calculate(*(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images))


def speed_ways() -> Iterator[Way]:
    """What `mdflow predict` takes at each speed."""
    for speed in PRESETS:
        yield Way(f"--speed {speed}", partial(at_speed, speed))


def at_speed(speed: str, fit: str) -> Predict:
    """A preset, which has a fit of its own."""
    return Predictor(speed=speed)


def network_way(text: str) -> Way:
    """A --network as it is."""
    return Way(text, partial(Predictor, load(*name_and_checkpoint(text, None))))


def measure_times(ways: list[Way], runs: int, size: tuple[int, int] = SIZE) -> None:
    """Let all ways take turns on one pair."""
    sample = Synthetic(length=1, size=size, motion=(8, 8))[0]
    calls = {way.name: partial(way.predict("pad"), sample.image1, sample.image2) for way in ways}
    turns = take_measured_turns(calls, runs)
    for way in ways:
        way.turns = turns[way.name]


def measure_errors(ways: list[Way], sets: dict[str, list[Dataset]]) -> None:
    """The mean EPE of each way on each set, whose pairs may lie in several datasets."""
    for way in ways:
        for name, datasets in sets.items():
            predict = way.predict(FITS_OF_SETS.get(name, "pad"))
            results = [result for dataset in datasets for result in evaluate_pairs(predict, dataset)]
            way.errors[name] = figures_of(results)["epe"]


def open_sets(arguments: argparse.Namespace) -> dict[str, list[Dataset]]:
    """The labelled sets that the flags name; InputError where there is none."""
    sets = {
        name: [labelled_only(one, root) for root in getattr(arguments, name) for _, _, one in sets_at(name, root)]
        for name in ROOTS
    }
    sets |= {Path(path).name: [labelled_only(open_dataset(path), path)] for path in arguments.data}
    if not any(sets.values()):
        raise InputError(f"No set to measure errors on; give one or more of {' '.join(f'--{name}' for name in ROOTS)}.")
    return {name: datasets for name, datasets in sets.items() if datasets}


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
    """Measure all, print the table, draw the chart."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_options(parser, runs=7)
    parser.set_defaults(threads=1)
    for name in ROOTS:
        parser.add_argument(f"--{name}", action="append", default=[], metavar="ROOT")
    parser.add_argument("--data", action="append", default=[], metavar="PATH", help="one more labelled set")
    parser.add_argument("--size", action="append", default=[], type=parse_size, metavar="HxW", help="times there too")
    parser.add_argument("--network", action="append", default=[], metavar="NAME=FILE", help="one more")
    parser.add_argument("--only", action="append", default=[], metavar="TEXT", help="ways with it in their names")
    arguments = parser.parse_args()
    prepare(arguments)
    cv2.setNumThreads(arguments.threads)
    sets = open_sets(arguments)
    ways = [*opencv_ways(), *speed_ways(), *map(network_way, arguments.network)]
    ways = [way for way in ways if way.name == YARDSTICK or wanted(way.name, arguments.only)]
    measure_times(ways, arguments.runs)
    measure_errors(ways, sets)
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
