"""What runs of `mdflow adapt` gained or lost against the shipped weights, in percent of the error.

    python -m benchmarks.adapted RUN... [--on ROOT...] [--speed balanced]

On labelled sets that is the EPE. Without --on each run is judged on its own clip: by frames that are moved by a known
motion or by a camera's, and by two flows in a row against the one that skips a frame. The frames are larger and more
than those by which `adapt` chooses, the known motion is from DIS, not from the labels, and the cameras are others.
"""

import argparse
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np

from benchmarks.labels import error
from mdflow.adaptation._selection import Shrunk
from mdflow.data import open_dataset
from mdflow.data.batches import Cached
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.composed import COMPOSED, Composed
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.known_motion import CAMERA, KNOWN, KnownMotion, with_camera
from mdflow.inference.adapted import RESULT
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import PRESETS
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table
from teachers import load

NETWORK = "fastflownet"
WIDTH, PLACES, SEED = 768, 11, 1


class ByDis:
    """A film's pairs with the flow of DIS."""

    def __init__(self, film: Dataset) -> None:
        self.name, self.film = film.name, film

    def __len__(self) -> int:
        return len(self.film)

    def __getitem__(self, index: int) -> Sample:
        pair = self.film[index]
        return replace(pair, flow12=np.asarray(Predictor(load("dis"))(pair.image1, pair.image2)))


def change(before: float, after: float) -> str:
    """The error now, and its change."""
    return f"{after:.3f} px, {100 * (after / before - 1):+.1f} %"


def used(speed: str | None, run: Path | None = None) -> FlowNetwork:
    """The network alone, or what predict runs at a speed; with the shipped weights, or with those of a run."""
    if speed is None:
        return load(NETWORK, run and run / RESULT)
    return AtSpeed(Predictor(speed=speed, checkpoint=run).network, speed)


def on_clip(run: Path, speed: str | None) -> list[str]:
    """The changes at known motion, a camera's motion and composed flows."""
    film, start = Shrunk(open_dataset(str(run / "curated")), WIDTH), used(speed)
    known = KnownMotion(Examiner(film, 1), Cached(ByDis(film)), PLACES)
    examine = Composed(with_camera(known, film, PLACES, SEED), film, PLACES, start)
    before, after = examine(start).figures, examine(used(speed, run)).figures
    return [change(before[name], after[name]) if name in before else "" for name in (KNOWN, CAMERA, COMPOSED)]


def on_sets(runs: list[Path], sets: list[Dataset], speed: str | None) -> Iterator[list[str]]:
    """For each run the changes on labelled sets."""
    before = [error(Predictor(used(speed)), one) for one in sets]
    for run in runs:
        adapted = Predictor(used(speed, run))
        yield [change(first, error(adapted, one)) for first, one in zip(before, sets, strict=True)]


def main() -> None:
    """Print a row for each run."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", type=Path, metavar="RUN")
    parser.add_argument("--on", nargs="+", default=[], metavar="ROOT", help="labelled data sets")
    parser.add_argument("--speed", choices=PRESETS, help="as predict uses the run (default: FastFlowNet alone)")
    arguments = parser.parse_args()
    runs, speed, sets = arguments.runs, arguments.speed, [open_dataset(root) for root in arguments.on]
    found = on_sets(runs, sets, speed) if sets else (on_clip(run, speed) for run in runs)
    rows = [[str(run), *row] for run, row in zip(runs, found, strict=True)]
    print(text_table(["run", *(arguments.on or ["warped frames", "camera motion", "3-frame error"])], rows, 1))


if __name__ == "__main__":
    main()
