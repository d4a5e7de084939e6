"""Mutual distillation, MDFlow's stages 2 and 3 (Kong & Yang, TCSVT 2022). `_take` and its steps are the method.

The teacher is the light network that is deployed. It teaches a stronger student, which then teaches it back. Either can
get ahead of the one that taught it, because the labels are refined and masked, and the samples harder than the video.
"""

import copy
import math
import shutil
import sys
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, nullcontext
from dataclasses import dataclass, field, replace
from functools import partial

import numpy as np
from torch import nn

from mdflow import _AlsoAWorkflow
from mdflow.config import _CLASSICAL, _FROM_TEACHER, DistillConfig
from mdflow.data._completion.labels import Completed, Completion, with_completed
from mdflow.data._division import AS_IT_IS, is_same
from mdflow.data._frame_sizes import FrameSizes
from mdflow.data._label_cache import LabelCache
from mdflow.data.augment._label_samples import packed
from mdflow.data.batches import Batch, batches
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._label_quality import RefinedFlow, both_ways, is_clearly_worse
from mdflow.evaluation._reference import REFERENCE, ratio_of
from mdflow.evaluation._validation import examiner_of
from mdflow.evaluation.examine import Examination
from mdflow.inference.predictor import Predictor
from mdflow.networks._modes import frozen_update
from mdflow.networks._one_decoder import one_decoder
from mdflow.networks._own import as_flow_network
from mdflow.networks._sizes import WITH_HEAD, at_size, binning_of, for_shrunk_frames, set_size, size_of
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training._binning import binning_of_turns
from mdflow.training._checks import check_settings, require_inputs, with_fitting_weights
from mdflow.training._clock import Clock
from mdflow.training._decide import decide
from mdflow.training._facts import Facts, measure
from mdflow.training._head import camera_example, learning_head, set_holding
from mdflow.training._material import Material, set_up, size_for
from mdflow.training._new_head import add_new_head, views_of
from mdflow.training._paper import paper_step
from mdflow.training._paper import teach_student as teach_student
from mdflow.training._paper import teach_teacher as teach_teacher
from mdflow.training._plan import OTHER, plan_of, recipe_of
from mdflow.training._start import GIVEN, is_trained
from mdflow.training._turn import Turn
from mdflow.training._verdict import GAIN, settle
from mdflow.training.devices import _training_modes
from mdflow.training.loop import Step, train
from mdflow.training.optimiser import _with_rates
from mdflow.training.pseudo_labels._offline import label_terms, masked
from mdflow.training.pseudo_labels._renewal import Window
from mdflow.training.runs._kept import kept
from mdflow.training.runs._planned import beside_turns, resumed_turns, store_plan, stored_facts, with_stored_recipes
from mdflow.training.runs._resuming import LABELS
from mdflow.training.runs.folder import RunFolder


def _take(run: "_Run", turn: Turn) -> bool:
    """One network learns from the other; whether it has gained."""
    if not (by := run.labelling(turn)):  # the other network, unless its pseudo-labels are clearly worse
        return False
    source, learner = run.networks[by], run.networks[turn.role]
    before = copy.deepcopy(learner)
    earlier = kept(run.folder, turn.stage, turn.role, learner) if run.decides else None
    if run.shares_weights and (turn.role == "student" or run.is_ahead(source, learner)):
        learner.load_state_dict(source.state_dict())
    (_learn_offline if run.config.offline else _learn_as_in_paper)(run, turn, by, before)
    return _validate(run, turn, before, earlier)


def _learn_offline(run: "_Run", turn: Turn, by: str, before: FlowNetwork) -> None:
    """Label and mask pairs as the turn goes on, make augmented samples of them, and train on those."""
    config, learner = turn.config(run.config), run.networks[turn.role]
    flow_of = RefinedFlow(run.networks[by], config.refiner, own_size=run.is_classical)
    label = partial(_label_and_mask, run, turn, flow_of, run.completion(turn, flow_of), before)
    with closing(run.window(turn, flow_of, before, label)) as window:
        augmented, loss = partial(window.batches, turn, learner), partial(label_terms, turn, config, learner)
        run.train(turn, before, loss, augmented)
    run.note(turn, by, flow_of.refiner)


def _label_and_mask(
    run: "_Run", turn: Turn, flow_of: RefinedFlow, completion: Completion | None, before: FlowNetwork, place: int
) -> Sample:
    """The pair at a place of the video, with pseudo-labels where they are reliable, or the whole video gives them."""
    config, labeller = turn.config(run.config), run.material.labeller
    pair = labeller.unmasked(flow_of, place, size_of(before).get("shrink", 1), config.augment.crop, bool(completion))
    if completion:
        forth, back = labeller.completed(flow_of, place, pair, completion)
        run.completed.append((pair, forth))
        pair = with_completed(pair, forth, back)
    run.examples[turn.role] = reliable = masked(pair, config.confidence, labeller.device)
    if turn.trains_head(before):
        network = for_shrunk_frames(before, not labeller.is_whole(flow_of)).eval()
        rng = np.random.default_rng([run.config.seed, place])
        views = views_of(network, reliable, config.augment, rng) if run.is_classical else []
        # In noisy video the unmasked pseudo-labels have blotches, which a fast head learns to repeat.
        is_masked = run.is_classical or turn.noisy
        example = camera_example(network, reliable if is_masked else pair, turn.camera == "fixed", rng)
        run.cache(turn).write(f"{place}.head", packed([example, *views]))
    return reliable


def _learn_as_in_paper(run: "_Run", turn: Turn, by: str, before: FlowNetwork) -> None:
    """Train by `paper_step`, which labels, masks and augments each batch itself."""
    config = turn.config(run.config)
    previous = config.multi_frame > 0 and not turn.photometric
    stream = partial(batches, run.material.video, config, labels=False, shift=turn.shift, previous=previous)
    run.train(turn, before, partial(paper_step, turn, run.networks[by], run.networks[turn.role], config), stream)


def _validate(run: "_Run", turn: Turn, before: FlowNetwork, earlier: FlowNetwork | None) -> bool:
    """Roll back a turn that did harm, and average an unclear one with its start; whether the learner has gained."""
    learner = run.networks[turn.role]
    if not run.decides:
        if run.is_classical and run.validation and run.ratio(turn, learner, before) >= GAIN:
            run.remarks.append(
                f"{turn.stage}: validation found no clear gain, but the new weights are kept, since DIS's flow can "
                "hide one. Compare the pictures in report.html, or train for longer."
            )
        return True
    run.remarks += settle(turn, learner, before, earlier, partial(run.compared, turn), run.folder)
    ratio = run.ratio(turn, learner, before)
    run.student_start = before if turn.role == "student" and ratio >= GAIN else None
    return ratio < 1


@_training_modes()
def run(
    config: DistillConfig,
    teacher: nn.Module,
    student: nn.Module,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None = None,
    validation: ByReference | None = None,
) -> list[str]:
    """Let both networks learn in place, in turn, for up to `config.rounds` rounds; judged by label-free scores.

    Gives a sentence for each turn that config.never_worse left out or took back. `clock` and `validation` are made here
    unless given. InputError if config.multi_frame is set and no pair has a frame before it, or
    config.confidence.deviation and the student does not estimate its uncertainty.
    """
    check_settings(config := with_stored_recipes(config, folder.path))
    networks = {"student": as_flow_network(student), "teacher": as_flow_network(teacher)}
    given = {role: {"name": one.description()["network"], "init": GIVEN} for role, one in networks.items()}
    is_good = partial(is_trained, may_open_shipped=config.reference_flow is True)
    trained = [role for role, one in networks.items() if (is_good(one) if config.offline else one._fine_tuned)]
    turns: Sequence[Turn] = resumed_turns(
        folder.path, plan_of(DistillConfig.model_validate(config.model_dump() | given), trained)
    )
    # The paper's recipe learns from all that its caller gives it.
    is_other = (
        not config.offline or config.data.held_out or dataset.name == "synthetic" or not is_same(dataset, held_out)
    )
    decides, binning = bool(config.never_worse and config.reference_flow), binning_of_turns(config, networks, turns)
    if not binning and (validation or not decides):  # no size is chosen, or it is on the caller's own pairs
        binning = binning_of(networks[turns[-1].role])
    require_inputs(turns, networks, dataset)
    size = size_for(config, networks.values(), turns)
    material = set_up(config, dataset, held_out if is_other else None, folder.path, size, binning)
    if not config.offline:  # its batches are all that is read of the caller's video
        material.video, material.frames = dataset, FrameSizes(held_out)
    clock = clock or (Clock(config.minutes, folder) if config.minutes else None)
    done = _Run(config, networks, material, folder, clock, validation)
    with material.binned_for(networks, turns := with_fitting_weights(turns, networks, config)):
        return done.follow(done.begin(turns, validates=decides)).remarks


@dataclass
class _Run:
    """What the turns of a run share. `remarks` tell what validation refused, `lines` what each turn learned from."""

    config: DistillConfig
    networks: dict[str, FlowNetwork]
    material: Material
    folder: RunFolder
    clock: Clock | None = None
    validation: ByReference | None = None
    facts: Facts | None = None  # known once the run has begun
    remarks: list[str] = field(default_factory=list)
    lines: list[str] = field(default_factory=list)
    examples: dict[str, Sample] = field(default_factory=dict)  # a labelled pair of each role, for the report
    completed: deque[tuple[Sample, Completed]] = field(default_factory=lambda: deque(maxlen=3))  # for the report too
    labelled: int = 0  # pairs of this rank in the turns so far: the next one goes on behind them
    student_start: FlowNetwork | None = None  # of the turn that has just ended, if that hardly changed the student

    def begin(self, turns: Sequence[Turn], validates: bool) -> list[Turn]:
        """Look at the video, unless a stored plan has its facts; decide the turns by them, and store the plan."""
        if stored := stored_facts(self.folder.path):
            self.material.travel = stored.travel
        if validates and not self.validation:
            self.validation = self.material.validation(self.networks.values())
        open_roles: set[str] = {one.role for one in turns if one.size == "auto"}
        open_sizes = {role: self.to_size(role) for role in sorted(open_roles)}
        self.facts = stored if stored and not open_sizes else measure(self.material, self.validation, open_sizes)
        decided = [self.fitted(turn) for turn in decide(turns, self.facts)]
        others = beside_turns(self.config.model_dump(mode="json"), decided)
        store_plan(self.folder, recipe_of(self.config), decided, self.material.division, others, self.facts)
        return decided

    def to_size(self, role: str) -> FlowNetwork:
        """The network whose sizes are measured. With a new head, the size that it came with is not preferred."""
        network, typed = self.networks[role], getattr(self.config, role).options
        if self.validation and self.material.size == AS_IT_IS and "head" not in typed and self.start_head(network):
            return at_size(network, {name: value for name, value in WITH_HEAD[-1].items() if name not in typed})
        return network

    def fitted(self, turn: Turn) -> Turn:
        """Fit a turn and its network to each other. The recipe paper takes off a head that nobody has asked for."""
        network, asked = self.networks[turn.role], getattr(self.config, turn.role).options | turn.options()
        if turn.options().get("head"):
            self.start_head(network)
        elif size_of(network).get("head") and not (self.config.offline or "head" in asked):
            turn = turn.changed({"size.head": False})
        return turn.fitted(network)

    def start_head(self, network: FlowNetwork) -> bool:
        """Add a head from random weights, where `set_size` must not add the shipped one; whether it was added."""
        if is_due := self.is_classical and not size_of(network).get("head", True):
            add_new_head(network, self.material.division.pairs, self.config.seed)
        return is_due

    def follow(self, turns: Sequence[Turn]) -> "_Run":
        """Take the turns, until the teacher gains nothing in one."""
        saved = ranks.from_first([any(self.folder.path.glob(f"checkpoints/last_{one.stage}*")) for one in turns])
        for place, turn in enumerate(turns):
            set_size(self.networks[turn.role], turn.options())
            set_holding(self.networks[turn.role], turn.held_still)
            was_left_out = not saved[place] and any(saved[place:])  # before the run was stopped
            may_end = turn.role == "teacher" and not any(saved[place + 1 :])
            if not was_left_out and not _take(self, turn) and may_end:
                break
        return self

    @property
    def shares_weights(self) -> bool:
        """Whether both are one architecture, so that each turn can go on from the weights of the one before."""
        return str(self.config.student.init) == _FROM_TEACHER

    @property
    def is_classical(self) -> bool:
        """Whether validation and the head go without shipped weights."""
        return self.config.reference_flow == _CLASSICAL

    @property
    def decides(self) -> bool:
        """Whether validation may refuse pseudo-labels and roll a turn back."""
        return bool(self.validation and self.config.never_worse)

    def is_ahead(self, network: FlowNetwork, other: FlowNetwork) -> bool:
        """Whether a network is nearer to the reference flow than the other; true if validation decides nothing."""
        by = self.validation
        return not (by and self.decides) or by.error(network) < by.error(other)

    def compared(self, turn: Turn, network: FlowNetwork, other: FlowNetwork) -> tuple[float, float]:
        """Validation's figures of two sets of weights, at the size at which they learn in a turn."""
        assert self.validation is not None
        return self.validation.compared(network, other, self.validation.fit(turn.halved))

    def ratio(self, turn: Turn, network: FlowNetwork, other: FlowNetwork) -> float:
        """Validation's figure of a network as a share of the other's."""
        return ratio_of(*self.compared(turn, network, other))

    def seconds_to_validate(self, turn: Turn, network: FlowNetwork) -> float:
        """How long validating a student takes: its result, the mean of start and result, and one pair for its curve."""
        if not (by := self.validation):
            return 0
        pairs = len(by.pairs if (fit := by.fit(turn.halved)) == "pad" else by.pairs[by.few])
        return by.seconds(network, fit) * ((1 + self.decides) * math.ceil(pairs / ranks.count()) + 2)

    def labelling(self, turn: Turn) -> str | None:
        """The role whose flow is learned. The paper has no refiner, so without a better network it has no turn."""
        if turn.labels != (other := OTHER[turn.role]) or other not in self.networks:
            return turn.role
        if not (self.validation and self.decides) or (self.shares_weights and other == "teacher"):
            return other
        if self.config.offline:
            # The start's labels are measured already, and a change of a few percent does not make them clearly worse.
            judged = self.networks | ({"student": self.student_start} if self.student_start is not None else {})
            own, its = (self.validation.label_error(judged[one]) for one in (turn.role, other))
            if not is_clearly_worse(its, own):
                return other
            self.remarks.append(
                f"{turn.stage}: the {other}'s pseudo-labels are clearly worse than the {turn.role}'s own (an estimated "
                f"{its:.2f} against {own:.2f} px), so it did not teach."
            )
            return turn.role
        if self.is_ahead(self.networks["student"], self.networks["teacher"]) == (other == "student"):
            return other
        advice = (
            "Give it trained weights (--student-init shipped, or --student raft_small), or many more steps on a GPU."
        )
        advice = "Train for longer, or on more varied video." if self.shares_weights else advice
        advice = advice if turn.stage == "round1_teacher" else "The rounds end here; fewer --rounds may gain more."
        behind = f"did not get ahead of the teacher, which keeps its weights. {advice}"
        reason = behind if other == "student" else "is ahead of the teacher already."
        self.remarks.append(f"{turn.stage}: left out, since the student {reason}")
        return None

    def completion(self, turn: Turn, flow_of: RefinedFlow) -> Completion | None:
        """What completes a turn's labels. The flow to the frames around a pair is a preset's, if it may be opened."""
        if not (self.config.complete_labels and turn.camera == "travels") or self.config.label_folder:
            return None
        way = partial(both_ways, Predictor(speed="balanced")) if flow_of.refiner else flow_of.both_ways
        return Completion(self.material.travel, way)

    def cache(self, turn: Turn) -> LabelCache:
        """Where this rank keeps a turn's labelled pairs."""
        return LabelCache(self.folder.path / LABELS / f"{turn.stage}_{ranks.number()}")

    def window(self, turn: Turn, flow_of: RefinedFlow, before: FlowNetwork, label: Callable[[int], Sample]) -> Window:
        """The pairs of a turn, which go on behind those of the turns before."""
        config, labeller, cache = turn.config(self.config), self.material.labeller, self.cache(turn)
        config = self.material.within_disk(turn, config, before, cache.folder.parent)
        is_whole, travel = labeller.is_whole(flow_of), self.material.travel
        return Window(config, cache, lambda number: labeller.place_of(self.labelled + number), label, is_whole, travel)

    def train(self, turn: Turn, before: FlowNetwork, step: Step, stream: Callable[[int], Iterator[Batch]]) -> None:
        """Take the steps of a turn, from its checkpoint if it has one."""
        config, steps, replan = turn.config(self.config), turn.steps or 0, None
        is_brief = config.offline and turn.role == "student" and config.turns()[1] > 0
        examiner = examiner_of(self.material.division.pairs, config)
        examiner = replace(examiner, pairs=1) if is_brief else examiner

        def examine(network: FlowNetwork) -> Examination:
            found = examiner(network)
            if self.validation:
                found.figures[REFERENCE], found.figures[f"{REFERENCE}_before"] = self.compared(turn, network, before)
            return found

        if self.clock and not steps:
            self.clock.allot(turn.stage, turn.share, self.seconds_to_validate(turn, before) if is_brief else 0)
            steps, replan = self.clock.plan(turn.stage)
        learner, twin = self.networks[turn.role], partial(label_terms, turn, config) if config.offline else None
        loop = partial(train, _warns=not is_brief, _warm_up_steps=turn.warm_up_steps)
        head = learning_head(learner) if turn.trains_head(learner) else nullcontext()
        with one_decoder(learner, turn.one_decoder), frozen_update(learner, turn.frozen_update), head:
            optimiser = _with_rates(learner, config.optimiser, turn.rate_factors(learner))
            loop(learner, step, stream, examine, config, steps, self.folder, turn.stage, replan, twin, optimiser)

    def note(self, turn: Turn, by: str, refiner: bool) -> None:
        """Count the pairs that a finished turn has learned from, and remove their labels."""
        steps = self.clock.done[turn.stage] if self.clock and not turn.steps else turn.steps or 0
        self.labelled += turn.entered(steps)
        seen = f"{self.material.labeller.different(turn.entered(steps))} of the {len(self.material.video)} pairs"
        way = "the refiner" if refiner else "a plain variational step"
        maker = f"by the {by}, {self.networks[by].description()['network']}, through {way}"
        maker = f"from {self.config.label_folder}" if turn.labels == "files" else maker
        self.lines.append(f"{turn.stage}: {steps} step{'s' * (steps != 1)} on {seen}, with pseudo-labels {maker}.")
        for cache in list(self.folder.path.glob(f"{LABELS}/{turn.stage}_*")):
            shutil.rmtree(cache, ignore_errors=True)


sys.modules[__name__].__class__ = _AlsoAWorkflow
