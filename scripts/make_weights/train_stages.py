"""Train what follows the default's FastFlowNet: the candidate fusion, the head, the last step, and the confidence.

python -m scripts.make_weights.train_stages FOLDER --network FILE --videos CLIP...
    [--minutes FUSION HEAD LAST CONFIDENCE]

Each learns from what the stages before it make of a pair. All but the confidence go on from their weights. FOLDER gets
fastflownet_default.safetensors and stages.safetensors, which replace the shipped files of those names. It keeps the
scenes and what was learned, so after a stop give 0 minutes to the stages that are done.
"""

import argparse
from collections.abc import Iterator, Sequence
from itertools import cycle
from pathlib import Path
from typing import NamedTuple, cast

import numpy as np
import torch
from safetensors.numpy import load_file, save
from torch import Tensor

from mdflow.data.augment.head_crops import PooledExample, head_crops
from mdflow.inference.core.preset import CONFIDENCE, stage_weights
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.stages import FUSION, FUSION_WIDTH, LAST
from mdflow.networks.checkpoint import save_network
from mdflow.networks.head import HEAD, Head
from mdflow.networks.last_step import WIDTHS, LastStep, Layer
from mdflow.networks.mixing import mixed_weights
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.ops.last_step_evidence import CELL
from mdflow.stored.shipped import PRESET_NETWORK, PRESET_STAGES
from mdflow.system.memory import keep_pages
from mdflow.system.storage import write_whole
from mdflow.training.head import head_loss
from scripts.make_weights import video_textures
from scripts.make_weights.scenes.dataset import Scenes
from scripts.make_weights.scenes.pair import Pair
from scripts.make_weights.stages import confidence, fusion, last_step
from scripts.make_weights.stages.descent import descend
from scripts.make_weights.stages.head import make_example, mirrored
from scripts.make_weights.stages.inputs import StageInputs
from scripts.make_weights.stages.scenes import list_kinds, scenes
from teachers import load

SHARES = {"balanced": 0.66, "fast": 0.22, "fastest": 0.12}  # of the pairs
CONFIDENCES = 3  # logits that learn along with the last step: for its cells of 8, of 16 and of 32 pixels
NEW_FUSION, NEW_LAST = 0.4, 0.35  # the shares of the trained weights in the fusion and the last step that are kept
FUSION_FACTORS = {"waiting": 8}  # on the loss of a kind of pair; without it a standing road moves with a crossing car
CROPS, PAIRS = 3, 4  # of a batch for the head, and for the last step


class Lesson(NamedTuple):
    """A pair for a preset, with the true flow (H,W,2) and each pixel's weight (H,W) in half precision."""

    speed: str
    images: tuple[np.ndarray, np.ndarray]
    truth: np.ndarray
    weight: np.ndarray


Inputs = Iterator[tuple[list[Grid], np.ndarray, np.ndarray]]  # a stage's of each pair, with its truth and weight


def make_lesson(pair: Pair, rng: np.random.Generator) -> Lesson:
    """The pair with one of the presets."""
    speed = str(rng.choice(list(SHARES), p=list(SHARES.values())))
    truth = np.where(pair.valid1[..., None] > 0, pair.flow12, 0)
    return Lesson(speed, (pair.image1, pair.image2), truth.astype(np.float16), pair.valid1.astype(np.float16))


def train_fusion(inputs: Inputs, old: np.ndarray, minutes: float, rng: np.random.Generator) -> np.ndarray:
    """A mix of the fusion's new and old weights. The new ones alone take very small things for their background."""
    parts = []
    for ((grid,), truth, weight), (kind, _) in zip(inputs, cycle(list_kinds())):
        part = fusion.draw_examples(grid, truth, weight, rng)
        parts.append(part._replace(weights=FUSION_FACTORS.get(kind, 1) * part.weights))
    evidence, errors, counts = (torch.cat(column) for column in zip(*parts, strict=True))
    scorer = fusion.Scorer(evidence[:: len(evidence) // 10_000 + 1].float(), FUSION_WIDTH)
    scorer.unpack(old)

    def loss() -> Tensor:
        batch = torch.randint(len(evidence), (fusion.BATCH,))
        return fusion.fusion_loss(scorer, evidence[batch], errors[batch], counts[batch]).mean()

    descend(FUSION, loss, scorer, minutes)
    return np.asarray(NEW_FUSION * scorer.packed() + (1 - NEW_FUSION) * old)


def train_head(head: Head, inputs: Inputs, minutes: float, rng: np.random.Generator) -> None:
    """Train the head's variational steps together, on crops, and keep the mean of their new and old weights.

    The new ones alone have learned from still scenes to take faint motion for none.
    """
    old = {name: one.clone() for name, one in head.steps.state_dict().items()}
    examples = [PooledExample(make_example(*one), torch.device("cpu")) for one in inputs]

    def loss() -> Tensor:
        chosen = [examples[index] for index in rng.integers(len(examples), size=CROPS)]
        return head_loss(head, mirrored(head_crops(chosen, rng), rng))

    descend(HEAD, loss, head.steps, minutes)
    head.steps.load_state_dict(mixed_weights(head.steps.state_dict(), old, 0.5))
    head.half().float().requires_grad_(False)


def train_last_step(step: LastStep, inputs: Inputs, minutes: float, rng: np.random.Generator) -> None:
    """Train the last step. A layer for the confidence learns along with it, so that its features serve that too.

    The step keeps a mix of its new and old weights. The new ones alone let noise move, and blur particles.
    """
    examples = [
        (last_step.make_example(grids, truth, weight), min(grids[0].cell // (2 * CELL), CONFIDENCES - 1))
        for grids, truth, weight in inputs
    ]
    layer = Layer(WIDTHS[0], CONFIDENCES, slope=1)
    torch.nn.init.zeros_(layer.weight)

    def loss_of(example: last_step.Example, logit: int) -> Tensor:
        example = example.mirrored() if rng.random() < 0.5 else example
        return last_step.last_step_loss(step, example, lambda features: layer(features)[:, logit, None])

    def loss() -> Tensor:
        batch = (examples[index] for index in rng.integers(len(examples), size=PAIRS))
        return torch.stack([loss_of(*one) for one in batch]).mean()

    old = step.packed().copy()
    descend(LAST, loss, torch.nn.ModuleList([step, layer]), minutes)
    step.unpack(last_step.rounded(NEW_LAST * step.packed() + (1 - NEW_LAST) * old)).requires_grad_(False)


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--network", type=Path, required=True, metavar="FILE", help="a FastFlowNet for shrunk frames")
    parser.add_argument("--videos", type=Path, nargs="+", required=True, metavar="CLIP", help="for textures")
    parser.add_argument("--pairs", type=int, default=1936, help="each takes 4 MB of disk")
    parser.add_argument("--minutes", type=float, nargs=4, default=(2, 14, 7, 3), help="of processor time, for each")
    parser.add_argument("--seed", type=int, default=31)
    arguments = parser.parse_args(words)
    folder, (fusion_minutes, head_minutes, last_minutes, confidence_minutes) = arguments.folder, arguments.minutes
    if not (folder / "textures").exists():
        video_textures.main([str(folder / "textures"), *map(str, arguments.videos)])
    model_file, stages_file = folder / PRESET_NETWORK.name, folder / PRESET_STAGES.name
    head = cast(Head, load("fastflownet", model_file if model_file.exists() else PRESET_NETWORK).get_submodule(HEAD))
    network = cast(ScaledFastFlowNet, load("fastflownet", arguments.network, head=False, coarse_passes=None))
    stored, last = load_file(stages_file if stages_file.exists() else PRESET_STAGES), cast(LastStep, head.last())
    network._set_head(True, head)
    network.options["head"] = True

    def make_inputs(name: str) -> StageInputs:
        weights = stage_weights(head, stored[FUSION], np.concatenate([last.packed(), stored[CONFIDENCE]]))
        return StageInputs(network, weights, name)

    def read_lessons() -> Iterator[Lesson]:
        presets = np.random.default_rng([arguments.seed, 1])  # a pair has the same preset for every stage
        return (make_lesson(pair, presets) for pair in scenes(source, folder / "scenes"))

    def compute_inputs(name: str) -> Inputs:
        inputs_of = make_inputs(name)
        return ((inputs_of(speed, images), truth, weight) for speed, images, truth, weight in read_lessons())

    def write() -> None:
        save_network(model_file, network, half=True)
        write_whole(stages_file, save(stored))

    torch.manual_seed(arguments.seed)
    rng = np.random.default_rng(arguments.seed)
    source = Scenes(folder / "textures", arguments.seed, arguments.pairs)
    if fusion_minutes:
        stored[FUSION] = train_fusion(compute_inputs(FUSION), stored[FUSION], fusion_minutes, rng)
        write()
    if head_minutes:
        train_head(head, compute_inputs("head/0"), head_minutes, rng)
        write()
    if last_minutes:
        train_last_step(last, compute_inputs(LAST), last_minutes, rng)
        write()
    if confidence_minutes:
        sample = confidence.Sampler(last, make_inputs(LAST), rng)
        examples = [one for _, images, truth, weight in read_lessons() for one in sample(images, truth, weight)]
        stored[CONFIDENCE] = confidence.train_confidence(examples, confidence_minutes, rng)
    write()
    print(f"Wrote {model_file} and {stages_file}.")


if __name__ == "__main__":
    keep_pages()
    torch.set_flush_denormal(True)  # the shares of hopeless candidates would slow every step
    main()
