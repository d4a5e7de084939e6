"""How many steps four trainings take in the same minutes, in this checkout and in one of another commit.

    git worktree add ../before COMMIT
    python -m benchmarks.steps ../before VIDEO [--cores 1 2] [--only RUN...] [--rounds 1] [--minutes M]

Both checkouts run by turns, with this environment's packages, so the machine must be quiet. A run is a whole command:
labelling, validation and the report count. Of a distillation, the steps are those of its last turn.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from itertools import product
from pathlib import Path
from statistics import median

from mdflow.reports.tables import text_table
from mdflow.training.runs.resuming import CLOCK

HERE = Path(__file__).parents[1]
START = "START"  # stands for briefly pretrained weights, the same in both checkouts
RUNS = {  # the minutes and the command
    "pretrain": (1.5, "pretrain"),
    "distill": (3, "distill --teacher fastflownet --student raft"),
    "label_free": (2, f"distill --config configs/label_free/distill.yaml --init {START}"),
    "raft": (
        1,
        f"distill --student raft --student-init untrained --init {START} --set teacher_steps=0 --set refiner=false "
        "--set reference_flow=false",
    ),
}


def steps_of(checkout: Path, words: Sequence[object], cores: int, out: Path) -> int:
    """Run a training of a checkout by the clock; the steps of its last stage."""
    environment = os.environ | {"OMP_NUM_THREADS": str(cores), "PYTHONPATH": str(checkout)}
    command = [sys.executable, "-m", "mdflow", *map(str, words), "-o", str(out), "--overwrite"]
    done = subprocess.run(command, cwd=checkout, env=environment, capture_output=True, encoding="utf-8", check=False)
    if done.returncode:
        sys.exit(f"A training failed in '{checkout}':\n{done.stderr[-2000:]}")
    *_, steps = json.loads((out / CLOCK).read_bytes())["done"].values()
    return int(steps)


def compared(name: str, cores: int, arguments: argparse.Namespace, folder: Path) -> list[str]:
    """A row of the table. Each run's folder stays in `folder`."""
    (minutes, command), start = RUNS[name], folder / "pretrain_other" / "network.safetensors"
    data = ["--data", arguments.video.resolve(), "--minutes", minutes := arguments.minutes or minutes]
    checkouts = {"other": arguments.other.resolve(), "this": HERE}
    if START in command and not start.exists():
        steps_of(checkouts["other"], ["pretrain", *data], cores, start.parent)
    words = [*(start if word == START else word for word in command.split()), *data]
    rounds = [
        [steps_of(checkout, words, cores, folder / f"{name}_{which}") for which, checkout in checkouts.items()]
        for _ in range(arguments.rounds)
    ]
    steps = (", ".join(map(str, column)) for column in zip(*rounds, strict=True))
    row = [name, str(cores), f"{minutes:g}", *steps, f"{median(own / its for its, own in rounds):.2f}"]
    print(*row, file=sys.stderr, flush=True)
    return row


def main(words: Sequence[str] | None = None) -> None:
    """Print the steps of both checkouts, and their ratio."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other", type=Path, metavar="CHECKOUT")
    parser.add_argument("video", type=Path, metavar="VIDEO")
    parser.add_argument("--cores", nargs="+", type=int, default=[1, 2])
    parser.add_argument("--only", nargs="+", choices=RUNS, default=RUNS, metavar="RUN", help=", ".join(RUNS))
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--minutes", type=float, help="of every run, in place of its own")
    parser.add_argument("-o", "--out", type=Path, help="keep the last runs in this folder")
    arguments = parser.parse_args(words)
    if not (arguments.other / "mdflow" / "__main__.py").exists():  # or the installed package would run
        parser.error(f"'{arguments.other}' is no checkout of mdflow; make one with git worktree add.")
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(arguments.out or temporary).resolve()
        rows = [compared(name, cores, arguments, folder) for cores, name in product(arguments.cores, arguments.only)]
    print(text_table(["run", "cores", "minutes", "steps, other", "steps, this", "ratio"], rows))


if __name__ == "__main__":
    main()
