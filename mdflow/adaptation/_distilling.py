"""The turns of `adapt` in which a network learns pseudo-labels of the video itself, as in `distill`."""

import copy

from mdflow.adaptation._plan import TURNS, distillation
from mdflow.config import _AdaptPresetsConfig
from mdflow.data.sample import Dataset
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._validation import labelled_size
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.networks.network import FlowNetwork
from mdflow.training._clock import Clock
from mdflow.training._material import set_up
from mdflow.training._run import Run
from mdflow.training._turn import Turn
from mdflow.training.distill import _follow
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

    def labels(self, preset: AtSpeed) -> tuple[FlowNetwork, ByReference]:
        """Who labels, and what validates. RAFT labels through this preset's refiner, unless it is clearly worse."""
        raft = load(TURNS["labels"], fine_iterations=0, finest_iterations=0)
        raft._refiners = preset.network._refiners
        validation = ByReference(self.held_out, [raft], adapted=preset)
        return validation.labeller or preset, validation

    def steps_of(self, stage: str) -> int | None:
        """The steps of a turn; None if the clock ends it. A turn that an earlier release began by steps stays so."""
        has_begun = any(self.folder.path.glob(f"checkpoints/last_{stage}*"))
        return None if self.clock and (stage in self.clock.ends or not has_begun) else self.config.steps

    def taught(self, start: FlowNetwork, source: FlowNetwork, turn: Turn) -> FlowNetwork:
        """A copy of LadderFlow or FastFlowNet that has learned the pseudo-labels of a source."""
        networks = {"student": source, "teacher": copy.deepcopy(start).requires_grad_(True)}
        run = Run(distillation(self.config, turn.network), networks, self.material, self.folder, self.clock)
        _follow(run, [turn])
        self.lines += run.lines
        return networks["teacher"]
