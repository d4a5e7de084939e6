"""Digests of three-step runs of each training and recipe, of the presets' flow and of an export.

    python -m benchmarks.digests [NAME...] > before.txt

A change that only moves code leaves every line as it is, on the same machine and with the same number of threads.
"""

import argparse
import contextlib
import hashlib
import io
import tempfile
from collections.abc import Iterable
from pathlib import Path

import numpy as np
from safetensors.numpy import load_file

import mdflow
from mdflow.commands import main as command

DATA = Path(__file__).parents[1] / "data"
PRESETS = "fastest", "fast", "balanced", "best"
BRIEF = "--steps 3 --size 64x64 --batch-size 1 --device cpu --set score_pairs=1 --set data.workers=0"
CLIP = f"{BRIEF} --data clip"
KEPT = "--set never_worse=false"  # or validation could take the three steps back
SCENES = f"{BRIEF} --data synthetic?length=3&size=[64,96]&texture_count=2 --set data.frame=[64,96]"
COMMANDS = {
    "supervise": f"supervise {SCENES} --network ladderflow",
    "pretrain_scratch": f"pretrain {CLIP}",
    "pretrain_finetune": f"pretrain {CLIP} --init shipped",
    "pretrain_paper": f"pretrain {CLIP} --recipe paper --network ladderflow",
    "distill_offline": f"distill {CLIP} {KEPT}",
    "distill_validated": f"distill {CLIP} --teacher ladderflow --student-init teacher --rounds 2",
    "distill_paper": f"distill {CLIP} {KEPT} --recipe paper",
    "distill_labels": f"distill {CLIP} {KEPT} --labels labels",
    "distill_drive": f"distill {BRIEF} {KEPT} --data drive --set student_steps=0 --set teacher_turn.camera=travels",
    "export": "export --network fastflownet --data clip -o export/network.mdflow",
}


def digest(arrays: Iterable[np.ndarray]) -> str:
    """A short hash of the arrays' bytes."""
    return hashlib.sha256(b"".join(one.tobytes() for one in arrays)).hexdigest()[:16]


def write_clips() -> None:
    """Write a pan over a photo with its flow files, and the start of the sample drive, into the working folder."""
    photo, drive = mdflow.open_dataset(str(DATA / "room.mp4"))[0].image1, mdflow.open_dataset(str(DATA / "drive.mp4"))
    for folder in "clip", "labels", "drive", "export":
        Path(folder).mkdir()
    for time in range(8):
        mdflow.write_image(f"clip/{time}.png", photo[40 - 2 * time :, 60 - 3 * time :][:96, :128])
        mdflow.write_image(f"drive/{time}.png", drive[time].image1)
    for time in range(7):
        mdflow.write_flow(f"labels/{time}.flo", np.full((96, 128, 2), (3, 2), np.float32))


def digest_of(name: str) -> str:
    """The digest of a preset's flow, or of the files that a command writes."""
    if name in PRESETS:
        return digest([mdflow.Predictor(speed=name)(mdflow.read_image("clip/0.png"), mdflow.read_image("clip/1.png"))])
    words = COMMANDS[name].split()
    with contextlib.redirect_stdout(said := io.StringIO()), contextlib.redirect_stderr(said):
        status = command(words if "-o" in words else [*words, "-o", name])
    if status:
        raise SystemExit(said.getvalue())
    weights = [load_file(file) for file in sorted(Path(name).glob("*.safetensors"))]
    exported = [np.fromfile(file, np.uint8) for file in Path(name).glob("network.mdflow")]
    return digest([*(one[key] for one in weights for key in sorted(one)), *exported])


def main() -> None:
    """Print a line for each name."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"default: all of {', '.join([*PRESETS, *COMMANDS])}")
    names = parser.parse_args().names or [*PRESETS, *COMMANDS]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        write_clips()
        for name in names:
            print(f"{name:20} {digest_of(name)}", flush=True)


if __name__ == "__main__":
    main()
