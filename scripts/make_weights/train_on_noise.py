"""The last stage of `balanced`'s refiner: all its steps learn together, dots and spots beside their usual scenes.

python -m scripts.make_weights.train_on_noise FOLDER [--start FOLDER]

Writes FOLDER/balanced.safetensors. After a stop the same command goes on.
"""

import argparse
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import numpy as np

from mdflow.config import OptimiserConfig, RunConfig
from mdflow.data import open_dataset
from mdflow.data.sample import Sample
from mdflow.evaluation.examine import Examination, Examiner
from mdflow.inference.matching import shipped_network
from mdflow.inference.refiner.plans import WEIGHTS
from mdflow.networks.network import FlowNetwork
from mdflow.system.memory import keep_pages
from mdflow.training.loop import train
from mdflow.training.optimiser import make_optimiser
from mdflow.training.runs.folder import open_run
from scripts.make_weights.refiner.files import read_start, with_plan, write_trained
from scripts.make_weights.refiner.lessons import ADDED
from scripts.make_weights.refiner.noisy_pairs import dots_in_eddies, with_grain
from scripts.make_weights.refiner.occluders import Labelled
from scripts.make_weights.refiner.pairs import pairs_of
from scripts.make_weights.refiner.plain_scenes import drifting_spots
from scripts.make_weights.refiner.whole_preset import Learner, WithNetwork, losses

SPEED = "balanced"
DOTS, GRAIN = 0.05, 0.08  # the share of all pairs, and of the rendered ones
_SPOTS = 0.25  # of all pairs
OPTIMISER = OptimiserConfig(
    learning_rate=2e-3, orthogonal=True, weight_decay=0, clip=0.1, warm_up=0.05, constant=0.05, final=0, ema=0.9
)
TRUST = 1.0  # the result lies this share of the way from the start to the trained weights


def pair_of(scenes: Sequence[Labelled], number: int) -> Sample:
    """The pair of a step."""
    rng = np.random.default_rng(number)
    if (kind := rng.random()) < DOTS + _SPOTS:
        pair = dots_in_eddies(rng) if kind < DOTS else drifting_spots(rng)
    else:
        pair = scenes[number % len(scenes)]
        for add, share in (*ADDED, (with_grain, GRAIN)):
            pair = add(pair, rng) if rng.random() < share else pair
    return Sample(str(number), pair[0], pair[1], pair[2].transpose(1, 2, 0).astype(np.float32), pair[3])


def examine(learner: FlowNetwork) -> Examination:
    """The figures and the panel for the run folder, on a synthetic pair."""
    assert isinstance(learner, Learner)
    return Examiner(open_dataset("synthetic", length=1, texture_count=4), 1)(learner.preset())


def main() -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--start", type=Path, default=WEIGHTS, help="weights of train_refiner.py (default: shipped)")
    parser.add_argument("--pairs", type=int, default=400)
    parser.add_argument("--scenes", type=Path, help="the folder in which train_refiner.py kept its pairs")
    parser.add_argument("--steps", type=int, default=400)
    arguments = parser.parse_args()
    network, (plan, start) = shipped_network(SPEED, "ladderflow"), read_start(SPEED, arguments.start)
    network._refiners = {SPEED: with_plan(plan, start)}
    steps = arguments.steps
    config = RunConfig(out=arguments.folder, steps=steps, score_every=steps, device="cpu", optimiser=OPTIMISER)
    scenes = list(pairs_of(arguments.pairs, None, config.seed, arguments.scenes))
    learner = Learner(WithNetwork(network, SPEED), partial(pair_of, scenes), first_place=1)
    step, stream = lambda batch, _: losses(learner, batch), partial(learner.batches, config.batch_size)
    optimiser = make_optimiser(learner.steps, OPTIMISER)
    with open_run(config, resume=True) as folder:
        train(learner, step, stream, examine, config, steps, folder, "noise", optimiser=optimiser)
    end = learner.preset().network._refiners[SPEED]
    weights = {place: first + TRUST * (end[place] - first) for place, first in start.items()}
    write_trained(SPEED, arguments.folder, weights)


if __name__ == "__main__":
    keep_pages()
    main()
