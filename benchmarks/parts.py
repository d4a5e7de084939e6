"""What the parts of the distillation give: the true EPE from one pretrained FastFlowNet, at equal steps.

    python -m benchmarks.parts CAMERA --init FILE -o OUT [--rows ROW...] [--seeds 0 1 2] [--steps 400]

A camera as for benchmarks.cameras. All rows keep the size of FILE and take two crops a step, and none is rolled back.
A stopped run goes on, and a finished one is only measured.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

import numpy as np

from benchmarks.cameras import _finish
from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.networks._sizes import size_of
from mdflow.reports.tables import text_table
from teachers import load

DISTILL = (
    "distill --teacher fastflownet --student raft --set teacher_steps={steps} --set never_worse=false "
    "--set teacher_turn.batch_size=2 "
    "--set teacher_turn.size.shrink={shrink} --set teacher_turn.size.fine_iterations={fine_iterations}"
)
MUTUAL = f"{DISTILL} --set student_steps={{student_steps}}"
ROWS = {
    "pretraining": "pretrain --network fastflownet --recipe scratch --steps {steps} --set batch_size=2 "
    "--set network.options.shrink={shrink} --set network.options.fine_iterations={fine_iterations}",
    "distillation": MUTUAL,
    "no_mask": f"{MUTUAL} --set confidence.occlusion=false --set confidence.quantile=null",
    "own_labels": f"{DISTILL} --set student_steps=0 --set teacher_turn.labels=teacher",
}
STEPS_A_STUDENT_STEP = 25  # about as in a run by the clock


def _command_of(row: str, init: Path, steps: int) -> list[str]:
    """Its words, without data, seed and folder."""
    lengths = {"steps": steps, "student_steps": max(steps // STEPS_A_STUDENT_STEP, 1)}
    return [*ROWS[row].format(**lengths, **size_of(load("fastflownet", init))).split(), "--init", str(init)]


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("camera", type=Path, metavar="CAMERA")
    parser.add_argument("--init", type=Path, required=True, metavar="FILE", help="what `pretrain` wrote")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS))
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--steps", type=int, default=400, help="of FastFlowNet")
    arguments = parser.parse_args(words)
    pairs, files = pairs_at(str(arguments.camera / "test")), {"start": [arguments.init]}
    for row in arguments.rows:
        command = [*_command_of(row, arguments.init, arguments.steps), "--data", arguments.camera / "clips"]
        runs = [_finish([*command, "--seed", seed], arguments.out / f"{row}_seed{seed}") for seed in arguments.seeds]
        files[row] = [run / ("network.safetensors" if row == "pretraining" else "teacher.safetensors") for run in runs]
    lines = []
    for row, own in files.items():
        errors = [error(from_frames(Predictor(load("fastflownet", file))), pairs) for file in own]
        lines.append([row, *(f"{figure:.3f}" for figure in (np.mean(errors), min(errors), max(errors)))])
    print(text_table(["row", "mean", "least", "most"], lines))


if __name__ == "__main__":
    main()
