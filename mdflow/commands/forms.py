"""How the commands say, in pixels, that flags or an export have changed the form in which a preset runs."""

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Any

import numpy as np
from tqdm import tqdm

from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import resolve
from mdflow.inference.setup import Setup

Predict = Callable[[np.ndarray, np.ndarray], Any]


def find_usual_form(setup: Setup, is_named: bool) -> Setup | None:
    """The preset in which a setup's weights run without further flags; None if they then run as a network alone.

    `is_named`: whether a --network was given. Shipped weights run in the preset of --speed, or else in the default.
    """
    weights = setup.weights
    if weights.file is None:
        return resolve(setup.preset.speed) if weights.is_default or not is_named else None
    return resolve(weights.own_speed, checkpoint=weights.file) if weights.own_speed else None


def is_same_form(one: Setup, other: Setup) -> bool:
    """Whether two setups of the same weights give the same flow, but for rounding."""
    first, second = ((setup.weights.options, setup.preset, setup.device.precision) for setup in (one, other))
    return first == second


def describe_distance(predict: Predict, usual: Setup, pairs: Iterable[Sequence[np.ndarray]]) -> str:
    """How far a flow is from that of a preset on some pairs of RGB arrays, as the end of a sentence."""
    preset = Predictor(speed=usual.preset.speed, checkpoint=usual.weights.file)
    flows = [(predict(*pair), preset(*pair)) for pair in pairs]
    apart = np.mean([np.linalg.norm(own - its, axis=-1).mean() for own, its in flows])
    length = np.mean([np.linalg.norm(its, axis=-1).mean() for _, its in flows])
    whose = "the checkpoint's preset" if usual.weights.file else "the preset"
    return f"is {apart:.2f} px on average from that of {whose} {usual.preset.speed} (mean length {length:.1f} px)"


def compare_at_first_pair(predictor: Predictor, is_named: bool) -> None:
    """If flags have changed a preset's form, have the predictor say by how much when it meets its first pair."""
    setup = predictor._setup
    if (usual := find_usual_form(setup, is_named)) is None or is_same_form(setup, usual):
        return

    def say(*pair: np.ndarray) -> None:
        with suppress(InputError):  # frames that are too large for a preset
            distance = describe_distance(predictor, usual, [pair])
            alone = "" if setup.preset.speed else ": the network runs alone"
            tqdm.write(f"The flags change what runs{alone}. On the first pair the flow {distance}.")

    predictor._at_first_pair = say
