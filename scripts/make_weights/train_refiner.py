"""Train the review on synthetic scenes: SPEED.safetensors in a folder, as mdflow/inference/weights has.

python -m scripts.make_weights.train_refiner FOLDER [--speed SPEED ...] [--textures FOLDER] [--start FOLDER]
    [--scenes FOLDER]

A preset's steps start from those of the faster presets in the folder, so train those first.
After a stop the same command goes on behind the last step that was learned; name only the speeds that are left.
"""

import argparse
from collections.abc import Mapping, Sequence
from pathlib import Path

import numpy as np
import torch
from safetensors.numpy import load_file, save

from mdflow.inference.refiner.plans import PLANS, Step, weights_file
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from scripts.make_weights.refiner.files import read_start, shared_steps, write_trained
from scripts.make_weights.refiner.lessons import lessons_of
from scripts.make_weights.refiner.pairs import pairs_of
from scripts.make_weights.refiner.train import trained_steps, with_weights


def averaged(trained: Mapping[str, np.ndarray], start: Mapping[str, np.ndarray]) -> dict[str, np.ndarray]:
    """The weights halfway from their start to where a training took them; those of added candidates as trained.

    The trained ones alone trust a light network too much, and leave up to a tenth more of its error.
    """
    weights = {place: values.copy() for place, values in trained.items()}
    for place, first in start.items():
        common = min(len(first), len(weights[place]))
        weights[place][:common] = (weights[place][:common] + first[:common]) / 2
    return weights


def _earlier_presets(speed: str, folder: Path) -> dict[str, tuple[tuple[Step, ...], dict[str, np.ndarray]]]:
    """The plans and weights that a folder has for the presets that are faster than this one."""
    faster = list(PLANS)[: list(PLANS).index(speed)]
    return {other: read_start(other, folder) for other in faster if weights_file(other, folder).exists()}


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--speed", action="append", choices=PLANS, help="may be repeated (default: all)")
    parser.add_argument("--textures", type=Path, help="images for half of the surfaces, see video_textures.py")
    parser.add_argument("--start", type=Path, help="weights to go on from, place by place, and to average with")
    parser.add_argument("--keep", type=int, default=0, help="so many first steps keep the weights of --start")
    parser.add_argument("--scenes", type=Path, help="a folder that keeps the pairs for later runs, 2 MB each")
    parser.add_argument("--pairs", type=int, default=810, help="each takes 4 MB of memory, for best 12")
    parser.add_argument("--steps", type=int, default=5000, help="of each vote; a settling takes a quarter")
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args(words)
    speeds = arguments.speed or list(PLANS)
    starts = {speed: read_start(speed, arguments.start) if arguments.start else (PLANS[speed], {}) for speed in speeds}
    arguments.folder.mkdir(parents=True, exist_ok=True)
    pairs = list(pairs_of(arguments.pairs, arguments.textures, arguments.seed, arguments.scenes))
    for speed, (plan, start) in starts.items():
        path = weights_file(speed, arguments.folder)
        begun = path.with_suffix(".begun")
        kept = {place: values for place, values in start.items() if int(place) < arguments.keep}
        earlier = _earlier_presets(speed, arguments.folder)
        if speed == "best" and "balanced" in earlier:
            kept = shared_steps(plan, *earlier["balanced"])[1] | kept
        learned = [step for other in earlier.values() for step in with_weights(*other)]
        kept |= load_file(begun) if begun.exists() else {}
        lessons = list(lessons_of(pairs, speed, arguments.seed))
        for weights in trained_steps(plan, lessons, arguments.steps, arguments.seed, kept, start, learned):
            write_whole(begun, save(weights))
        write_trained(speed, arguments.folder, averaged(load_file(begun), start))
        begun.unlink()
        del lessons
        print(f"Wrote {path}.", flush=True)


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
