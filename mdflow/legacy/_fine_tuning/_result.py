"""What an adaptation gave: its candidates with their figures, and the weights that it leaves."""

from mdflow.adaptation import _result
from mdflow.adaptation._result import VIDEO, epe_key, measured, with_errors  # noqa: F401 (imported from here too)
from mdflow.evaluation.examine import Examiner
from mdflow.inference.adapted import RESULT
from mdflow.legacy._fine_tuning._preset_stage import save_speeds
from mdflow.legacy._fine_tuning._selection import Candidate, best, judged
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork


class Adaptation(_result.Adaptation):
    """An adaptation that has trained the network of network.safetensors."""

    @property
    def network(self) -> FlowNetwork:
        """The network that model selection chose."""
        return best(self.candidates).network


def save(result: Adaptation) -> Adaptation:
    """Write the chosen weights into its folder."""
    save_speeds(result.out, result.speeds)
    save_network(result.out / RESULT, result.network)
    return result


def for_comparison(students: list[FlowNetwork], examine: Examiner) -> list[Candidate]:
    """What the report shows beside the candidates: no motion at all, and the student if there is one."""
    zero = judged("zero flow", create("zero"), examine)
    return [zero, *(judged(f"the student, {student.name}", student, examine) for student in students)]
