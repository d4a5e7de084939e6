"""The last stage of `balanced`'s refiner: all its steps learn together, dots and spots beside their usual scenes.

python scripts/train_on_noise.py FOLDER [--start FOLDER]

Writes FOLDER/balanced.safetensors. After a stop the same command goes on.
"""

import argparse
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import numpy as np

from mdflow.adaptation._learner import Learner
from mdflow.adaptation._turns import trained
from mdflow.adaptation._windows import read_video
from mdflow.config import _AdaptPresetsConfig, _recipe
from mdflow.data.augment.occluders import Labelled
from mdflow.data.sample import Sample
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner._stored import read_start, with_plan, write_trained
from mdflow.inference.refiner.plans import WEIGHTS
from mdflow.system.memory import keep_pages
from mdflow.system.settings import build
from mdflow.training._start import open_training_data
from mdflow.training.refiner._lessons import ADDED
from mdflow.training.refiner._noisy_pairs import dots_in_eddies, with_grain
from mdflow.training.refiner._pairs import pairs_of
from mdflow.training.refiner._plain_scenes import drifting_spots
from mdflow.training.runs.folder import open_run

SPEED = "balanced"
DOTS, GRAIN = 0.05, 0.08  # the share of all pairs, and of the rendered ones
_SPOTS = 0.25  # of all pairs
RATE = 2e-3
TRUST = 1.0  # the result lies this share of the way from the start to the trained weights
WATCHED = Path(__file__).parents[1] / "data" / "room.mp4"  # for the run folder's figures and panel alone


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


def main() -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--start", type=Path, default=WEIGHTS, help="of train_review.py (default: the shipped weights)")
    parser.add_argument("--pairs", type=int, default=400)
    parser.add_argument("--scenes", type=Path, help="the folder in which train_review.py kept its pairs")
    parser.add_argument("--steps", type=int, default=400)
    arguments = parser.parse_args()
    network, (plan, start) = Predictor(speed=SPEED).network, read_start(SPEED, arguments.start)
    network._refiners = {SPEED: with_plan(plan, start)}
    given = {"out": arguments.folder, "steps": arguments.steps, "device": "cpu", "data__sources": [str(WATCHED)]}
    config = build(
        _AdaptPresetsConfig, base=_recipe("adapt", "synthetic_pairs"), optimiser__learning_rate=RATE, **given
    )
    scenes = list(pairs_of(arguments.pairs, None, config.seed, arguments.scenes))
    video = read_video(config, open_training_data(config))
    assert video is not None  # the clip is long enough
    learner = Learner(AtSpeed(network, SPEED), partial(pair_of, scenes), first_place=1)
    with open_run(config, resume=True) as folder:
        end = trained(learner, "noise", config, video.validation(), folder, None).network._refiners[SPEED]
    weights = {place: first + TRUST * (end[place] - first) for place, first in start.items()}
    write_trained(SPEED, arguments.folder, plan, weights)


if __name__ == "__main__":
    keep_pages()
    main()
