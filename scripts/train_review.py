"""Train the review on synthetic scenes: SPEED.safetensors in a folder, as mdflow/inference/weights has.

python scripts/train_review.py FOLDER [--speed SPEED ...] [--textures FOLDER]
"""

import argparse
from collections.abc import Iterator, Sequence
from pathlib import Path

import cv2
import numpy as np
import torch
from safetensors.numpy import load_file, save
from tqdm import trange

from mdflow import Predictor
from mdflow.data.augment.occluders import Labelled, cluttered, encoded, with_decoys
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.inference.presets import shipped_network
from mdflow.inference.refiner.pipeline import Review
from mdflow.inference.refiner.plans import PLANS, Step, weights_file
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from mdflow.training.refiner.missed_objects import with_intruder
from mdflow.training.refiner.train import Lesson, train_review

SIZE = (320, 448)
GRAY = 10  # one of so many hard scenes has no colour
ENCODED = 0.15  # the share of pairs that go through H.264
INTRUDED = 0.3  # the share of pairs with one to three intruders


def rendered(scenes: Synthetic) -> Iterator[Labelled]:
    """Two images, their flow (2,H,W) and where it is known, of each scene."""
    for index in trange(len(scenes), desc="scenes", disable=None):
        pair = scenes[index]
        assert pair.flow12 is not None  # it is rendered
        images = [pair.image1, pair.image2]
        if scenes.appearance and index % GRAY == 0:
            images = [cv2.cvtColor(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), cv2.COLOR_GRAY2RGB) for image in images]
        yield *images, np.ascontiguousarray(pair.flow12.transpose(2, 0, 1)), pair.known1


def pairs_of(count: int, textures: Path | None, seed: int) -> Iterator[Labelled]:
    """Pairs that the shipped networks have not seen: of six, three are hard, one has decoys too, two are cluttered."""
    sixth, rng = -(-count // 6), np.random.default_rng(seed)
    hard = rendered(Synthetic(
        4 * sixth, SIZE, (0.5, 56), 211 + seed, camera=0.5, hard=0.45, regular=0.05, filmed=0.2, still=0.03,
        textures=textures, texture_count=min(count, 256),
    ))  # fmt: skip
    clear = list(rendered(Synthetic(
        sixth, SIZE, (0.5, 10), 77 + seed, camera=0.6, hard=0.2, appearance=False,
        textures=textures, texture_count=min(count, 64),
    )))  # fmt: skip
    surfaces = [pair[0] for pair in clear]
    for index in range(count):
        pair = cluttered(clear[index // 6], surfaces, rng) if index % 3 == 1 else next(hard)
        if index % 6 == 2:
            pair = with_decoys(pair, surfaces, rng)
        yield encoded(pair, int(rng.integers(18, 32))) if rng.random() < ENCODED else pair


def lessons_of(pairs: Sequence[Labelled], speed: str, seed: int) -> Iterator[Lesson]:
    """Each pair with the flow that the network of a speed gives to the review; for "balanced" the finer FastFlowNet."""
    network = shipped_network(speed) if speed == "balanced" else None
    sketch, rng = Predictor(network, speed=speed, review=True).sketch, np.random.default_rng(seed)
    for one, two, truth, known in pairs:
        lesson = Lesson(Review(one, two, sketch(one, two)), truth, known)
        for _ in range(rng.integers(1, 4) if rng.random() < INTRUDED else 0):
            lesson = with_intruder(lesson, pairs[int(rng.integers(len(pairs)))][0], rng)
        yield lesson


def borrowed(speed: str, folder: Path) -> dict[Step, np.ndarray]:
    """The steps that the other speeds take from "balanced", in the folder or as shipped.

    Trained behind a coarse sketch they learn to distrust it, and erase fast things that it found in real frames.
    """
    if speed == "balanced":
        return {}
    path = weights_file("balanced", folder)
    weights = load_file(path if path.exists() else weights_file("balanced"))
    return {PLANS["balanced"][int(place)]: values for place, values in weights.items()}


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--speed", action="append", choices=PLANS, help="may be repeated (default: all)")
    parser.add_argument("--textures", type=Path, help="images for half of the surfaces, see video_textures.py")
    parser.add_argument("--pairs", type=int, default=1200, help="each takes up to 12 MB of memory")
    parser.add_argument("--steps", type=int, default=6000, help="of each vote; a settling takes a quarter")
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args(words)
    arguments.folder.mkdir(parents=True, exist_ok=True)
    pairs = list(pairs_of(arguments.pairs, arguments.textures, arguments.seed))
    for speed in sorted(arguments.speed or PLANS, key=lambda speed: speed != "balanced"):
        lessons = list(lessons_of(pairs, speed, arguments.seed))
        path, known = weights_file(speed, arguments.folder), borrowed(speed, arguments.folder)
        write_whole(path, save(train_review(PLANS[speed], lessons, arguments.steps, arguments.seed, known)))
        print(f"Wrote {path}.", flush=True)


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
