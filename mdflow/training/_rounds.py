"""The turns of mutual distillation: which are taken, for how long, and which are kept."""

from dataclasses import replace
from typing import NamedTuple

from mdflow.config import _FROM_TEACHER, DistillConfig
from mdflow.evaluation._reference import mean_error
from mdflow.evaluation._two_frames import RENDERED, WARPED
from mdflow.evaluation._validation import Better, Validation, is_ahead
from mdflow.kernels.review import has_review
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.devices import pick_device
from mdflow.training.pseudo_labels._offline import RefinedFlow

STUDENT_SHARE, SMALL_SHARE = 0.4, 0.04  # of a round's minutes; the second for a student that is far behind
FAR_BEHIND = 2.0  # times the teacher's error
LONG_STEPS, LONG_MINUTES = 10_000, 120  # of a GPU: a tenth of the steps of RAFT's first published stage
WELL_TRAINED = 0.8  # times DIS's error on rendered scenes: below it the full learning rate does more harm than good
PLAIN = 0.5  # the share of such a network's samples that are not augmented
# A trained FastFlowNet errs mostly along motion boundaries, which the census mask drops and a low exponent neglects.
TRAINED_FASTFLOWNET = {"supervised": {"exponent": 0.7}, "confidence": {"quantile": None}}


class Turn(NamedTuple):
    """One network learns: the student, or `backward` the teacher."""

    stage: str
    round: int
    backward: bool
    steps: int
    shift: int  # added to the seed: no turn sees the batches of another again


def turns(config: DistillConfig, number: int) -> tuple[Turn, Turn]:
    """The student's and the teacher's turn of a round."""
    student_steps, teacher_steps = config.turns()
    return (
        Turn(f"round{number}_student", number, False, student_steps, 2000 * number),
        Turn(f"round{number}_teacher", number, True, teacher_steps, 2000 * number + 1000),
    )


def is_long(config: DistillConfig) -> bool:
    """Whether a student from scratch has the budget to get ahead of a trained teacher."""
    enough = config.minutes >= LONG_MINUTES if config.minutes else config.turns()[0] >= LONG_STEPS
    return enough and pick_device(config.device).type != "cpu"


class Selection:
    """What validation decides; without one every turn is taken and kept. `remarks` tell of those that were not."""

    def __init__(
        self, config: DistillConfig, teacher: FlowNetwork, student: FlowNetwork, validation: Validation | None
    ) -> None:
        self.config, self.teacher, self.student, self.validation = config, teacher, student, validation
        self.fine_tuned = [network for network in (student, teacher) if self.is_well_trained(network)]
        self.remarks: list[str] = []
        self.last_trained = 0  # the round of the last turn that was taken

    def source(self, turn: Turn) -> FlowNetwork:
        """Whose flow is learned in a turn: that of the network which is ahead, without validation the other's."""
        if not self.validation or self.config.label_folder or (self.shares_weights and not turn.backward):
            return self.student if turn.backward else self.teacher
        leads = not self.is_far_behind(self.student) and self.holds(is_ahead, self.student, self.teacher)
        return self.student if leads else self.teacher

    def admits(self, turn: Turn) -> bool:
        """Whether a turn is taken. Offline the teacher's always is, since refinement puts its own flow ahead of it."""
        if self.source(turn) is (self.student if turn.backward else self.teacher):
            return True
        if not turn.backward:
            self.remarks.append(f"{turn.stage}: left out, since the student is ahead of the teacher already.")
            return False
        validation = self.validation_of(self.student)
        times = is_ahead.ratio(validation(self.student), validation(self.teacher))
        behind = f"the student did not get ahead of the teacher (its error is {times:.2f} times the teacher's)"
        self.remarks.append(
            f"{turn.stage}: {behind}, so it did not teach."
            if self.config.offline
            else f"{turn.stage}: left out, since {behind}, and the teacher keeps its weights. {self.advice(turn)}"
        )
        return self.config.offline

    def refined(self, source: FlowNetwork) -> RefinedFlow:
        """Its flow through the refiner; after the plain step where that is asked for, or does better for a student.

        The warped frames decide, since the reference flow is the refiner's own.
        """
        ways = [RefinedFlow(source, self.config.refiner and has_review())]
        if not (ways[0].refiner and self.validation) or source is self.teacher or self.shares_weights:
            return ways[0]
        ways.append(RefinedFlow(source, refiner=False))
        by_refiner, plain = (mean_error(way, self.validation.labelled[WARPED]) for way in ways)
        return ways[ranks.from_first(plain < by_refiner)]

    def share(self, turn: Turn) -> float:
        """A turn's share of the minutes that are left: all rounds take equally long."""
        whole = 1 / (self.config.rounds + 1 - turn.round)
        forward = whole * ((SMALL_SHARE if self.student_is_lost() else STUDENT_SHARE) if self.config.turns()[1] else 1)
        if not turn.backward:
            return forward
        return (whole - forward) / (1 - forward) if self.last_trained == turn.round else whole

    def rate_share(self, learner: FlowNetwork) -> float:
        """The share of the learning rate that it takes."""
        return learner._fine_tuning_share if learner in self.fine_tuned else 1

    def plain_share(self, learner: FlowNetwork) -> float:
        """The share of plain crops among its samples. LadderFlow, with one decoder for all scales, needs none."""
        return PLAIN if learner in self.fine_tuned and learner.description()["network"] != "ladderflow" else 0

    def advice(self, turn: Turn) -> str:
        """What to do about a student that is not ahead when it should teach."""
        if turn.stage != "round1_teacher":
            return "The rounds end here; fewer --rounds with longer turns may gain more."
        if self.shares_weights:
            return "Train for longer, or on more varied video."
        return (
            "Start the student from trained weights (--student-init FILE, --student-init teacher, or --student "
            "raft_small, whose weights are shipped), or give it many more steps on a GPU."
        )

    def keeps(self, turn: Turn, learner: FlowNetwork, before: FlowNetwork) -> bool:
        """Whether a turn has made the learner better on the held-out video than it was."""
        self.last_trained = turn.round
        if not self.validation or self.holds(is_ahead, learner, before, self.validation_of(learner)):
            return True
        longer = "Train for longer, or on more varied video."
        advice = "The teacher learns without it." if self.is_lost(learner) else longer
        self.remarks.append(
            f"{turn.stage}: taken back, since validation found no gain on the held-out video; the trained weights "
            f"are in checkpoints/best_{turn.stage}.safetensors. {advice}"
        )
        return False

    @property
    def shares_weights(self) -> bool:
        """Whether both are one architecture, so that each turn can go on from the weights of the one before."""
        return str(self.config.student.init) == _FROM_TEACHER

    def holds(self, test: Better, one: FlowNetwork, other: FlowNetwork, by: Validation | None = None) -> bool:
        """A test of two networks' figures, with the same answer on all ranks."""
        by = by or self.validation
        assert by is not None
        return ranks.from_first(test(by(one), by(other)))

    def is_far_behind(self, network: FlowNetwork) -> bool:
        """Whether a few pixels show that it has a multiple of the teacher's error."""
        if not self.validation or network is self.teacher:
            return False
        is_near = replace(is_ahead, share=FAR_BEHIND)
        return not self.holds(is_near, network, self.teacher, self.validation.quick)

    def student_is_lost(self) -> bool:
        """Whether the run is for the teacher, and the student will not get ahead of it in this budget."""
        is_short = self.config.offline and self.config.turns()[1] > 0 and not is_long(self.config)
        return is_short and self.is_far_behind(self.student)

    def is_lost(self, network: FlowNetwork) -> bool:
        """Whether this network is such a student."""
        return network is self.student and self.student_is_lost()

    def validation_of(self, network: FlowNetwork) -> Validation:
        """The quick one for such a student: the whole one of RAFT takes a CPU minutes."""
        assert self.validation is not None
        return self.validation.quick if self.is_lost(network) else self.validation

    def is_well_trained(self, network: FlowNetwork) -> bool:
        """Whether it is well ahead of DIS on the rendered scenes, so that it is only fine-tuned."""
        if not (self.validation and self.config.offline) or self.is_far_behind(network):
            return False
        return self.holds(Better((RENDERED,), share=WELL_TRAINED), network, create("dis"))
