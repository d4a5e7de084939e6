"""What runs of `mdflow adapt` gained or lost against the shipped weights, in percent of the error.

    python -m benchmarks.adapted RUN... [--on ROOT...] [--speed balanced]

On labelled sets that is the EPE. Without --on each run is judged on its own clip: by frames that are moved by a known
motion, and by two flows in a row against the one that skips a frame. The frames are larger and more than those by
which `adapt` chooses, and the known motion is from DIS, not from the labels.
"""

import argparse
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np

from benchmarks.labels import error
from mdflow.data import open_dataset
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.composed import COMPOSED, Composed
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.known_motion import KNOWN, KnownMotion
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import PRESETS
from mdflow.reports.tables import text_table
from mdflow.training.adapt import Shrunk
from teachers import load

NETWORK, WEIGHTS = "fastflownet", "network.safetensors"
WIDTH, PLACES = 768, 11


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


def on_clip(run: Path) -> list[str]:
    """The changes at known motion and composed flows."""
    film, start = Shrunk(open_dataset(str(run / "curated")), WIDTH), load(NETWORK)
    examine = Composed(KnownMotion(Examiner(film, 1), ByDis(film), PLACES), film, PLACES, start)
    before, after = examine(start).figures, examine(load(NETWORK, run / WEIGHTS)).figures
    return [change(before[name], after[name]) if name in before else "" for name in (KNOWN, COMPOSED)]


def on_sets(runs: list[Path], sets: list[Dataset], speed: str | None) -> Iterator[list[str]]:
    """For each run the changes of the network alone, or at a speed against what that takes by default."""
    start = Predictor(speed=speed) if speed else Predictor(load(NETWORK))
    before = [error(start, one) for one in sets]
    for run in runs:
        adapted = Predictor(load(NETWORK, run / WEIGHTS, **(PRESETS[speed].options if speed else {})), speed=speed)
        yield [change(first, error(adapted, one)) for first, one in zip(before, sets, strict=True)]


def main() -> None:
    """Print a row for each run."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", type=Path, metavar="RUN")
    parser.add_argument("--on", nargs="+", default=[], metavar="ROOT", help="labelled data sets")
    parser.add_argument("--speed", choices=PRESETS, help="with --on: as predict would use the weights")
    arguments = parser.parse_args()
    sets = [open_dataset(root) for root in arguments.on]
    found = on_sets(arguments.runs, sets, arguments.speed) if sets else map(on_clip, arguments.runs)
    rows = [[str(run), *row] for run, row in zip(arguments.runs, found, strict=True)]
    print(text_table(["run", *(arguments.on or ["known motion", "composed"])], rows, 1))


if __name__ == "__main__":
    main()
