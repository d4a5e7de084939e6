"""Let the mdflow on PYTHONPATH write its config.yaml and plan.yaml for a few commands, into the working folder.

Each command is stopped once these files are there. test_stored_runs.py says what becomes of them.
"""

import contextlib
import os
import shutil
from pathlib import Path

import cv2
import numpy as np

from mdflow.commands import main

COMMANDS = {
    "default": "distill",
    "untrained": "distill --init untrained --student-init untrained --minutes 5 --set supervised.exponent=0.5",
    "raft": "distill --student raft --student-init untrained --steps 7 --rounds 2",
    "paper": "distill --student-init untrained --steps 7 --set augment.rotation=5 --set loss.smooth2=1",
    "pretrain_raft": "pretrain --network raft_small --init untrained",
    "pretrain_shipped": "pretrain --init shipped",
}


class Written(BaseException):
    """Ends a command."""


def write(name, command, last):
    """Run a command until it has written the file `last`, and keep only its YAML files."""
    replace = os.replace

    def stopping(source, target, **others):
        replace(source, target, **others)
        if Path(target).name == last:
            raise Written

    os.replace = stopping
    with contextlib.suppress(Written, SystemExit):  # the first releases lack --minutes
        main([*command.split(), *f"--data clip --device cpu --set score_pairs=1 -o {name}".split()])
    os.replace = replace
    for path in (path for path in Path(name).glob("*") if path.suffix != ".yaml"):
        shutil.rmtree(path) if path.is_dir() else path.unlink()


if __name__ == "__main__":
    import mdflow

    has_plans = any(Path(mdflow.__file__).parent.rglob("_planned.py")) or any(
        Path(mdflow.__file__).parent.rglob("plan.py")
    )
    Path("clip").mkdir()
    picture = np.random.default_rng(0).integers(0, 256, (16, 24, 3), np.uint8).repeat(4, 0).repeat(4, 1)
    for number in range(4):
        cv2.imwrite(f"clip/{number}.png", picture[:, 2 * number : 2 * number + 64])
    for name, command in COMMANDS.items():
        write(name, command, "plan.yaml" if has_plans and command.startswith("distill") else "config.yaml")
    shutil.rmtree("clip")
