"""What `distill` gains on each camera's own video, beside DIS and the default preset.

    python -m benchmarks.cameras CAMERA... -o OUT [--seed 0] [--minutes 5] [--speed SPEED ...] [--record]

A camera is a folder with unlabelled video in clips/ or learn/, and other pairs with ground truth in test/ or
test_NAME/. Each is trained for each --speed, with the other defaults, unless its report is in OUT already.
"""

import argparse
import subprocess
import sys
from collections.abc import Sequence
from itertools import product
from pathlib import Path

from benchmarks import head, results
from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.reports.tables import text_table


def trained(camera: Path, speed: str, seed: int, minutes: float, out: Path) -> Path:
    """The folder of a finished run."""
    video = camera / ("learn" if (camera / "learn").is_dir() else "clips")
    words = "distill", "--data", video, "--minutes", minutes, "--seed", seed, "--speed", speed
    return finished_run(words, out / f"{camera.name}_{speed}_seed{seed}")


def finished_run(words: Sequence[object], run: Path, program: Sequence[str] = ("-m", "mdflow")) -> Path:
    """Run or resume a command of mdflow, or a script, into a folder, unless its report is there; that folder."""
    if not (run / "report.html").exists():
        subprocess.run([sys.executable, *program, *map(str, words), "-o", str(run), "--resume"], check=True)
    return run


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--minutes", type=float, default=5)
    parser.add_argument("--speed", action="append", choices=PRESETS, help=f"may be repeated (default: {DEFAULT})")
    parser.add_argument("--record", action="store_true", help="keep the figures for benchmarks.results")
    arguments = parser.parse_args(words)
    names = [camera.name for camera in arguments.cameras]
    if twice := sorted({name for name in names if names.count(name) > 1}):
        parser.error(f"runs and rows take their camera's name, but there are several for: {', '.join(twice)}")
    found = {}
    for camera, speed in product(arguments.cameras, arguments.speed or [DEFAULT]):
        run = trained(camera, speed, arguments.seed, arguments.minutes, arguments.out)
        for test in sorted(camera.glob("test*")):
            found[f"{camera.name}{test.name.removeprefix('test')} {speed}"] = head.figures_of(run, str(test), runs=1)
    titles, *rows = results.cameras(found)
    print(text_table(titles, rows, 1))
    if arguments.record:
        results.record("cameras", found)


if __name__ == "__main__":
    main()
