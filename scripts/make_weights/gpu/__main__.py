"""Train RAFT and FastFlowNet side by side on one GPU, on rendered scenes and on real video that this RAFT labels.

    python -m scripts.make_weights.gpu OUT --raft FILE --fastflownet FILE --videos CLIP... --minutes 20

Both go on from the given files, and without --fastflownet RAFT trains alone. Every half minute OUT gets their weights,
under a name for each fifth of the time. It needs nvcc, about 16 cores, and a GPU with bfloat16 and 80 GB. Without a GPU
it takes the same steps on small batches. It has been run only on a CPU; README.md describes the result.
"""

import argparse
import multiprocessing
import os
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import chain
from multiprocessing.queues import Queue
from pathlib import Path

import numpy as np
import torch
import torch._inductor.config

from mdflow.data.texture_bank import image_files, make_textures, photograph_texture
from mdflow.system.memory import keep_pages
from scripts.make_weights.gpu import fastflownet, raft, videos, workers
from scripts.make_weights.gpu.learner import Learner, Recipe
from scripts.make_weights.gpu.native import CUDA
from scripts.make_weights.gpu.pool import Pool, Source

RECIPES = {
    "raft": Recipe(
        raft.make_loss,
        frozen=(),
        rate=8e-4,
        weight_decay=0.08,
        sizes={(16, 256, 384): 36, (24, 192, 320): 20, (12, 192, 640): 13, (24, 320, 192): 9, (8, 352, 640): 22},
        shares=(0.4, 0.1, 0.04, 0.6),  # with half as many drives, a short training forgets real lanes
    ),
    "fastflownet": Recipe(
        fastflownet.make_loss,
        frozen=("up", "refinement"),
        rate=1.5e-3,
        weight_decay=0.03,
        sizes={(64, 192, 320): 37, (28, 288, 512): 22, (32, 192, 640): 13, (64, 320, 192): 10, (192, 96, 160): 15}
        | {(256, 64, 96): 3},
        shares=(0.24, 0.16, 0.12, 0.6),
    ),
}
PROCEDURAL = 320  # textures, beside two squares of each frame that `read_clip` writes
LABEL_STEPS, LABEL_PAIRS = 30, 4 if CUDA else 1  # RAFT labels so many pairs of video after so many of its steps
REPORT_SECONDS = 30
CPU_SIZES, CPU_RATE = {(2, 192, 288): 6, (2, 128, 416): 2, (2, 288, 160): 1}, 0.3  # the rate as a share of the GPU's
# RAFT's layers at half the frame's size, whose gradients would take a quarter of a step.
CPU_FROZEN = "features.conv1", "features.layer1", "context.conv1", "context.norm1", "context.layer1"


def parse(words: Sequence[str] | None) -> argparse.Namespace:
    """The command's arguments."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path)
    for name in RECIPES:
        parser.add_argument(f"--{name}", type=Path, required=name == "raft", metavar="FILE")
    parser.add_argument("--videos", type=Path, nargs="+", required=True, metavar="CLIP")
    parser.add_argument("--minutes", type=float, required=True, help="of training, without the time to start")
    parser.add_argument("--decay", type=float, default=0.7, help="the last share of the time, in which the rate falls")
    parser.add_argument("--label-from", type=float, default=0.3, help="the share of the time before RAFT labels video")
    parser.add_argument("--compile", action="store_true", help="fuse kernels by torch.compile, once for each size")
    parser.add_argument("--seed", type=int, default=0)
    return parser.parse_args(words)


def start_workers(textures: Path, seed: int) -> Queue:
    """The queue into which most cores render: two thirds of them drives, and the others the remaining scenes."""
    context = multiprocessing.get_context("spawn")
    queue = context.Queue(2000 if CUDA else 2)
    for number in range(max(len(os.sched_getaffinity(0)) - 3, 2)):
        source = Source.SCENES if number % 3 == 1 else Source.DRIVES
        context.Process(target=workers.fill, args=(queue, source, textures, 100 * seed + number), daemon=True).start()
    return queue


def make_pool(textures: Path, seed: int) -> Pool:
    """An empty pool in half of the GPU's memory."""
    files = image_files(textures) * 2
    with ThreadPoolExecutor() as threads:
        photos = threads.map(photograph_texture, np.random.default_rng(seed).spawn(len(files)), files)
        made = threads.map(partial(make_textures, 4), range(1000 * seed, 1000 * seed + PROCEDURAL // 4))
    return Pool([*photos, *chain(*made)], torch.cuda.mem_get_info()[0] / 2 if CUDA else 3e9)


def make_learner(name: str, start: Path, pool: Pool, seed: int, compiles: bool = False) -> Learner:
    """A network's learner, whose steps are recorded on a GPU. Rare sizes are never compiled."""
    recipe = RECIPES[name]
    if not CUDA:
        frozen = *recipe.frozen, *CPU_FROZEN
        return Learner(recipe._replace(sizes=CPU_SIZES, rate=CPU_RATE * recipe.rate, frozen=frozen), start, pool, seed)
    learner = Learner(recipe, start, pool, seed)
    for size, share in learner.recipe.sizes.items():
        learner.record(size, compiled=compiles and share > 5)
    return learner


def train(learners: dict[str, Learner], queue: Queue, clips: list[np.ndarray], arguments: argparse.Namespace) -> None:
    """Keep both networks' streams busy and the pool fresh, until the time is up."""
    student, rng = learners["raft"], np.random.default_rng(arguments.seed)
    start = reported = time.monotonic()
    labelled = 0
    while (progress := ((now := time.monotonic()) - start) / 60 / arguments.minutes) < 1:
        for learner in learners.values():
            learner.queue_step(min(1, 0.01 + (1 - progress) / arguments.decay))
        if queue.empty():
            time.sleep(0.0005)
        else:
            source, maps = queue.get()
            student.pool.add(source, torch.from_numpy(maps))
        if progress > arguments.label_from and student.steps >= labelled + LABEL_STEPS:
            videos.label(student.pool, clips, student.tensors(student.weights.average), rng, LABEL_PAIRS)
            labelled = student.steps
        if now > reported + REPORT_SECONDS:
            save(learners, arguments.out, now - start, f"_{int(5 * progress) + 1}")
            reported = now
    save(learners, arguments.out, now - start, "")


def save(learners: dict[str, Learner], out: Path, seconds: float, ending: str) -> None:
    """Print how far each network is, and write its weights."""
    for name, learner in learners.items():
        print(f"{seconds:.0f} s, {name}: {learner.report()}; pairs pooled: {learner.pool.added}", flush=True)
        learner.save(out / f"{name}{ending}.safetensors")


def configure_torch() -> None:
    """TF32 for the cost volume, no denormal numbers, and one quickly compiled form of each function for each size."""
    torch.set_float32_matmul_precision("high")
    torch.set_flush_denormal(True)
    torch._dynamo.config.recompile_limit = 64
    torch._inductor.config.triton.autotune_pointwise = False


def main(words: Sequence[str] | None = None) -> None:
    """Train both networks."""
    arguments = parse(words)
    configure_torch()
    keep_pages()
    (textures := arguments.out / "textures").mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor() as threads:
        clips = list(threads.map(partial(videos.read_clip, textures=textures), arguments.videos))
    queue, pool = start_workers(textures, arguments.seed), make_pool(textures, arguments.seed)
    learners = {
        name: make_learner(name, start, pool, len(RECIPES) * arguments.seed + place, arguments.compile)
        for place, name in enumerate(RECIPES)
        if (start := vars(arguments)[name])
    }
    train(learners, queue, clips, arguments)


if __name__ == "__main__":
    main()
