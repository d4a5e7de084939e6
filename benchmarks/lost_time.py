"""Kill a distillation by --minutes at random moments, and resume it: how much training does each kill lose?

python -m benchmarks.lost_time -o FOLDER [--kills 20] [--minutes 15] [--seed 0]

Clock, kills and checkpoints are real; the networks are tiny and sleep through their steps, so little CPU is needed.
"""

import argparse
import multiprocessing
import random
import time
from pathlib import Path

import torch
from torch import Tensor, nn

import mdflow
from mdflow.training.runs.folder import RunFolder

STEP = 0.5  # seconds
LONGEST = 90  # seconds from a start to its kill
SETTINGS = {"augment.crop": "64x64", "data.frame": "64x64", "score_pairs": 1, "pairs": 16, "never_worse": False}


class Sleeper(nn.Module):
    """Writes the time of each of its training steps to a file."""

    def __init__(self, log: Path) -> None:
        super().__init__()
        self.log, self.layer = log, nn.Conv2d(6, 2, 1)

    def forward(self, image1: Tensor, image2: Tensor) -> Tensor:
        if self.training:
            with self.log.open("a", encoding="ascii") as file:
                print(time.time(), file=file)
            time.sleep(STEP)
        return self.layer(torch.cat([image1, image2], 1))


def distil(out: Path, log: Path, minutes: float) -> None:
    """Begin or resume the run."""
    mdflow.distill(
        "data/room.mp4", out, minutes, teacher=Sleeper(log), student=Sleeper(log), settings=SETTINGS, resume=True
    )


def saved_steps(out: Path) -> int:
    """The steps in the checkpoints of both turns."""
    with RunFolder(out) as folder:
        return sum((folder.restore(f"last_round1_{role}") or {"step": 0})["step"] for role in ("student", "teacher"))


def main() -> None:
    """Print what the kills lost, and the time of the steps that the result has."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-o", "--out", type=Path, required=True, help="a new folder")
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--minutes", type=float, default=15)
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args()
    out, log, chance = arguments.out, arguments.out / "steps.txt", random.Random(arguments.seed)
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["torch._dynamo", "mdflow.distillation.functions"])
    lost: list[float] = []
    trained, status = 0.0, None
    while status is None:
        before = saved_steps(out)
        log.write_bytes(b"")
        process = context.Process(target=distil, args=(out, log, arguments.minutes))
        process.start()
        process.join(chance.uniform(0, LONGEST) if len(lost) < arguments.kills else None)
        status = process.exitcode
        process.kill()
        process.join()
        times = [*map(float, log.read_bytes().split()), time.time()]
        first_lost = times[saved_steps(out) - before]
        trained += first_lost - times[0]
        lost += [times[-1] - first_lost] if status is None else []
    print(f"Seconds lost by {len(lost)} kills:", *(f"{seconds:.0f}" for seconds in sorted(lost)))
    print(f"The run ended with status {status}, and has {saved_steps(out)} steps of {trained / 60:.1f} minutes.")


if __name__ == "__main__":
    main()
