"""What runs of `mdflow adapt` gained or lost against the shipped weights on other video.

    python -m benchmarks.adapted RUN... --on ROOT... [--speed balanced]

For each set: the EPE if it has ground truth, the score that `adapt` validates by if it has five frames in a row, and
with both and several runs Spearman's correlation of the two.
"""

import argparse
from pathlib import Path

import numpy as np

from mdflow.adaptation._windows import window_at
from mdflow.data import open_dataset
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.sample import Dataset, evenly
from mdflow.evaluation._five_frames import SCORE, figures_on
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.examine import errors_of
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.reports.tables import text_table

WINDOWS, LARGEST = 32, np.array([512, 640])


def measured(checkpoints: list[Path | None], speed: str, dataset: Dataset) -> dict[str, list[float]]:
    """Those of the EPE and the score that a set allows, for each checkpoint."""
    rng, found = np.random.default_rng(0), dict[str, list[float]]()
    windows = [one.frames for at in evenly(len(dataset), WINDOWS) if (one := window_at(dataset, at, LARGEST, rng))]
    for checkpoint in checkpoints:
        predict = Predictor(speed=speed, checkpoint=checkpoint)
        if places := labelled_places(dataset):
            errors = errors_of(AtSpeed(predict.network, speed), (dataset[place] for place in places))
            found.setdefault("EPE", []).append(float(np.mean([error[pair.known1].mean() for pair, error in errors])))
        if windows:
            found.setdefault(SCORE, []).append(figures_on(predict, windows)[SCORE])
    return found


def main() -> None:
    """Print a table for each set."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", type=Path, metavar="RUN")
    parser.add_argument("--on", nargs="+", required=True, metavar="ROOT", help="videos or data sets")
    parser.add_argument("--speed", choices=PRESETS, default=DEFAULT)
    arguments = parser.parse_args()
    for root in arguments.on:
        found = measured([None, *arguments.runs], arguments.speed, open_dataset(root))
        columns = [[f"{value:.3f}, {value / one[0] - 1:+.1%}" for value in one] for one in found.values()]
        print(text_table([root, *found], list(zip(["shipped", *map(str, arguments.runs)], *columns, strict=True))))
        if len(found) == 2 and len(arguments.runs) > 1:
            print(f"Rank correlation: {np.corrcoef(np.argsort(list(found.values())).argsort())[0, 1]:.2f}")


if __name__ == "__main__":
    main()
