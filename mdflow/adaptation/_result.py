"""What an adaptation gave: its candidates with their figures, and which of them are kept."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from mdflow.data.sample import Dataset
from mdflow.evaluation._five_frames import PHOTOMETRIC, SCORE
from mdflow.evaluation._reference import MIRRORED, REFERENCE, finite
from mdflow.evaluation._validation import is_clear_gain
from mdflow.evaluation.evaluate import evaluate
from mdflow.networks.network import FlowNetwork

START = "start"  # the name of the first candidate
BY_LABELS = "pseudo-labels"  # that of a preset whose network has learned from such
CLEARLY = 0.99  # the share of MIRRORED below which it is kept
VIDEO = "your video"  # among the data sets that a report shows


@dataclass(frozen=True)
class Candidate:
    """Weights that may become the result: where they come from, and their label-free figures on the footage."""

    name: str
    network: FlowNetwork
    figures: dict[str, float]


@dataclass(frozen=True)
class Adaptation:
    """What `adapt` did in the folder `out`.

    starts: sentences on the initial weights. candidates: weights with their label-free figures, the start first.
    others: networks for comparison. curated: for each video its name, frames, pairs used and what was left out.
    judged: for each set with ground truth the figures of candidates and others, by name. speeds: the candidates of each
    preset that has weights of its own. folders: the run folder of each stage. shown: the video, then those sets.
    """

    out: Path
    starts: Sequence[str]
    candidates: Sequence[Candidate]
    others: Sequence[Candidate]
    curated: Sequence[Sequence[str]]
    judged: Mapping[str, Mapping[str, Mapping[str, float]]]
    speeds: Mapping[str, Sequence[Candidate]]
    folders: Sequence[Path]
    shown: Mapping[str, Dataset]

    @property
    def network(self) -> FlowNetwork:
        """The network of network.safetensors, for use without a preset."""
        return nearest(self.candidates).network


def nearest(candidates: Sequence[Candidate]) -> Candidate:
    """Of a network's start and its trained weights, those that validation prefers; the start in a tie."""
    return min(candidates, key=lambda one: finite(one.figures.get(REFERENCE, math.inf)))


def chosen(candidates: Sequence[Candidate]) -> Candidate:
    """The weights that a preset keeps, of its start and what its turns gave, in their order.

    A refiner must be clearly ahead of the one that was not trained. A network must lower MIRRORED, and must not undo
    what a refiner has gained: on noisy video two frames alone can mislead. But the drift is also low where a blank
    wall wrongly stands still, so it may rise somewhat if distant frames fit better; later turns start from there.
    """
    kept = start = candidates[0]
    for one in candidates[1:]:
        is_lower = one.figures[SCORE] < kept.figures[SCORE]
        if MIRRORED not in one.figures:
            kept = one if is_lower and is_clear_gain(one.figures, start.figures) else kept
        elif one.figures[MIRRORED] < CLEARLY:
            if kept is start:
                kept = start = one
            elif is_lower:
                kept = one
            elif one.figures[PHOTOMETRIC] < kept.figures[PHOTOMETRIC] and is_clear_gain(one.figures, start.figures):
                kept = start = one
    return kept


def epe_key(root: str) -> str:
    """The name of the figure that is a preset's EPE on a set with ground truth."""
    return f"EPE px, {root}"


def measured(networks: list[Candidate], test: Dataset) -> dict[str, dict[str, float]]:
    """The figures of each network on a labelled set."""
    return {one.name: evaluate(one.network, test, label_free=True) for one in networks}


def with_errors(candidate: Candidate, tests: Mapping[str, Dataset]) -> Candidate:
    """A candidate that has its EPE on each labelled set among its figures, under `epe_key`."""
    errors = {epe_key(root): evaluate(candidate.network, test)["epe"] for root, test in tests.items()}
    return replace(candidate, figures=candidate.figures | errors)
