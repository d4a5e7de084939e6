"""Each architecture's error on the sample camera as shipped, and after `pretrain` from random weights.

    OMP_NUM_THREADS=1 python -m benchmarks.networks -o OUT [--only NAME...] [--minutes 5] [--seed 0]

A stopped run goes on when the command is repeated, and a finished one is only measured. A step's seconds are the
training's time divided by its steps, so the machine must have a free core.
"""

import argparse
import json
from collections.abc import Sequence
from pathlib import Path

from benchmarks.cameras import finished_run
from mdflow import Predictor, open_dataset
from mdflow.evaluation.evaluate import evaluate
from mdflow.reports.tables import text_table
from mdflow.training.runs.resuming import CLOCK
from teachers import has_shipped, load

DATA = Path(__file__).parents[1] / "data"
NAMES = "ladderflow", "fastflownet", "raft_small", "raft", "gma", "deqflow", "pwcnet", "liteflownet2", "lightflow"


def error_of(name: str, file: Path | None = None) -> str:
    """The EPE on the sample camera's test pairs, as `mdflow evaluate` gives it."""
    return f"{evaluate(Predictor(load(name, file)), open_dataset(str(DATA / 'room_test')))['epe']:.2f}"


def row_of(name: str, arguments: argparse.Namespace) -> list[str]:
    """Train a network unless that is done; its row of the table."""
    words = ["pretrain", "--network", name, "--init", "untrained", "--data", DATA / "room.mp4"]
    words += ["--minutes", arguments.minutes, "--seed", arguments.seed]
    run = finished_run(words, arguments.out / f"{name}_seed{arguments.seed}")
    clock = json.loads((run / CLOCK).read_bytes())
    start, end, steps = (clock[key]["pretrain"] for key in ("starts", "ends", "done"))
    errors = error_of(name) if has_shipped(name) else "", error_of(name, run / "network.safetensors")
    return [name, *errors, str(steps), f"{(end - start) / steps:.2f}"]


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--only", nargs="+", choices=NAMES, default=NAMES, metavar="NAME")
    parser.add_argument("--minutes", type=float, default=5)
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args(words)
    rows = [row_of(name, arguments) for name in arguments.only]
    print(text_table(["network", "EPE, shipped", "EPE, pretrained", "steps", "seconds a step"], rows))
    print(f"Zero flow errs by {error_of('zero')} px, and DIS by {error_of('dis')} px.")


if __name__ == "__main__":
    main()
