"""How much a flow changes from pair to pair where the scene's does not, alone and with the flow of the pair before.

python -m benchmarks.flicker [--films 12] [--seed 0]

Flicker is the mean change, in pixels, of the error of a point that is followed along its true flow, in synthetic films.
"""

import argparse
import time
from collections.abc import Sequence
from itertools import pairwise

import numpy as np

from mdflow import Predictor
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample
from mdflow.inference.presets import PRESETS
from mdflow.ops.directions import warp
from mdflow.reports.tables import text_table
from teachers import load

PAIRS = 4  # of a film


def measure(predict: Predictor, as_video: bool, film: Sequence[Sample]) -> tuple[float, float, float]:
    """Flicker, EPE and the processor's seconds for the pairs of one film."""
    frames, began = [film[0].image1, *(pair.image2 for pair in film)], time.process_time()
    flows = [pair.flow for pair in predict.video(frames)] if as_video else [predict(*two) for two in pairwise(frames)]
    seconds = time.process_time() - began
    errors = [(flow - pair.flow12) * pair.known1[..., None] for flow, pair in zip(flows, film, strict=True)]
    changes = [
        (warp(later, pair.flow12) - earlier)[pair.visible1]
        for (earlier, later), pair in zip(pairwise(errors), film, strict=False)
    ]
    flicker, error = (float(np.linalg.norm(np.concatenate(each), axis=-1).mean()) for each in (changes, errors))
    return flicker, error, seconds


def main() -> None:
    """Print a row for DIS, and two for each speed."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--films", type=int, default=12)
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args()
    scenes = Synthetic(arguments.films, motion=(1, 12), seed=900 + arguments.seed, frames=PAIRS + 1, texture_count=24)
    films = [[scenes[PAIRS * film + pair] for pair in range(PAIRS)] for film in range(arguments.films)]
    ways = {"dis": (Predictor(load("dis")), False)}
    for speed in PRESETS:
        ways |= {speed: (Predictor(speed=speed), False), f"{speed}, in a film": (Predictor(speed=speed), True)}
    figures = np.mean([[measure(*way, film) for way in ways.values()] for film in films], axis=0)
    rows = [[name, *(f"{one:.3f}" for one in row)] for name, row in zip(ways, figures, strict=True)]
    print(text_table(["way", "flicker px", "EPE px", "s a film"], rows))


if __name__ == "__main__":
    main()
