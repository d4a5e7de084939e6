"""The turns of mutual distillation: which are taken, for how long, and which are kept."""

from typing import NamedTuple

from mdflow.config import _FROM_TEACHER, DistillConfig
from mdflow.evaluation._validation import RENDERED, Better, Validation, improves_on, is_ahead
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks

STUDENT_SHARE = 0.4  # of a round's minutes
WELL_TRAINED = 0.8  # times DIS's error on rendered scenes: below it the full learning rate does more harm than good
FINE_TUNING = 0.1  # the share of that rate which such a network takes


class Turn(NamedTuple):
    """One network learns from the other: the student, or `backward` the teacher."""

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


class Selection:
    """What validation decides; without one every turn is taken and kept. `remarks` tell of those that were not."""

    def __init__(
        self, config: DistillConfig, teacher: FlowNetwork, student: FlowNetwork, validation: Validation | None
    ) -> None:
        self.config, self.teacher, self.student, self.validation = config, teacher, student, validation
        self.rates = {network: self.rate_of(network) for network in (student, teacher)}
        self.remarks: list[str] = []
        self.last_trained = 0  # the round of the last turn that was taken

    def admits(self, turn: Turn) -> bool:
        """Whether a turn is taken: only the network that is ahead teaches."""
        if not self.validation or self.config.label_folder or (self.shares_weights and not turn.backward):
            return True
        if self.holds(is_ahead, self.student, self.teacher) == turn.backward:
            return True
        behind = is_ahead.ratio(self.validation(self.student), self.validation(self.teacher))
        self.remarks.append(
            f"{turn.stage}: left out, since the student did not get ahead of the teacher (its errors are "
            f"{behind:.2f} times the teacher's), and the teacher keeps its weights. {self.advice(turn)}"
            if turn.backward
            else f"{turn.stage}: left out, since the student is ahead of the teacher already."
        )
        return False

    def share(self, turn: Turn) -> float:
        """A turn's share of the minutes that are left: all rounds take equally long."""
        whole = 1 / (self.config.rounds + 1 - turn.round)
        forward = whole * (STUDENT_SHARE if self.config.turns()[1] else 1)
        if not turn.backward:
            return forward
        return (whole - forward) / (1 - forward) if self.last_trained == turn.round else whole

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
        """Whether a turn has made the learner better than it was; one that was behind DIS had nothing to forget."""
        self.last_trained = turn.round
        if not self.validation or self.holds(improves_on if self.beats_dis(before) else is_ahead, learner, before):
            return True
        self.remarks.append(
            f"{turn.stage}: taken back, since validation found no gain or a loss on other scenes; the trained weights "
            f"are in checkpoints/best_{turn.stage}.safetensors. Train for longer, or on more varied video."
        )
        return False

    @property
    def shares_weights(self) -> bool:
        """Whether both are one architecture, so that each turn can go on from the weights of the one before."""
        return str(self.config.student.init) == _FROM_TEACHER

    def holds(self, test: Better, one: FlowNetwork, other: FlowNetwork) -> bool:
        """A test of two networks' figures, with the same answer on all ranks."""
        assert self.validation is not None
        return ranks.from_first(test(self.validation(one), self.validation(other)))

    def rate_of(self, network: FlowNetwork) -> float:
        """The share of the learning rate at which a network learns."""
        if not (self.validation and self.config.offline):
            return 1.0
        return FINE_TUNING if self.beats_dis(network, WELL_TRAINED) else 1.0

    def beats_dis(self, network: FlowNetwork, share: float = 1.0) -> bool:
        """Whether its error on the rendered scenes is below this share of DIS's."""
        return self.holds(Better((RENDERED,), share=share), network, create("dis"))
