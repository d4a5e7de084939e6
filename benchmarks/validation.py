"""Whether the validation of `adapt` keeps the weights that gained in truth, and refuses those that lost.

    python -m benchmarks.validation CAMERA... [--seed 0]

Cameras as for benchmarks.cameras. On each, LadderFlow is trained well, on two kinds of wrong labels and at a ruinous
rate. Weights at three distances from the start are then judged alone, as its plain network is, and within `balanced`.
"""

import argparse
import copy
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.adaptation._distilling import Distiller
from mdflow.adaptation._plan import turns_of
from mdflow.adaptation._result import CLEARLY
from mdflow.adaptation._turns import with_weights
from mdflow.config import _AdaptPresetsConfig
from mdflow.data import open_dataset
from mdflow.data.sample import Sample
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference._setup import PRESET_NETWORK
from mdflow.networks._mixing import mixed_weights
from mdflow.reports.tables import text_table
from mdflow.system.settings import build
from mdflow.training.pseudo_labels._offline import masked
from mdflow.training.runs.folder import RunFolder
from teachers import load

# Steps, adapt's learning rate, and the factor and the pixels by which the labels are wrong.
TRAININGS = {
    "right labels": (150, 5e-3, 1.0, 0.0),
    "labels too short": (30, 5e-3, 0.8, 0.0),
    "labels shifted": (30, 5e-3, 1.0, 2.0),
    "ruinous rate": (15, 0.1, 1.0, 0.0),
}
DISTANCES = 0.3, 0.6, 1.0
CLEAR = 0.05  # a change of the true error


def spoilt(factor: float, shift: float, *arguments: Any) -> Sample:
    """A masked pair whose flow is wrong."""
    pair = masked(*arguments)
    return replace(pair, flow12=factor * pair.flow12 + shift, flow21=factor * pair.flow21 - shift)


def verdicts(camera: Path, seed: int) -> Iterator[tuple[str, str, float, bool]]:
    """For each set of weights and rule: their names, the change of the true error, and whether they are kept."""
    video, test, validation = open_dataset(str(camera / "clips")), pairs_at(str(camera / "test")), None
    start, preset = load("ladderflow", PRESET_NETWORK), AtSpeed(Predictor(speed="balanced").network, "balanced")
    alone, refined = (error(from_frames(Predictor(one)), test) for one in (start, preset))
    for training, (steps, rate, *wrong) in TRAININGS.items():
        config = build(_AdaptPresetsConfig, steps=steps, seed=seed, device="cpu", optimiser__learning_rate=rate)
        with (
            tempfile.TemporaryDirectory() as out,
            RunFolder(Path(out)) as folder,
            patch("mdflow.training.pseudo_labels._offline.masked", partial(spoilt, *wrong)),
        ):
            distiller = Distiller(config, video, folder, None)
            turn = next(one.turn for one in turns_of(config) if one.turn)
            end = distiller.taught(start, preset, turn).state_dict()
        validation = validation or distiller.labels(preset)[1]
        for distance in DISTANCES:
            network, name = copy.deepcopy(start), f"{camera.name}, {training}, {distance}"
            network.load_state_dict(mixed_weights(start.state_dict(), end, distance))
            kept = validation.ratio(network, start) < 1
            yield "alone", name, error(from_frames(Predictor(network)), test) / alone - 1, kept
            new = with_weights(preset, network)
            kept = validation.ratio(new, preset) < CLEARLY
            yield "balanced", name, error(from_frames(Predictor(new)), test) / refined - 1, kept


def main() -> None:
    """Print each verdict, and their counts."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args()
    found = sorted(one for camera in arguments.cameras for one in verdicts(camera, arguments.seed))
    lines = [[rule, name, f"{change:+.1%}", "kept" if kept else "refused"] for rule, name, change, kept in found]
    print(text_table(["rule", "weights", "true EPE", "verdict"], lines, 2))
    for rule in ("alone", "balanced"):
        for word, sign in (("gained", -1), ("lost", 1)):
            kept = [one[3] for one in found if one[0] == rule and sign * one[2] >= CLEAR]
            print(f"{rule} keeps {sum(kept)} of the {len(kept)} that {word} {CLEAR:.0%} or more.")


if __name__ == "__main__":
    main()
