"""On drives: the error of the default preset, of the shipped weights for roads, and of training on each drive's video.

    python -m benchmarks.drives CAMERA... -o OUT [--rows ROW...] [--seed 0] [--record]

A camera is a folder with unlabelled video in learn/, and pairs with ground truth in test/ and test_NAME/. Each row is a
way to run `distill`. Those of --rows are trained unless they are finished, and all that are in OUT are measured.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

from benchmarks import results
from benchmarks.cameras import _finish
from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.reports.tables import text_table

README = "--teacher fastflownet --student raft"
ROWS = {
    "raft": f"{README} --minutes 5",
    "plain": "--minutes 5",
    "no_student": f"{README} --minutes 5",  # by benchmarks.without_student
    "two_rounds": f"{README} --minutes 20 --rounds 2",
}


def errors_on(camera: Path, runs: dict[str, Path]) -> results.Figures:
    """For each of a camera's sets of test pairs the EPE of the preset, of the weights for roads, and of each run."""
    ways = {"balanced": Predictor(speed="balanced"), "roads": Predictor(checkpoint="roads")}
    ways |= {row: Predictor(checkpoint=run / "teacher.safetensors") for row, run in runs.items()}
    sets = {camera.name + test.name.removeprefix("test"): pairs_at(str(test)) for test in sorted(camera.glob("test*"))}
    return {
        name: {title: round(float(error(from_frames(way), pairs)), 3) for title, way in ways.items()}
        for name, pairs in sets.items()
    }


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="*", choices=ROWS, default=["raft"])
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--record", action="store_true", help="replace the drives' tables in results.yaml")
    arguments = parser.parse_args(words)
    found: results.Figures = {}
    for camera in arguments.cameras:
        runs = {row: arguments.out / f"{row}_{camera.name}_seed{arguments.seed}" for row in ROWS}
        for row in arguments.rows:
            command = ["distill", *ROWS[row].split(), "--data", camera / "learn", "--seed", arguments.seed]
            _finish(command, runs[row], "benchmarks.without_student" if row == "no_student" else "mdflow")
        found |= errors_on(camera, {row: run for row, run in runs.items() if (run / "report.html").exists()})
    titles = ["balanced", "roads", *ROWS]
    rows = [[name, *(f"{own[title]:.2f}" if title in own else "" for title in titles)] for name, own in found.items()]
    print(text_table(["set", *titles], rows, 1))
    if arguments.record:
        results.record("drives", {name: {key: own[key] for key in titles[:3]} for name, own in found.items()})
        compared = {name: own for name, own in found.items() if own.keys() & list(ROWS)[1:]}
        results.record(
            "students", {name: {row: own[row] for row in ROWS if row in own} for name, own in compared.items()}
        )


if __name__ == "__main__":
    main()
