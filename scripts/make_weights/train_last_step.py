"""Train the last step of the head with which `distill` starts; train_stages.py trains that of the default.

python -m scripts.make_weights.train_last_step FOLDER --network FILE --videos CLIP... [--start FILE]

Writes FOLDER/last_step.safetensors. The folder keeps the scenes.
"""

import argparse
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import cast

import numpy as np
import torch
from safetensors.numpy import load_file, save
from tqdm import tqdm

from mdflow.inference.refiner.cells import Grid
from mdflow.networks.head import HEAD, Head
from mdflow.networks.last_step import LastStep
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import at_size
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from scripts.make_weights import video_textures
from scripts.make_weights.refiner.last_step import Example, example_of, last_step_loss, rounded
from scripts.make_weights.refiner.pipeline import Review
from scripts.make_weights.refiner.preset import behind_head
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, soap
from scripts.make_weights.students.last_step_scenes import scenes
from teachers import load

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
        return behind_head(cast(ScaledFastFlowNet, at_size(networks[rng.integers(2)], {"shrink": shrink})), images)

    return start


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--network", type=Path, required=True, metavar="FILE", help="the presets' FastFlowNet")
    parser.add_argument("--videos", type=Path, nargs="+", required=True, metavar="CLIP", help="none may be a drive")
    parser.add_argument("--start", type=Path, metavar="FILE", help="an earlier result to go on from")
    parser.add_argument("--pairs", type=int, default=2425, help="each takes 4 MB of disk and 1 MB of memory")
    parser.add_argument("--minutes", type=float, default=4, help="of processor time")
    parser.add_argument("--seed", type=int, default=31)
    arguments = parser.parse_args(words)
    folder, file = arguments.folder, arguments.folder / "last_step.safetensors"
    if not (folder / "textures").exists():
        video_textures.main([str(folder / "textures"), *map(str, arguments.videos)])
    given = {"videos": arguments.videos, "seed": arguments.seed, "minutes": arguments.minutes}
    stage = Stage(textures=folder / "textures", drives=folder / "drives", known=arguments.pairs // 4, **given)
    stage = stage.model_copy(update={"learning_rate": 3e-3, "decay": 0.8})
    pairs = tqdm(scenes(stage, folder / "scenes", arguments.pairs), "pairs", arguments.pairs, disable=None)
    start = behind_heads(arguments.network)
    examples = [example_of(*start((pair.image1, pair.image2)), pair.flow12, pair.valid1) for pair in pairs]
    weights = trained(examples, load_file(arguments.start)["head"] if arguments.start else None, stage)
    write_whole(file, save({"head": weights}))
    print(f"Wrote {file}.", flush=True)


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
