"""The turns of `adapt` in which a network learns a preset's flow on the video itself, by the round of `distill`."""

import copy
from collections.abc import Sequence
from functools import partial

import numpy as np

from mdflow.adaptation._windows import SMALLEST
from mdflow.config import AugmentConfig, DistillConfig, _AdaptPresetsConfig, _recipe
from mdflow.data._held_out import Part, split
from mdflow.data.batches import _Covering
from mdflow.data.sample import Dataset, Sample, _Pairs, spread
from mdflow.evaluation._reference import FLOOR, mean_error, with_reference
from mdflow.evaluation._validation import examiner_of, labelled_size
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side
from mdflow.system.settings import build, overlay
from mdflow.training._clock import Clock
from mdflow.training._rounds import TRAINED_FASTFLOWNET, Selection, turns
from mdflow.training.distill import _round, _Run
from mdflow.training.pseudo_labels._offline import Labeller
from mdflow.training.runs.folder import RunFolder

NETWORK_RATE, PLAIN_RATE = 0.06, 0.03  # the learning rates of LadderFlow and FastFlowNet, as shares of the refiner's
MOST_HELD_OUT = 8  # pairs: each takes about twenty flows
SHARED = {"steps", "seed", "device", "precision", "deterministic", "checkpoint_every", "keep", "score_every"}


class Distiller:
    """Teaches networks on a video, of which the stretches of the pairs `held_out` get no pseudo-labels."""

    def __init__(self, config: _AdaptPresetsConfig, video: Dataset, folder: RunFolder, clock: Clock | None) -> None:
        self.config, self.video, self.folder, self.clock = config, video, folder, clock
        self.places, apart = split(video)
        shrunk = _Covering(Part(video, apart), labelled_size(config.data.frame))
        self.held_out = _Pairs(spread(shrunk, min(config.score_pairs, MOST_HELD_OUT)))

    def references(self, preset: AtSpeed) -> list[Sample]:
        """The held-out pairs with this preset's reference flow."""
        return list(side_by_side(partial(with_reference, Predictor(preset.network, speed=preset.speed)), self.held_out))

    def taught(self, start: FlowNetwork, preset: AtSpeed, share: float) -> FlowNetwork:
        """A copy of LadderFlow or FastFlowNet that has learned the preset's flow, in a share of the minutes left."""
        network, is_ladder = copy.deepcopy(start).requires_grad_(True), start.name == "ladderflow"
        config = self.config_of(is_ladder)
        selection = Selection(config, network, preset, None)
        selection.fine_tuned = [] if is_ladder else [network]  # the presets' network never sees frames as they are
        if self.clock:
            self.clock.allot(turns(config, config.rounds)[1].stage, share)
        labeller, examine = Labeller(self.video, self.places, config), examiner_of(self.held_out, config)
        _round(_Run(config, labeller, selection, examine, self.clock, self.folder), config.rounds)
        return network

    def config_of(self, is_ladder: bool) -> DistillConfig:
        """The recipe of `distill` with this run's settings; FastFlowNet's is the second round."""
        crop = np.clip(self.config.augment.crop, SMALLEST, AugmentConfig().crop if is_ladder else None)
        share = NETWORK_RATE if is_ladder else PLAIN_RATE / FastFlowNet._fine_tuning_share
        rate = share * self.config.optimiser.learning_rate
        own = self.config.model_dump(include=SHARED) | {"rounds": 1 if is_ladder else 2, "student_steps": 0}
        own |= {"batch_size": 1, "score_pairs": 1, "data__workers": 0, "data__frame": self.config.data.frame}
        own |= {"augment__crop": (crop // SMALLEST * SMALLEST).tolist(), "optimiser__learning_rate": rate}
        recipe = overlay(_recipe("distill", "offline", is_ladder), {} if is_ladder else TRAINED_FASTFLOWNET)
        return build(DistillConfig, None, None, recipe, **own)


def mirrored_share(new: AtSpeed, old: AtSpeed, references: Sequence[Sample]) -> float:
    """A preset's distance from the reference flow and from its own on mirrored frames, as a share of another's.

    The reference alone is too much like the preset that made it to show all of a gain.
    """
    after, before = (mean_error(Predictor(one.network, speed=one.speed), references, True) for one in (new, old))
    return (after + FLOOR) / (before + FLOOR)
