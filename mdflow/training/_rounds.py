"""Who teaches whom in mutual distillation, and which weights are kept."""

import copy
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

from mdflow.config import _FROM_TEACHER, DistillConfig
from mdflow.evaluation._validation import RENDERED, Validation, improves_on, is_ahead, ratio
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks

STUDENT_SHARE = 0.4  # of a round's minutes
WELL_TRAINED = (
    0.8  # times DIS's error on rendered scenes: below it the full learning rate destroys more than it teaches
)
FINE_TUNING = 0.1  # the share of that rate which such a network takes


class Turn(NamedTuple):
    """One network learns from the other: for so many steps or, by the clock, this share of the time that is left."""

    stage: str
    learner: FlowNetwork
    other: FlowNetwork
    steps: int
    share: float
    shift: int  # added to the seed: no turn sees the batches of another again
    rate: float  # times the learning rate


@dataclass
class Rounds:
    """The turns of a run; `teach` trains the learner of one in place. Without a `validation` each is taken and kept."""

    config: DistillConfig
    teacher: FlowNetwork
    student: FlowNetwork
    teach: Callable[[Turn], None]
    validation: Validation | None
    remarks: list[str] = field(default_factory=list)

    def run(self) -> list[str]:
        """Take the rounds for as long as they gain; a sentence for each turn that was left out or taken back."""
        rates = self.rate_of(self.student), self.rate_of(self.teacher)
        student_steps, teacher_steps = self.config.turns()
        for number in range(1, self.config.rounds + 1):
            share, shift = 1 / (self.config.rounds + 1 - number), 2000 * number
            if student_steps:
                own = share * (STUDENT_SHARE if teacher_steps else 1)
                stage = f"round{number}_student"
                if self.forward(Turn(stage, self.student, self.teacher, student_steps, own, shift, rates[0])):
                    share = (share - own) / (1 - own) if teacher_steps else 0
            turn = Turn(
                f"round{number}_teacher", self.teacher, self.student, teacher_steps, share, shift + 1000, rates[1]
            )
            if teacher_steps and not self.backward(turn):
                break
        return self.remarks

    def forward(self, turn: Turn) -> bool:
        """The teacher teaches the student, unless that is ahead already; whether it did."""
        if self.validation and not self.shares_weights and self.holds(is_ahead, self.student, self.teacher):
            self.remarks.append(f"{turn.stage}: left out, since the student is ahead of the teacher already.")
            return False
        self.learn(turn)
        return True

    def backward(self, turn: Turn) -> bool:
        """The student teaches the teacher if it is ahead; whether the teacher has gained."""
        if self.validation and not self.holds(is_ahead, self.student, self.teacher):
            behind = ratio(self.validation(self.student), self.validation(self.teacher))
            self.remarks.append(
                f"{turn.stage}: left out, since the student did not get ahead of the teacher (its errors are "
                f"{behind:.2f} times the teacher's), and the teacher keeps its weights. {self.advice(turn)}"
            )
            return False
        return self.learn(turn)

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

    def learn(self, turn: Turn) -> bool:
        """Take a turn, and take it back if the learner got worse; whether it is kept."""
        before = copy.deepcopy(turn.learner)
        if self.shares_weights:
            turn.learner.load_state_dict(turn.other.state_dict())
        self.teach(turn)
        if not self.validation or self.holds(improves_on, turn.learner, before):
            return True
        turn.learner.load_state_dict(before.state_dict())
        self.remarks.append(
            f"{turn.stage}: taken back, since validation found no gain or a loss on other scenes; the trained weights "
            f"are in checkpoints/best_{turn.stage}.safetensors. Train for longer, or on more varied video."
        )
        return False

    @property
    def shares_weights(self) -> bool:
        """Whether both are one architecture, so that each turn can go on from the weights of the one before."""
        return str(self.config.student.init) == _FROM_TEACHER

    def holds(self, test: Callable[..., bool], one: FlowNetwork, other: FlowNetwork) -> bool:
        """A test of two networks' figures, with the same answer on all ranks."""
        assert self.validation is not None
        return ranks.from_first(test(self.validation(one), self.validation(other)))

    def rate_of(self, network: FlowNetwork) -> float:
        """The share of the learning rate at which a network learns."""
        if not (self.validation and self.config.offline):
            return 1.0
        well_trained = self.validation(network)[RENDERED] < WELL_TRAINED * self.validation(create("dis"))[RENDERED]
        return FINE_TUNING if ranks.from_first(well_trained) else 1.0
