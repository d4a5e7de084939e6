"""Mutual distillation, MDFlow's stages 2 and 3 (Kong & Yang, TCSVT 2022). `_round` is the whole method.

The teacher is the light network that is deployed. It teaches a stronger student, which then teaches it back. Either can
get ahead of the one that taught it, because the labels are refined and masked, and the samples harder than the video.
"""

import copy
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from torch import nn

from mdflow import _AlsoAWorkflow
from mdflow.config import DistillConfig
from mdflow.data._held_out import Part, split
from mdflow.data.batches import Batch, batches
from mdflow.data.previous import require_previous
from mdflow.data.sample import Dataset, _Pairs, spread
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation, examiner_of
from mdflow.evaluation.examine import Examiner
from mdflow.networks._own import as_flow_network
from mdflow.networks.network import FlowNetwork
from mdflow.training._clock import Clock
from mdflow.training._paper import teach_student, teach_teacher, without_effect
from mdflow.training._rounds import Selection, Turn, turns
from mdflow.training.devices import _training_modes, pick_device
from mdflow.training.loop import Step, train
from mdflow.training.pseudo_labels._offline import Labeller, label_terms
from mdflow.training.pseudo_labels._renewal import Labels, entered, label_batches
from mdflow.training.pseudo_labels.uncertainty import foretelling
from mdflow.training.runs.folder import RunFolder


def _round(run: "_Run", number: int) -> bool:
    """The student learns, then the teacher, each from the one that is ahead; whether to go on."""
    config, selection = run.config, run.selection
    for turn, learner in zip(turns(config, number), (selection.student, selection.teacher), strict=True):
        gained = False
        if turn.steps and selection.admits(turn):
            before, source = copy.deepcopy(learner), selection.source(turn)
            if selection.shares_weights:
                learner.load_state_dict(source.state_dict())
            if config.offline:
                # Label and mask: its flow through the refiner, without what is occluded or fits the frames worst.
                labels = run.labels(turn, source)
                # Augment: added camera motion, pasted objects, shadows and noise; in fine-tuning plain crops too.
                plain, fine = selection.plain_share(learner), learner._skips_fine_iterations()
                stream = partial(label_batches, labels, config, turn.shift, plain, fine=fine)
                step = partial(label_terms, config, learner)
            else:  # The paper does these three within each step.
                previous = config.multi_frame > 0 and not turn.backward
                stream = partial(batches, run.labeller.video, config, labels=False, shift=turn.shift, previous=previous)
                step = partial(teach_teacher if turn.backward else teach_student, source, learner, config)
            # Step: towards the labels, for the turn's steps or minutes.
            run.train(turn, learner, step, stream)
            # Validate: a turn that gained nothing on the held-out video is rolled back.
            gained = selection.keeps(turn, learner, before)
            if not gained:
                learner.load_state_dict(before.state_dict())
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
    places, held_out = _divided(config, dataset, held_out)
    if config.never_worse and not validation:
        validation = Validation.on_pairs(held_out, config.score_pairs, config.data.frame)
    clock = clock or (Clock(config.minutes, folder) if config.minutes else None)
    labeller = Labeller(dataset, places, config)
    return _rounds(config, teacher, student, labeller, held_out, folder, clock, validation).selection.remarks


def _divided(config: DistillConfig, video: Dataset, held_out: Dataset) -> tuple[Sequence[int], Dataset]:
    """The places of the pairs that get pseudo-labels, and what validates: stretches, if `held_out` is the video too."""
    if config.data.held_out or not config.offline or video.name == "synthetic" or len(held_out) != len(video):
        return range(len(video)), held_out
    places = split(video)
    return places.training, Part(held_out, places.held_out)


def _rounds(
    config: DistillConfig,
    teacher: nn.Module,
    student: nn.Module,
    labeller: Labeller,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None,
    validation: Validation | None,
) -> "_Run":
    """Take all rounds, until the teacher gains nothing in one."""
    _check(config)
    teacher, student = as_flow_network(teacher), as_flow_network(student)
    if config.multi_frame:
        require_previous(labeller.video, "multi_frame")
    if config.confidence.deviation is not None:
        foretelling(student)
    selection = Selection(config, teacher, student, validation if config.never_worse else None)
    pairs = _Pairs(spread(examiner_of(held_out, config).dataset, config.score_pairs))  # before a thread reads the video
    shared = _Run(config, labeller, selection, Examiner(pairs, len(pairs)), clock, folder)
    for number in range(1, config.rounds + 1):
        if not _round(shared, number):
            break
    return shared


@dataclass
class _Run:
    """What the rounds of a run share. `lines` say for each offline turn what it learned from."""

    config: DistillConfig
    labeller: Labeller
    selection: Selection
    examine: Examiner
    clock: Clock | None
    folder: RunFolder
    lines: dict[str, str] = field(default_factory=dict)
    labelled: int = 0  # pairs of this rank in the turns so far: the next one goes on behind them

    def labels(self, turn: Turn, source: FlowNetwork) -> Labels:
        """The stream of pairs with the flow of this network as it is now, or with that of the files."""
        flow_of, first = self.selection.refined(source), self.labelled
        role = "teacher" if source is self.selection.teacher else "student"
        way = "the refiner" if flow_of.refiner else "a plain variational step"
        maker = f"by the {role}, {source.description()['network']}, through {way}"
        self.lines[turn.stage] = f"from {self.config.label_folder}" if self.config.label_folder else maker
        return lambda start: self.labeller(flow_of, first + start)

    def train(self, turn: Turn, learner: FlowNetwork, step: Step, stream: Callable[[int], Iterator[Batch]]) -> None:
        """Take the steps of a turn, from its checkpoint if it has one."""
        config, selection, examine, steps, replan = self.config, self.selection, self.examine, turn.steps, None
        if self.clock:
            self.clock.allot(turn.stage, selection.share(turn))
            steps, replan = self.clock.plan(turn.stage)
        rate = {"learning_rate": selection.rate_share(learner) * config.optimiser.learning_rate}
        config = config.model_copy(update={"optimiser": config.optimiser.model_copy(update=rate)})
        if lost := not turn.backward and selection.student_is_lost():
            examine = replace(examine, pairs=1)
        twin_step = partial(label_terms, config) if config.offline else None
        train(
            learner, step, stream, examine, config, steps, self.folder, turn.stage, replan, twin_step, _warns=not lost
        )
        if config.offline:
            self.note(turn, self.clock.done[turn.stage] if self.clock else steps)

    def note(self, turn: Turn, steps: int) -> None:
        """Count the pairs that a finished turn has learned from."""
        self.labelled += entered(steps)
        seen = f"{self.labeller.different(entered(steps))} of the {len(self.labeller.video)} pairs"
        taken = "1 step" if steps == 1 else f"{steps} steps"
        self.lines[turn.stage] = f"{turn.stage}: {taken} on {seen}, with pseudo-labels {self.lines[turn.stage]}."


def _check(config: DistillConfig) -> None:
    """InputError for settings that do not go together."""
    if changed := without_effect(config):
        raise InputError(f"{', '.join(changed)} would have no effect with offline=true; leave out one or the other.")
    if config.label_folder and not config.offline:
        raise InputError("The recipe paper labels each batch itself; leave out --labels, or give --recipe offline.")
    if config.multi_frame and pick_device(config.device).type == "mps":
        raise InputError("multi_frame needs float64, which Apple's GPUs lack; leave it out, or give --device cpu.")


sys.modules[__name__].__class__ = _AlsoAWorkflow
