"""What an adaptation gave: its candidates with their figures, and the weights that it leaves."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from mdflow.adaptation._preset_stage import save_speeds
from mdflow.adaptation._selection import Candidate, best, judged
from mdflow.data.sample import Dataset
from mdflow.evaluation.evaluate import evaluate
from mdflow.evaluation.examine import Examiner
from mdflow.inference.adapted import RESULT
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork

VIDEO = "your video"  # among the data sets that a report shows


@dataclass(frozen=True)
class Adaptation:
    """What `adapt` did in the folder `out`.

    starts: sentences on the initial weights. candidates: weights with their label-free figures, the start first.
    others: networks for comparison. curated: for each video its name, frames, pairs used and what was left out.
    judged: for each set with ground truth the figures of candidates and others, by name. speeds: the candidates of each
    preset that has weights of its own. folders: the run folder of each stage. shown: the video, then those sets.
    """

    out: Path
    starts: Sequence[str]
    candidates: Sequence[Candidate]
    others: Sequence[Candidate]
    curated: Sequence[Sequence[str]]
    judged: Mapping[str, Mapping[str, Mapping[str, float]]]
    speeds: Mapping[str, Sequence[Candidate]]
    folders: Sequence[Path]
    shown: Mapping[str, Dataset]

    @property
    def network(self) -> FlowNetwork:
        """The network that model selection chose: that of network.safetensors."""
        return best(self.candidates).network


def save(result: Adaptation) -> Adaptation:
    """Write the chosen weights into its folder."""
    save_speeds(result.out, result.speeds)
    save_network(result.out / RESULT, result.network)
    return result


def epe_key(root: str) -> str:
    """The name of the figure that is a preset's EPE on a set with ground truth."""
    return f"EPE px, {root}"


def for_comparison(students: list[FlowNetwork], examine: Examiner) -> list[Candidate]:
    """What the report shows beside the candidates: no motion at all, and the student if there is one."""
    zero = judged("zero flow", create("zero"), examine)
    return [zero, *(judged(f"the student, {student.name}", student, examine) for student in students)]


def measured(networks: list[Candidate], test: Dataset) -> dict[str, dict[str, float]]:
    """The figures of each network on a labelled set."""
    return {one.name: evaluate(one.network, test, label_free=True) for one in networks}


def with_errors(candidate: Candidate, tests: Mapping[str, Dataset]) -> Candidate:
    """A candidate that has its EPE on each labelled set among its figures, under `epe_key`."""
    errors = {epe_key(root): evaluate(candidate.network, test)["epe"] for root, test in tests.items()}
    return replace(candidate, figures=candidate.figures | errors)
