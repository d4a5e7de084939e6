"""The true error of a training, on the sets of `--judge`. It is logged and reported, and nothing is decided by it."""

import logging
import math
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import accumulate

from mdflow.config import RunConfig
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.ground_truth import Truth, read_truth
from mdflow.data.sample import Dataset, Sample
from mdflow.errors import InputError
from mdflow.evaluation.evaluate import PairResult, evaluate, evaluate_pairs, figures_of
from mdflow.inference.binned import unwatched
from mdflow.inference.predictor import Predictor
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import at_size, binning_of
from mdflow.training.devices import pick_device
from mdflow.training.runs.history import TRUE_ERROR

# These limit a run by minutes. A run by steps measures every pair every time.
CPU_PIXELS, GPU_PIXELS = 1_000_000, 4_000_000  # of all judged pairs, for each minute
CURVE_SHARE = 0.25  # of those pixels, which each validation measures
LEAST_PIXELS = 500_000  # that a validation may measure: one pair of Sintel or KITTI
CURVE_TIME, TABLE_TIME = 0.05, 0.1  # the largest shares of the minutes for all validations, and for the last table
LEAST_SECONDS = 4  # that the last table may take; opening its networks alone takes one or two
ALWAYS = 2  # the first rows of the last table, which are measured however late it is

type Rows = Mapping[str, tuple[FlowNetwork, str]]  # each network with its fit, by name

log = logging.getLogger(__name__)


class Judged:
    """The dataset of those pairs of a labelled set that a run measures. It keeps the last one, for the next network."""

    def __init__(self, dataset: Dataset, truth: Truth) -> None:
        self.name, self.dataset, self.truth, self.indices = dataset.name, dataset, truth, list(truth.pixels)
        self.last: dict[int, Sample] = {}

    def __len__(self) -> int:
        return len(self.indices)

    def __getitem__(self, index: int) -> Sample:
        if index not in self.last:
            self.last = {index: self.dataset[self.indices[index]]}
        return self.last[index]

    def within(self, pixels: float) -> Judged:
        """The first pairs, which have at most so many pixels together."""
        sizes = self.truth.pixels
        totals = zip(sizes, accumulate(sizes.values()), strict=True)
        first = {index: sizes[index] for index, total in totals if total <= pixels}
        return Judged(self.dataset, self.truth._replace(pixels=first))


@dataclass
class Judges:
    """The sets that judge a run, by name. A fault while measuring gives a warning, and never ends the run."""

    sets: dict[str, Judged] = field(default_factory=dict)
    seconds: float = math.inf  # of the whole run
    pixels: float = math.inf  # that each set may have
    opened: float = field(default_factory=time.monotonic)
    curve_seconds: float = 0.0  # that the validations have taken so far

    @property
    def frames(self) -> frozenset[int]:
        """The checksums of all judged frames."""
        return frozenset[int]().union(*(one.truth.frames for one in self.sets.values()))

    @property
    def reserve(self) -> float:
        """The seconds that a run by minutes keeps for `measure_rows`."""
        shares = [min(sum(one.truth.pixels.values()) / self.pixels, 1) for one in self.sets.values()]
        return TABLE_TIME * self.seconds * sum(shares) / len(shares) if any(shares) else 0

    def few(self, name: str) -> Judged:
        """The pairs of a set that each validation measures; none if even one is too large for that."""
        return self.sets[name].within(max(CURVE_SHARE * self.pixels, LEAST_PIXELS))

    def measure_curves(self, network: FlowNetwork) -> dict[str, float]:
        """The EPE on the `few` pairs of each set; nothing while the validations are beyond their share of the time.

        A network that learns from binned video sees the whole frames, as its file will.
        """
        began, errors = time.monotonic(), {}
        allowed = CURVE_TIME * max(began - self.opened, self.seconds / 2)
        for name in self.sets if self.curve_seconds < allowed else ():
            with surviving(name), unwatched():
                if pairs := self.few(name):
                    predictor = Predictor(at_size(network, {"binning": binning_of(network)}))
                    errors[TRUE_ERROR + name] = evaluate(predictor, pairs)["epe"]
        self.curve_seconds += time.monotonic() - began
        return errors

    def measure_rows(self, rows: Rows, slow: Collection[str] = ()) -> tuple[dict[str, dict[str, float]], list[str]]:
        """Each row's EPE on each set, and a sentence on each set of which only a part was measured.

        The rows come by their importance. The `slow` ones are left out on frames that are too large for a validation.
        """
        began, errors, notes = time.monotonic(), {row: dict[str, float]() for row in rows}, []
        for number, (name, pairs) in enumerate(self.sets.items(), 1):
            affordable = {row: rows[row] for row in rows if row not in slow or self.few(name)}
            results = measure_until(
                began + max(TABLE_TIME * self.seconds, LEAST_SECONDS) * number / len(self.sets), affordable, name, pairs
            )
            if list(rows)[:ALWAYS] != list(results[0])[:ALWAYS]:
                notes.append(f"The true error on {name} could not be measured.")
                continue
            for row in results[0]:
                errors[row][TRUE_ERROR + name] = figures_of(pair[row] for pair in results)["epe"]
            if len(results) < (count := len(labelled_places(pairs.dataset))):
                notes.append(
                    f"The true error on {name} is that of {len(results)} of its {count} labelled pairs; mdflow "
                    "evaluate measures all."
                )
        return errors, notes


def measure_until(end: float, rows: Rows, name: str, pairs: Judged) -> list[dict[str, PairResult]]:
    """The rows' results pair by pair, until a time of time.monotonic(). All have the rows that the first one has."""
    runs, results = dict[str, Iterator[PairResult]](), [dict[str, PairResult]()]
    for place, (row, (network, fit)) in enumerate(rows.items()):
        if place < ALWAYS or time.monotonic() < end:
            with surviving(name):
                runs[row] = evaluate_pairs(Predictor(network, fit), pairs)
                results[0][row] = next(runs[row])
    with surviving(name):
        while (
            len(results) < len(pairs) and time.monotonic() + sum(one.seconds or 0 for one in results[-1].values()) < end
        ):
            results.append({row: next(runs[row]) for row in results[0]})
    return results


@contextmanager
def surviving(name: str) -> Iterator[None]:
    """Warn of any error while a set is measured, such as a file that has gone or too little memory, and go on."""
    try:
        yield
    except Exception as error:
        reason = " ".join(str(error).split()).rstrip(".") or type(error).__name__
        log.warning("Warning: '%s' could not be measured, and the run goes on: %s.", name, reason)


def open_judges(config: RunConfig, given: Mapping[str, Dataset] | None = None) -> Judges:
    """The `given` sets, or else those that the config names, read and checked; InputError for a fault in one."""
    datasets, judges = given or {root: open_dataset(root) for root in config.judge}, Judges()
    if datasets and (minutes := getattr(config, "minutes", None)):
        pixels = minutes * (CPU_PIXELS if pick_device(config.device).type == "cpu" else GPU_PIXELS)
        judges = Judges(seconds=60 * minutes, pixels=pixels / len(datasets))
    for name, dataset in datasets.items():
        if not (truth := read_truth(dataset, name, judges.pixels)).pixels:
            raise InputError(f"'{name}' has no ground truth to evaluate against; give a labelled dataset.")
        judges.sets[name] = Judged(dataset, truth)
    return judges
