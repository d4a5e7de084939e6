"""Mutual distillation, MDFlow's stages 2 and 3 (Kong & Yang, TCSVT 2022). `_round` is the whole method.

The teacher is the light network that is deployed. It teaches a stronger student, which then teaches it back. Either can
get ahead of the one that taught it, because the labels are refined and masked, and the samples harder than the video.
"""

import copy
import math
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from torch import nn

from mdflow import _AlsoAWorkflow
from mdflow.config import DistillConfig
from mdflow.data.batches import Batch, batches
from mdflow.data.previous import require_previous
from mdflow.data.sample import Dataset, Sample, _Pairs, evenly
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation, examiner_of
from mdflow.networks._own import as_flow_network
from mdflow.networks.network import FlowNetwork
from mdflow.training._clock import Clock
from mdflow.training._paper import teach_student, teach_teacher, without_effect
from mdflow.training._rounds import Selection, Turn, turns
from mdflow.training.devices import _training_modes, pick_device
from mdflow.training.loop import Examine, Step, train
from mdflow.training.pseudo_labels._offline import Labeller, hard_batches, label_terms, masked
from mdflow.training.pseudo_labels.uncertainty import foretelling
from mdflow.training.runs.folder import RunFolder

_LABELLING = 0.15  # the share of a turn's time in which pairs are labelled
_SAMPLES_OF_A_PAIR = 8  # in a turn of given steps


def _round(run: "_Run", number: int) -> bool:
    """The student learns from the teacher, then the teacher from the student; whether to go on."""
    config, selection = run.config, run.selection
    learner, other = run.student, run.teacher
    for turn in turns(config, number):
        gained = False
        if turn.steps and selection.admits(turn):
            before = copy.deepcopy(learner)
            if selection.shares_weights:
                learner.load_state_dict(other.state_dict())
            if config.offline:
                # Label: the other's flow, refined. Only with the same weights does the teacher keep its own where
                # that fits the frames better: weaker ones often fit with a wrong flow.
                flows = run.label(turn, [other, learner] if turn.backward and selection.shares_weights else [other])
                # Mask: leave out what is occluded, or fits the frames worst.
                labels = _Pairs(masked(pair, config.confidence, pick_device(config.device)) for pair in flows)
                # Augment: crops with added camera motion, pasted objects, shadows and noise.
                stream = partial(hard_batches, labels, config, turn.shift)
                step = partial(label_terms, config, learner)
            else:  # The paper does these three within each step.
                previous = config.multi_frame > 0 and not turn.backward
                stream = partial(batches, run.video, config, labels=False, shift=turn.shift, previous=previous)
                step = partial(teach_teacher if turn.backward else teach_student, other, learner, config)
            # Step: towards the labels, for the turn's steps or minutes.
            run.train(turn, learner, step, stream)
            # Validate: a turn that gained nothing is rolled back.
            gained = selection.keeps(turn, learner, before)
            if not gained:
                learner.load_state_dict(before.state_dict())
        # Swap.
        learner, other = other, learner
    return gained or not turn.steps


@_training_modes()
def run(
    config: DistillConfig,
    teacher: nn.Module,
    student: nn.Module,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None = None,
    validation: Validation | None = None,
) -> list[str]:
    """Let both networks learn in place, in turn, for up to `config.rounds` rounds; judged by label-free scores.

    Gives a sentence for each turn that config.never_worse left out or took back. `clock` and `validation` are made here
    unless given. InputError if config.multi_frame is set and no pair has a frame before it, or
    config.confidence.deviation and the student does not estimate its uncertainty.
    """
    _check(config)
    teacher, student = as_flow_network(teacher), as_flow_network(student)
    if config.multi_frame:
        require_previous(dataset, "multi_frame")
    if config.confidence.deviation is not None:
        foretelling(student)
    validation = validation or (
        Validation.on_pairs(held_out, config.score_pairs, config.data.frame) if config.never_worse else None
    )
    clock = clock or (Clock(config.minutes, folder) if config.minutes else None)
    labeller = Labeller(dataset, config, [] if config.data.held_out else evenly(len(dataset), config.score_pairs))
    selection = Selection(config, teacher, student, validation if config.never_worse else None)
    shared = _Run(config, teacher, student, dataset, labeller, selection, examiner_of(held_out, config), clock, folder)
    for number in range(1, config.rounds + 1):
        if not _round(shared, number):
            break
    return selection.remarks


@dataclass(frozen=True)
class _Run:
    """What the rounds of a run share."""

    config: DistillConfig
    teacher: FlowNetwork
    student: FlowNetwork
    video: Dataset
    labeller: Labeller
    selection: Selection
    examine: Examine
    clock: Clock | None
    folder: RunFolder

    def label(self, turn: Turn, networks: Sequence[FlowNetwork]) -> Iterator[Sample]:
        """As many pairs with the networks' flow as the turn has steps or time for; none if it was finished before."""
        steps: int | None = turn.steps
        most, seconds = turn.steps * self.config.batch_size // _SAMPLES_OF_A_PAIR, math.inf
        if self.clock:
            self.clock.allot(turn.stage, self.selection.share(turn))
            steps = self.clock.done.get(turn.stage)
            most, seconds = self.config.pairs, _LABELLING * self.clock.length(turn.stage)
        saved = self.folder.restore(f"last_{turn.stage}")
        return iter(()) if saved and saved.get("step") == steps else self.labeller(networks, most, seconds)

    def train(self, turn: Turn, learner: FlowNetwork, step: Step, stream: Callable[[int], Iterator[Batch]]) -> None:
        """Take the steps of a turn, from its checkpoint if it has one."""
        steps, replan = turn.steps, None
        if self.clock:
            self.clock.allot(turn.stage, self.selection.share(turn))
            steps, replan = self.clock.plan(turn.stage)
        rate = {"learning_rate": self.selection.rates[learner] * self.config.optimiser.learning_rate}
        config = self.config.model_copy(update={"optimiser": self.config.optimiser.model_copy(update=rate)})
        train(learner, step, stream, self.examine, config, steps, self.folder, turn.stage, replan)


def _check(config: DistillConfig) -> None:
    """InputError for settings that do not go together."""
    if changed := without_effect(config):
        raise InputError(f"{', '.join(changed)} would have no effect with offline=true; leave out one or the other.")
    if config.label_folder and not config.offline:
        raise InputError("The recipe paper labels each batch itself; leave out --labels, or give --recipe offline.")
    if config.multi_frame and pick_device(config.device).type == "mps":
        raise InputError("multi_frame needs float64, which Apple's GPUs lack; leave it out, or give --device cpu.")


sys.modules[__name__].__class__ = _AlsoAWorkflow
