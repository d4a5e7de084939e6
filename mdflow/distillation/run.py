"""What the turns of a distillation share: networks, video, facts, validation, clock and run folder."""

import math
from collections import deque
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace

import torch

from mdflow.config import CLASSICAL, FROM_TEACHER, DistillConfig
from mdflow.data.sample import Sample
from mdflow.distillation.decide import decide, further_binning, why_without_preset, with_labels, with_size
from mdflow.distillation.facts import Facts, measure
from mdflow.distillation.own_flow import own_flow_ratio, rendered_like
from mdflow.distillation.recipe import OTHER
from mdflow.distillation.rollback import GREAT_GAIN
from mdflow.distillation.starts import is_brought
from mdflow.distillation.stored_plan import store_plan
from mdflow.distillation.training_data import Material
from mdflow.distillation.turn import Turn
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.distillation.validation.by_student import ByStudent
from mdflow.distillation.validation.reference import is_clearly_worse
from mdflow.evaluation.examine import Examination
from mdflow.evaluation.ratios import GAIN, REFERENCE, ratio_of
from mdflow.evaluation.validation import digest_of, examiner_of
from mdflow.inference.at_speed import AtSpeed
from mdflow.kernels.core_library import has_core
from mdflow.labels.drives.travel import Survey, Travel
from mdflow.labels.labels import LabelledPair
from mdflow.labels.stages import stages_of
from mdflow.networks.modes import frozen_update
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import one_decoder
from mdflow.networks.sizes import as_flags, in_preset, size_of
from mdflow.system import ranks
from mdflow.system.settings import warn_once
from mdflow.training.clock import Clock
from mdflow.training.devices import pick_device
from mdflow.training.head import learning_head
from mdflow.training.loop import Stream, train
from mdflow.training.new_head import add_default_head, add_new_head
from mdflow.training.optimiser import with_rates
from mdflow.training.runs.folder import RunFolder
from mdflow.training.step import Step
from mdflow.training.unsupervised import changes_of


@dataclass
class Run:
    """What the turns of a run share. `remarks` tell what validation refused, `lines` what each turn learned from."""

    config: DistillConfig
    networks: dict[str, FlowNetwork]
    material: Material
    folder: RunFolder
    clock: Clock | None = None
    validation: ByReference | None = None
    facts: Facts | None = None  # known once the run has begun
    survey: Survey | None = None  # of a drive's clips
    remarks: list[str] = field(default_factory=list)
    lines: list[str] = field(default_factory=list)
    examples: dict[str, Sample] = field(default_factory=dict)  # a labelled pair of each role, for the report
    completed: deque[LabelledPair] = field(default_factory=lambda: deque(maxlen=3))  # for the report too
    labelled: int = 0  # pairs of this rank in the turns so far: the next one goes on behind them
    trained: set[str] = field(default_factory=set)  # the roles whose weights a turn has changed
    passes_own_flow: bool = False  # whether the student's flow labels and validates as it is
    student_start: FlowNetwork | None = None  # of the turn that has just ended, if that hardly changed the student

    def begin(self, turns: Sequence[Turn], travel: Travel | None, stored: Facts | None) -> list[Turn]:
        """Measure the video, unless a resumed run has `stored` its facts; decide the turns, and store the plan."""
        own_flow = stored.own_flow if stored else None if travel else self.try_student(turns)
        self.passes_own_flow = any(with_labels(turn, own_flow).learns_own_flow() for turn in turns)
        if self.config.reference_flow and self.passes_own_flow:
            self.validation = ByStudent(self.material.division.pairs, self.networks["student"])
        elif self.config.reference_flow:
            stages = stages_of(self.config, "travels" if travel else "auto", self.survey)
            self.validation = self.material.validation(self.networks.values(), stages)
        self.facts = stored or measure(self.material, self.validation, travel, own_flow)
        decided = [self.fitted(turn) for turn in decide(turns, self.facts, self.sized)]
        store_plan(self.folder, self.config, decided, self.material.division, self.facts)
        return decided

    def try_student(self, turns: Sequence[Turn]) -> float | None:
        """`Facts.own_flow` where a turn leaves it open.

        The shipped students are known to gain by the correction. So is a drive, even behind its true flow.
        """
        is_open = any(turn.corrected == "auto" and turn.labels == "student" for turn in turns)
        has_correction = self.config.refiner and self.config.reference_flow is True and has_core()
        if not (is_open and has_correction and is_brought(self.config.student)):
            return None
        return own_flow_ratio(self.networks["student"], rendered_like(self.material.division.pairs))

    def sized(self, turn: Turn) -> Turn:
        """`with_size` of the turn's network. A run without the refiner has no preset and no rendered samples either."""
        assert self.facts is not None
        config, network = self.config, self.networks[turn.role]
        has_preset = config.offline and config.refiner and not self.is_classical
        sized = turn if has_preset else turn.model_copy(update={"speed": None, "rendered": 0})
        may_add_head = config.offline and config._may_add_head
        sized = with_size(sized, self.facts, size_of(network), getattr(config, turn.role).options, may_add_head)
        is_asked = config.offline and size_of(network) and "speed" in getattr(config, f"{turn.role}_turn")
        if is_asked and turn.speed and not sized.speed:
            reason = why_without_preset(turn.role, config) or f"the size {as_flags(sized.options())}"
            warn_once(f"With {reason} the {turn.role} is not trained for the preset {turn.speed}, and runs alone.")
        return sized

    def further_binning(self, turn: Turn) -> int:
        """By how much the turn's preset shrinks the run's frames before its network does."""
        return further_binning(turn, self.facts) if self.facts else 1

    def fitted(self, turn: Turn) -> Turn:
        """Fit a turn and its network to each other. The recipe paper takes off a head that nobody has asked for."""
        network, asked = self.networks[turn.role], getattr(self.config, turn.role).options | turn.options()
        if turn.options().get("head"):
            self.start_head(network)
        elif size_of(network).get("head") and not (self.config.offline or "head" in asked):
            turn = turn.changed({"size.head": False})
        return turn.fitted(network)

    def start_head(self, network: FlowNetwork) -> None:
        """Give a FastFlowNet without a head the default's, or one from random weights if no shipped ones are opened."""
        if size_of(network).get("head", True):
            return
        if self.is_classical:
            add_new_head(network, self.material.division.pairs, self.config.seed)
        elif self.config._may_add_head:
            add_default_head(network)

    @property
    def shares_weights(self) -> bool:
        """Whether both are one architecture, so that each turn can go on from the weights of the one before."""
        return str(self.config.student.init) == FROM_TEACHER

    @property
    def is_classical(self) -> bool:
        """Whether validation and the head go without shipped weights."""
        return self.config.reference_flow == CLASSICAL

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
        network = network if digest_of(network) == digest_of(other) else self.with_best_stages(network)
        return self.validation.compared(network, other, self.validation.fit(turn.halved))

    def with_best_stages(self, network: FlowNetwork) -> FlowNetwork:
        """The network in its preset without the fusion, if that is clearly better; else as it is.

        The fusion finds motion that a network has never seen, so it stays in a close case. On a drive it also corrects
        a speed that was learned by heart, so it goes only for a great gain over the untrained preset.
        """
        if not (self.validation and self.decides and network._trained_for):
            return network
        without = in_preset(network, network._trained_for._replace(fusion=False))
        is_drive = self.facts and self.facts.travel
        if is_drive and self.validation.ratio(without, AtSpeed(network._trained_for.speed)) > GREAT_GAIN:
            return network
        return without if self.validation.ratio(without, network) < GAIN else network

    def settle_fusion(self) -> None:
        """Leave the fusion out of each trained network's preset where validation finds that better."""
        for role, network in self.networks.items():
            if role in self.trained:
                network._trained_for = self.with_best_stages(network)._trained_for

    def ratio(self, turn: Turn, network: FlowNetwork, other: FlowNetwork) -> float:
        """Validation's figure of a network as a share of the other's."""
        return ratio_of(*self.compared(turn, network, other))

    def seconds_to_validate(self, turn: Turn, network: FlowNetwork) -> float:
        """How long validating a student takes: its result, the mean of start and result, and one pair for its curve."""
        if not (by := self.validation):
            return 0
        pairs = len(by.pairs if (fit := by.fit(turn.halved)) == "pad" else by.pairs[by.few])
        return by.seconds(network, fit) * ((1 + self.decides) * math.ceil(pairs / ranks.count()) + 2)

    def is_like_zero_flow(self, role: str, learner: str) -> bool:
        """Whether a role finds no motion where the learner does. Its refined labels would hide that."""
        by, network = self.validation, self.networks[role]
        if not by or network._fine_tuned:
            return False
        fit = "pad" if by.knows(network) else by.fit(halved=True)
        return not by.finds_motion(network, fit) and by.finds_motion(self.networks[learner])

    def labelling(self, turn: Turn) -> str | None:
        """The role whose flow is learned. The paper has no refiner, so without a better network it has no turn."""
        if self.passes_own_flow and turn.role == "student":
            self.remarks.append(f"{turn.stage}: left out, since the student is ahead of the teacher already.")
            return None
        if turn.learns_own_flow():
            return "student"
        if turn.labels != (other := OTHER[turn.role]) or other not in self.networks:
            return turn.role
        if self.config.offline and other == "student" and self.is_like_zero_flow(other, turn.role):
            self.remarks.append(
                f"{turn.stage}: the student's own flow is hardly better than zero flow, so the teacher "
                "made its own pseudo-labels. Train the student for longer, or give it trained weights."
            )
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

    @property
    def device(self) -> torch.device:
        """The run's device with its number, by which other threads find it."""
        return torch.empty(0, device=pick_device(self.config.device)).device

    def train(self, turn: Turn, before: FlowNetwork, step: Step, stream: Stream, may_record: bool = True) -> None:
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
        learner = self.networks[turn.role]
        head = learning_head(learner) if turn.trains_head(learner) else nullcontext()
        with one_decoder(learner, turn.one_decoder), frozen_update(learner, turn.frozen_update), head:
            optimiser = with_rates(learner, config.optimiser, turn.rate_factors(learner))
            train(
                learner,
                step,
                stream,
                examine,
                config,
                steps,
                self.folder,
                turn.stage,
                replan=replan,
                optimiser=optimiser,
                warns=not is_brief,
                warm_up_steps=turn.warm_up_steps,
                changes_at=changes_of(config.loss) if turn.photometric and not config.offline else (),
                may_record=may_record,
            )

    def note(self, turn: Turn, by: str, refiner: bool) -> None:
        """Count the pairs that a finished turn has learned from."""
        steps = self.clock.done[turn.stage] if self.clock and not turn.steps else turn.steps or 0
        self.labelled += turn.entered(steps)
        seen = f"{self.material.order.different(turn.entered(steps))} of the {len(self.material.video)} pairs"
        way = "the refiner" if refiner else "a plain variational step"
        way = "as they are" if turn.learns_own_flow() else f"through {way}"
        maker = f"by the {by}, {self.networks[by].description()['network']}, {way}"
        maker = f"from {self.config.label_folder}" if turn.labels == "files" else maker
        self.lines.append(f"{turn.stage}: {steps} step{'s' * (steps != 1)} on {seen}, with pseudo-labels {maker}.")
        self.lines += [f"{turn.stage}: some samples were rendered scenes with ground truth."] * bool(turn.rendered)
