"""What `distill` gains on a camera's own video: the EPE on other frames of it, before and after.

    python -m benchmarks.cameras CAMERA... -o OUT [--rows ROW...] [--seeds 0 1] [--minutes 10]

A camera is a folder with unlabelled video in clips/ or learn/, and pairs with ground truth in test/. Each row is a
command with its defaults; one whose report is in OUT already is only measured.
"""

import argparse
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

import numpy as np

from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.reports.tables import text_table
from teachers import load

STUDENTS = "raft", "pwcnet", "lightflow"
ROWS = {
    **{student: f"distill --teacher fastflownet --student {student} --data" for student in STUDENTS},
    "own_labels": "distill --teacher fastflownet --student fastflownet --set student_steps=0 "
    "--set teacher_turn.labels=teacher --data",
    "ladderflow": "distill --teacher ladderflow --data",
}


def predictors(row: str, run: Path | None) -> Iterator[tuple[str, Predictor]]:
    """What a user takes from the run of a row, by name; without a run the same with the shipped weights."""
    name = "ladderflow" if row == "ladderflow" else "fastflownet"
    file = run and run / "teacher.safetensors"
    yield name, Predictor(load(name, file))
    if row in STUDENTS:
        yield row, Predictor(load(row, run and run / "student.safetensors"))
    if row == "ladderflow":
        yield "balanced", Predictor(speed="balanced", checkpoint=file)


def trained(row: str, camera: Path, seed: int, minutes: float, out: Path) -> Path:
    """The folder of a finished run."""
    video = camera / ("learn" if (camera / "learn").is_dir() else "clips")
    words = [*ROWS[row].split(), video, "--minutes", minutes, "--seed", seed]
    return finished_run(words, out / f"{row}_{camera.name}_seed{seed}")


def finished_run(words: Sequence[object], run: Path, module: str = "mdflow") -> Path:
    """Run or resume a command of mdflow into a folder, unless its report is there; that folder."""
    if not (run / "report.html").exists():
        subprocess.run([sys.executable, "-m", module, *map(str, words), "-o", str(run), "--resume"], check=True)
    return run


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=["raft", "ladderflow"])
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1])
    parser.add_argument("--minutes", type=float, default=10)
    arguments = parser.parse_args(words)
    found: dict[tuple[str, str, str], list[tuple[float, float]]] = {}
    for row in arguments.rows:
        for camera in arguments.cameras:
            pairs = pairs_at(str(camera / "test"))
            before = {name: error(from_frames(one), pairs) for name, one in predictors(row, None)}
            for seed in arguments.seeds:
                for name, one in predictors(row, trained(row, camera, seed, arguments.minutes, arguments.out)):
                    found.setdefault((row, name, str(seed)), []).append((before[name], error(from_frames(one), pairs)))
    lines = []
    for key, errors in found.items():
        cells = [f"{old:.3f} to {new:.3f}, {new / old - 1:+.0%}" for old, new in errors]
        lines.append([*key, *cells, f"{np.mean([new / old - 1 for old, new in errors]):+.1%}"])
    print(text_table(["row", "flow by", "seed", *(camera.name for camera in arguments.cameras), "mean"], lines, 2))


if __name__ == "__main__":
    main()
