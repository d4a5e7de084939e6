"""Train what follows the default's FastFlowNet: the candidate fusion, the head, and the last step with the confidence.

python -m scripts.make_weights.train_stages FOLDER --network FILE --videos CLIP... [--minutes FUSION HEAD LAST]

Each learns from what the stages before it make of a pair, and goes on from its shipped weights. FOLDER gets
fastflownet.safetensors and stages.safetensors, to be copied to mdflow/inference/weights/. It keeps the scenes and what
was learned, so after a stop give 0 minutes to the stages that are done.
"""

import argparse
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple, cast

import numpy as np
import torch
from safetensors.numpy import load_file, save
from torch import Tensor

from mdflow.inference.core.preset import CONFIDENCE, stage_weights
from mdflow.inference.presets import DEFAULT
from mdflow.inference.refiner.plans import Settle, Step, Vote
from mdflow.inference.refiner.stored import Weights
from mdflow.inference.setup import PRESET_NETWORK, PRESET_STAGES
from mdflow.inference.stages import FUSION, LAST
from mdflow.kernels.variational import EVIDENCE
from mdflow.networks.checkpoint import save_network
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.head import HEAD, STEPS, Head, HeadStep
from mdflow.networks.last_step import WIDTHS, LastStep, Layer
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from scripts.make_weights import video_textures
from scripts.make_weights.refiner import last_step, train
from scripts.make_weights.refiner.pipeline import Review
from scripts.make_weights.refiner.preset import CELL, PresetRun
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, soap
from scripts.make_weights.students.drives import Pair
from scripts.make_weights.students.last_step_scenes import scenes
from teachers import load

SHARES = {"balanced": 0.66, "fast": 0.22, "fastest": 0.12}  # of the pairs
CONFIDENCES = 3  # logits: for the last step's cells of 8, of 16 and of 32 pixels; as in core/src/network.h
ALONE = 0.15  # the share of the default's pairs on which the head follows the network at once, as it does on a GPU
PATCH, PATCHES, AT_ONCE = 32, 4, 8  # for a variational step: cells a side, how many such of a pair, and in a batch
POWER, FLOOR = 0.8, 0.2  # of an error in pixels; and what is added to a pair's, so that no nearly exact one decides
PAIRS, NEW_LAST = 4, 0.4  # for the last step: of a batch, and the share of the trained weights in those that are kept


class Lesson(NamedTuple):
    """A preset under way on a pair, with the true flow (H,W,2) and each pixel's weight (H,W) in half precision."""

    run: PresetRun
    truth: np.ndarray
    weight: np.ndarray


def lesson_of(pair: Pair, network: FastFlowNet, weights: Weights, rng: np.random.Generator) -> Lesson:
    """The network's flow of a pair, in one of the presets."""
    speed = str(rng.choice(list(SHARES), p=list(SHARES.values())))
    run = PresetRun(network, speed, (pair.image1, pair.image2), weights)
    if speed == DEFAULT and rng.random() < ALONE:
        run.leave_out_search()
    truth = np.where(pair.valid1[..., None] > 0, pair.flow12, 0)
    return Lesson(run, truth.astype(np.float16), pair.valid1.astype(np.float16))


def brought_to(name: str, lessons: Sequence[Lesson], weights: Weights) -> Iterator[tuple[Lesson, Step]]:
    """Each lesson that has a stage with the weights of this name, just before the first one; and that stage's step."""
    for lesson in (one for one in lessons if any(stage.weights == name for stage in one.run.stages)):
        yield lesson, lesson.run.run_until(name, weights)
        lesson.run.review.forget_images()


def train_fusion(lessons: Sequence[Lesson], weights: Weights, stage: Stage) -> np.ndarray:
    """The fusion's new weights."""
    rng, parts = np.random.default_rng(stage.seed), []
    for (run, truth, weight), vote in brought_to(FUSION, lessons, weights):
        assert isinstance(vote, Vote)
        counts = last_step.weighted_truth(truth, weight, vote.cell)[1]
        lesson = train.Lesson(run.review, truth.transpose(2, 0, 1), weight > 0)
        parts.append(train.examples_of(lesson, vote, 600, rng, counts / (counts.mean() + 1e-6)))
    evidence, errors, counts = (torch.cat(column) for column in zip(*parts, strict=True))
    scorer = train.Scorer(evidence[:: len(evidence) // 10_000 + 1].float(), cast(Vote, vote).hidden)
    scorer.unpack(weights[FUSION])

    def losses() -> Losses:
        batch = torch.randint(len(evidence), (2 * train.BATCH,))
        return {FUSION: train.fusion_loss(scorer, evidence[batch], errors[batch], counts[batch]).mean()}

    descend(losses, [soap(scorer)], stage)
    return scorer.packed()


def patches_of(review: Review, step: Settle, lesson: Lesson, rng: np.random.Generator) -> list[Tensor]:
    """Parts (C,PATCH,PATCH) of what a variational step gets: evidence, flow, truth, and how much each cell counts.

    The flows are in pixels, and less the local planes' flow. The counts give each pair about the same loss.
    """
    flow, planar = review.on(step.cell, review.flow), review._planar(step.cell)
    truth, counts = last_step.weighted_truth(lesson.truth, lesson.weight, step.cell)
    error = (counts * np.linalg.norm(step.cell * flow - truth, axis=0) ** POWER).sum()
    counts *= step.cell**POWER * counts.size / (error + FLOOR * counts.sum() + 1e-6)
    evidence = review.overlay(step.cell, flow, planar).evidence()
    maps = evidence, flow - planar, truth / step.cell - planar, counts[None]
    room = np.maximum(np.array(counts.shape) - PATCH, 0)
    corners = rng.integers(-PATCH // 4, room + PATCH // 4, (PATCHES, 2)).clip(0, room)  # or the rim would be rare
    cut = [
        np.concatenate([one[:, y : y + PATCH, x : x + PATCH] for one in maps]) for y, x in np.unique(corners, axis=0)
    ]
    return [torch.from_numpy(one) for one in cut]


def train_head_step(name: str, step: HeadStep, lessons: Sequence[Lesson], weights: Weights, stage: Stage) -> None:
    """Train one variational step on patches of what it gets wherever a preset takes it."""
    rng, patches = np.random.default_rng(stage.seed), defaultdict[torch.Size, list[Tensor]](list)
    for lesson, _ in brought_to(name, lessons, weights):
        for review, taken in lesson.run.uses_of(name, weights):
            for patch in patches_of(review, cast(Settle, taken), lesson, rng):
                patches[patch.shape].append(patch)
    groups = [alike for alike in patches.values() for _ in alike]  # small frames give smaller patches

    def losses() -> Losses:
        alike = groups[rng.integers(len(groups))]
        batch = torch.stack([alike[index] for index in rng.choice(len(alike), min(AT_ONCE, len(alike)), False)], 1)
        evidence, flow, truth, counts = batch.split([sum(EVIDENCE), 2, 2, 1])
        errors = ((step(evidence, flow) - truth).square().sum(0) + 1e-5).pow(POWER / 2)
        return {name: (counts * errors).sum() / (AT_ONCE * PATCH**2)}

    descend(losses, [soap(step)], stage)
    step.half().float().requires_grad_(False)


def train_last_step(step: LastStep, lessons: Sequence[Lesson], weights: Weights, stage: Stage) -> np.ndarray:
    """Train the last step, and return the weights of its layer for the confidence.

    The step keeps a mix of its new and old weights. The new ones alone let noise move, and blur particles.
    """
    examples = [
        (last_step.example_of(run.review, run.first, truth, weight), min(run.first.cell // (2 * CELL), CONFIDENCES - 1))
        for (run, truth, weight), _ in brought_to(LAST, lessons, weights)
    ]
    rng, layer = np.random.default_rng(stage.seed), Layer(WIDTHS[0], CONFIDENCES, slope=1)
    torch.nn.utils.vector_to_parameters(torch.tensor(weights[CONFIDENCE]).float(), layer.parameters())

    def loss_of(example: last_step.Example, logit: int) -> Tensor:
        example = example.mirrored() if rng.random() < 0.5 else example
        return last_step.last_step_loss(step, example, lambda features: layer(features)[:, logit, None])

    def losses() -> Losses:
        batch = (examples[index] for index in rng.integers(len(examples), size=PAIRS))
        return {LAST: torch.stack([loss_of(*one) for one in batch]).mean()}

    old = step.packed().copy()
    descend(losses, [soap(step, layer)], stage)
    step.unpack(last_step.rounded(NEW_LAST * step.packed() + (1 - NEW_LAST) * old)).requires_grad_(False)
    return torch.cat([one.detach().flatten() for one in layer.parameters()]).half().numpy()


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--network", type=Path, required=True, metavar="FILE", help="a FastFlowNet for shrunk frames")
    parser.add_argument("--videos", type=Path, nargs="+", required=True, metavar="CLIP", help="none may be a drive")
    parser.add_argument("--pairs", type=int, default=1936, help="each takes 4 MB of disk and 8 MB of memory")
    parser.add_argument("--minutes", type=float, nargs=3, default=(2, 8, 10), help="of processor time for each stage")
    parser.add_argument("--seed", type=int, default=31)
    arguments = parser.parse_args(words)
    folder, (fusion_minutes, head_minutes, last_minutes) = arguments.folder, arguments.minutes
    if not (folder / "textures").exists():
        video_textures.main([str(folder / "textures"), *map(str, arguments.videos)])
    model_file, stages_file = folder / PRESET_NETWORK.name, folder / PRESET_STAGES.name
    head = cast(Head, load("fastflownet", model_file if model_file.exists() else PRESET_NETWORK).get_submodule(HEAD))
    network = cast(FastFlowNet, load("fastflownet", arguments.network, head=False, coarse_passes=None))
    stored, last = load_file(stages_file if stages_file.exists() else PRESET_STAGES), cast(LastStep, head.last())
    network._set_head(True, head)
    network.options["head"] = True

    def weights() -> Weights:
        return stage_weights(head, stored[FUSION], last.packed()) | {CONFIDENCE: stored[CONFIDENCE]}

    def stage(minutes: float, rate: float = 3e-3) -> Stage:
        return sources.model_copy(update={"minutes": minutes, "learning_rate": rate, "decay": 0.9})

    def write() -> None:
        save_network(model_file, network, half=True)
        write_whole(stages_file, save(stored))

    # Its drives have other numbers than nearly all of those that the network has learned from.
    sources = Stage(textures=folder / "textures", drives=folder / "drives", known=8000, seed=arguments.seed)
    sources = sources.model_copy(update={"videos": arguments.videos})
    torch.manual_seed(arguments.seed)
    rng, first = np.random.default_rng(arguments.seed), weights()
    lessons = [lesson_of(pair, network, first, rng) for pair in scenes(sources, folder / "scenes", arguments.pairs)]
    if fusion_minutes:
        stored[FUSION] = train_fusion(lessons, weights(), stage(fusion_minutes))
        write()
    for number, step in enumerate(head.steps if head_minutes else ()):
        train_head_step(f"head/{number}", cast(HeadStep, step), lessons, weights(), stage(head_minutes / len(STEPS)))
        write()
    if last_minutes:
        stored[CONFIDENCE] = train_last_step(last, lessons, weights(), stage(last_minutes, 1.5e-3))
    write()
    print(f"Wrote {model_file} and {stages_file}.")


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
