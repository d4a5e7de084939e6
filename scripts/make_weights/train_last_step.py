"""Train the last step behind the presets' FastFlowNet and their refiner, and behind FastFlowNet's head.

python -m scripts.make_weights.train_last_step FOLDER --network FILE --videos CLIP... [--start FILE] [--speed SPEED ...]

Writes FOLDER/last_step.safetensors, with the weights of the `head` and of each preset but `best`. The folder keeps the
scenes, so after a stop name only those that are left.
"""

import argparse
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import cast

import numpy as np
import torch
from safetensors.numpy import load_file, save
from tqdm import tqdm

from mdflow.inference.refiner.cells import Grid
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.head import HEAD, Head
from mdflow.networks.last_step import LastStep
from mdflow.networks.sizes import at_size
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from scripts.make_weights import video_textures
from scripts.make_weights.refiner.last_step import Example, example_of, last_step_loss
from scripts.make_weights.refiner.pipeline import Review
from scripts.make_weights.refiner.preset import before_last_step, behind_head
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, soap
from scripts.make_weights.students.last_step_scenes import scenes
from teachers import load

# Each starts from the one that it names, unless --start has its weights.
SPEEDS = {"balanced": "", "fast": "balanced", "fastest": "fast", "head": "balanced"}
BATCH = 4  # pairs


def trained(examples: Sequence[Example], start: np.ndarray | None, stage: Stage) -> np.ndarray:
    """The step's weights, in half precision."""
    torch.manual_seed(stage.seed)
    step, rng = LastStep(), np.random.default_rng(stage.seed)
    if start is not None:
        step.unpack(start)

    def losses() -> Losses:
        batch = (examples[index] for index in rng.integers(len(examples), size=BATCH).tolist())
        each = [last_step_loss(step, one.mirrored() if rng.random() < 0.5 else one) for one in batch]
        return {"loss": torch.stack(each).mean()}

    descend(losses, [soap(step)], stage)
    return rounded(step.packed())


def rounded(weights: np.ndarray) -> np.ndarray:
    """In half precision with a mantissa of 7 bits, which compresses better: the core's wheel stays below 5 MB."""
    bits = weights.astype(np.float16).view(np.uint16)
    return ((bits + 4) & 0xFFF8).view(np.float16)


def behind_heads(presets_network: Path) -> Callable[[Sequence[np.ndarray]], tuple[Review, Grid]]:
    """`behind_head` of the presets' and the general FastFlowNet by turns, at the scales that trainings choose.

    The head follows any weights that a user has trained. So the step may not count on one network's guesses.
    """
    files, rng = (presets_network, None), np.random.default_rng(0)
    networks = [load("fastflownet", file, head=True, fine_iterations=0, coarse_passes=None) for file in files]
    for network in networks:
        cast(Head, network.get_submodule(HEAD)).fit_to({})

    def start(images: Sequence[np.ndarray]) -> tuple[Review, Grid]:
        pixels = images[0][..., 0].size
        shrink = 4 if pixels > 1e6 else 1 if pixels < 7e4 or (pixels < 3e5 and rng.random() < 0.2) else 2
        return behind_head(cast(FastFlowNet, at_size(networks[rng.integers(2)], {"shrink": shrink})), images)

    return start


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--network", type=Path, required=True, metavar="FILE", help="the presets' FastFlowNet")
    parser.add_argument("--videos", type=Path, nargs="+", required=True, metavar="CLIP", help="none may be a drive")
    parser.add_argument("--start", type=Path, metavar="FILE", help="an earlier result to go on from")
    parser.add_argument("--speed", action="append", choices=SPEEDS, help="may be repeated (default: all)")
    parser.add_argument("--pairs", type=int, default=2425, help="each takes 4 MB of disk and 1 MB of memory")
    parser.add_argument("--minutes", type=float, default=4, help="of processor time, for each preset")
    parser.add_argument("--seed", type=int, default=31)
    arguments = parser.parse_args(words)
    folder, file = arguments.folder, arguments.folder / "last_step.safetensors"
    if not (folder / "textures").exists():
        video_textures.main([str(folder / "textures"), *map(str, arguments.videos)])
    given = {"videos": arguments.videos, "seed": arguments.seed, "minutes": arguments.minutes}
    stage = Stage(textures=folder / "textures", drives=folder / "drives", known=arguments.pairs // 4, **given)
    stage = stage.model_copy(update={"learning_rate": 3e-3, "decay": 0.8})
    network = load("fastflownet", arguments.network, shrink=2, fine_iterations=0, coarse_passes=0)
    starts, weights = load_file(arguments.start) if arguments.start else {}, load_file(file) if file.exists() else {}
    for speed in arguments.speed or SPEEDS:
        pairs = tqdm(scenes(stage, folder / "scenes", arguments.pairs), speed, arguments.pairs, disable=None)
        start = behind_heads(arguments.network) if speed == "head" else partial(before_last_step, network, speed)
        examples = [example_of(*start((pair.image1, pair.image2)), pair.flow12, pair.valid1) for pair in pairs]
        weights[speed] = trained(examples, starts.get(speed, weights.get(SPEEDS[speed])), stage)
        del examples
        write_whole(file, save(weights))
        print(f"Wrote the weights of {speed} to {file}.", flush=True)


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
