"""The turns of `adapt` in which a network learns pseudo-labels of the video itself, as in `distill`."""

import copy
from collections.abc import Sequence
from functools import partial

from mdflow.adaptation._plan import TURNS, distillation
from mdflow.config import _AdaptPresetsConfig
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation._label_quality import RefinedFlow, is_clearly_worse, quality_of
from mdflow.evaluation._reference import FLOOR, mean_error, with_reference
from mdflow.evaluation._validation import labelled_size
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side
from mdflow.training._clock import Clock
from mdflow.training._material import set_up
from mdflow.training._turn import Turn
from mdflow.training.distill import _Run
from mdflow.training.runs.folder import RunFolder
from teachers import load

MOST_HELD_OUT = 8  # pairs: each takes about twenty flows


class Distiller:
    """Teaches networks on a video, of which the stretches of the pairs `held_out` get no pseudo-labels."""

    def __init__(self, config: _AdaptPresetsConfig, video: Dataset, folder: RunFolder, clock: Clock | None) -> None:
        self.config, self.folder, self.clock = config, folder, clock
        few = distillation(config, "ladderflow").model_copy(
            update={"score_pairs": min(config.score_pairs, MOST_HELD_OUT)}
        )
        self.material = set_up(few, video, None, folder.path, labelled_size(config.data.frame))
        self.division = self.material.division
        self.held_out, self.lines = self.division.pairs, list[str]()

    def labels(self, preset: AtSpeed) -> tuple[FlowNetwork, list[Sample]]:
        """Who labels: RAFT, through this preset's refiner, unless the preset is clearly better. And the references."""
        predict = Predictor(preset.network, speed=preset.speed)
        references = list(side_by_side(partial(with_reference, predict), self.held_out))
        raft = load(TURNS["labels"], fine_iterations=0, finest_iterations=0)
        raft._refiners = preset.network._refiners
        its, own = quality_of(RefinedFlow(raft, True), references), mean_error(predict, references)
        return (preset, references) if is_clearly_worse(its.error, own) else (raft, its.references)

    def taught(self, start: FlowNetwork, source: FlowNetwork, turn: Turn) -> FlowNetwork:
        """A copy of LadderFlow or FastFlowNet that has learned the pseudo-labels of a source."""
        networks = {"student": source, "teacher": copy.deepcopy(start).requires_grad_(True)}
        run = _Run(distillation(self.config, turn.network), networks, self.material, self.folder, self.clock)
        self.lines += run.follow([turn]).lines
        return networks["teacher"]


def mirrored_share(new: AtSpeed, old: AtSpeed, references: Sequence[Sample]) -> float:
    """A preset's distance from the reference flow and from its own on mirrored frames, as a share of another's.

    The reference alone is too much like the preset that made it to show all of a gain.
    """
    after, before = (mean_error(Predictor(one.network, speed=one.speed), references, True) for one in (new, old))
    return (after + FLOOR) / (before + FLOOR)
