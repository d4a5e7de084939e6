"""What the size, the shipped head and the training each gave a distillation, beside DIS and the presets.

    python -m benchmarks.head RUN=TEST... [--runs 5]

RUN is the folder of a finished `distill`, and TEST has other pairs of its camera with ground truth. A cell gives the
true EPE, and in brackets the time as a multiple of DIS's. The times are taken by turns on one pair.
"""

import argparse
import statistics
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import cv2
import torch

from benchmarks.shares import error, from_frames, pairs_at
from benchmarks.timing import machine, take_turns
from mdflow import Predictor
from mdflow.evaluation._by_reference import as_users_call
from mdflow.networks._sizes import size_of
from mdflow.reports.tables import text_table
from mdflow.system.memory import keep_pages
from teachers import load


def column(run: Path, test: str, runs: int) -> dict[str, str]:
    """The cell of each row."""
    pairs, trained = pairs_at(test), load("fastflownet", run / "teacher.safetensors")
    size = size_of(trained)
    ways = {
        "DIS": as_users_call(load("dis"), "pad", pairs[0]),
        **{f"the preset {speed}": Predictor(speed=speed) for speed in ("fast", "balanced")},
        "FastFlowNet, shipped": Predictor(load("fastflownet")),
        "at the chosen size": Predictor(load("fastflownet", **size | {"head": False})),
        "with the shipped head": Predictor(load("fastflownet", **size)),
        "and trained": Predictor(trained),
    }
    times = take_turns({name: partial(way, pairs[0].image1, pairs[0].image2) for name, way in ways.items()}, runs)
    shares = {name: [own / its for own, its in zip(times[name], times["DIS"], strict=True)] for name in ways}
    cells = {
        name: f"{error(from_frames(ways[name]), pairs):.2f} ({statistics.median(shares[name]):.2f})" for name in ways
    }
    return {"shrink": str(size["shrink"])} | cells


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs_and_tests", nargs="+", metavar="RUN=TEST")
    parser.add_argument("--runs", type=int, default=5)
    arguments = parser.parse_args(words)
    keep_pages()
    cv2.setNumThreads(torch.get_num_threads())
    given = [one.partition("=") for one in arguments.runs_and_tests]
    columns = [column(Path(run), test, arguments.runs) for run, _, test in given]
    print(machine())
    print(
        text_table(["", *(run for run, *_ in given)], [[row, *(one[row] for one in columns)] for row in columns[0]], 1)
    )


if __name__ == "__main__":
    main()
