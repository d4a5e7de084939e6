"""Whether the decisions that are made without ground truth agree with it.

    python -m benchmarks.validation labels CAMERA... [--students raft pwcnet lightflow]
    python -m benchmarks.validation rollback RUN=TEST... [--distances -0.5 0.5 1 2.5]
    python -m benchmarks.validation score RUN=TEST...

Cameras are as for benchmarks.cameras. TEST has other pairs of a finished run's camera, with ground truth.

labels: which network's pseudo-labels `distill` takes for the worse ones. It sees only the frames of test/.
rollback: whether `distill` keeps weights, averages them with the start or rolls them back. They lie at these distances
  from the teacher's start (0) to the end of its first turn (1); those beyond either end are mostly bad ones.
score: the rank correlation of the label-free score with the true error, over the weights that a run kept.
"""

import argparse
import copy
import tempfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from scipy.stats import spearmanr

from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.data import open_dataset
from mdflow.data.sample import PairList, Sample
from mdflow.data.split import read_division
from mdflow.distillation.rollback import settle
from mdflow.distillation.stored_plan import stored_turns
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.distillation.validation.reference import is_clearly_worse
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.validation import digest_of
from mdflow.labels.default_flow import WithDefault
from mdflow.labels.sources import RefinedFlow
from mdflow.networks.checkpoint import load_network
from mdflow.networks.mixing import mixed_weights
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import set_size, size_of
from mdflow.reports.tables import text_table
from mdflow.stored.trained_for import TrainedFor
from mdflow.system.settings import read_yaml
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.resuming import DIVISION
from teachers import load

CLEAR = 0.03  # a change of the true error
KEPT, AVERAGED, ROLLED_BACK = "kept", "averaged", "rolled back"


class Case(NamedTuple):
    """The verdict on some weights, and the relative change of the true error with them and with what the turn keeps."""

    verdict: str
    tried: float
    result: float

    @property
    def is_right(self) -> bool:
        """Whether the turn ends with a gain if the weights gained, and without a clear loss if they lost."""
        return self.result < 0 if self.tried < 0 else self.result < CLEAR


def cases(run: Path, test: str, distances: Sequence[float]) -> Iterator[Case]:
    """The case of the weights at each distance."""
    turn, saved = next(one for one in stored_turns(run) if one.role == "teacher"), run / "checkpoints"
    files = [saved / f"{name}.safetensors" for name in (f"refused_{turn.stage}", f"kept_{turn.stage}", "../teacher")]
    end, pairs = load_network(next(filter(Path.exists, files))), pairs_at(test)
    starts = {file.stem: load_network(file) for file in sorted(saved.glob("start_*.safetensors"))}  # the student first
    held_out, start = read_division(run / DIVISION, PairList()).pairs, starts["start_teacher"]
    refiner = read_yaml(run / "config.yaml").get("refiner", True)
    validation = ByReference(held_out, starts.values(), refiner, [WithDefault()] if turn.speed else [])
    set_size(start, size_of(end))
    start._trained_for = TrainedFor(turn.speed) if turn.speed else None
    before, network = error(from_frames(Predictor(start)), pairs), copy.deepcopy(start)
    for distance in distances:
        network.load_state_dict(mixed_weights(start.state_dict(), end.state_dict(), distance))
        tried, verdicts = error(from_frames(Predictor(network)), pairs), {digest_of(start): ROLLED_BACK}
        verdicts[digest_of(network)] = KEPT
        compared = partial(validation.compared, fit=validation.fit(turn.halved))
        with tempfile.TemporaryDirectory() as out, RunFolder(Path(out)) as folder:
            settle(turn, network, start, None, compared, folder, turn.camera == "travels")
        result = error(from_frames(Predictor(network)), pairs)
        yield Case(verdicts.get(digest_of(network), AVERAGED), tried / before - 1, result / before - 1)


def true_error(network: FlowNetwork, pairs: Sequence[Sample]) -> float:
    """The EPE of a network's pseudo-labels."""
    flow_of = RefinedFlow(network, refiner=True)
    return error(lambda pair: flow_of(pair.image1, pair.image2), pairs)


def rows(camera: Path, students: Sequence[str]) -> Iterator[list[str]]:
    """FastFlowNet's row, and that of each student with the verdict on its pseudo-labels."""
    pairs = pairs_at(str(camera / "test"))
    networks = {name: load(name) for name in ("fastflownet", *students)}
    validation = ByReference([Sample(pair.name, pair.image1, pair.image2) for pair in pairs], networks.values())
    own = validation.label_error(networks["fastflownet"])
    for name, network in networks.items():
        its = validation.label_error(network)
        verdict = "worse" if is_clearly_worse(its, own) else "better" if is_clearly_worse(own, its) else "alike"
        yield [camera.name, name, verdict, f"{its:.2f}", f"{true_error(network, pairs):.2f}"]


def print_labels(arguments: argparse.Namespace) -> None:
    """A row for each camera and network."""
    lines = [row for camera in arguments.sources for row in rows(Path(camera), arguments.students)]
    print(text_table(["camera", "labels by", "verdict", "estimated", "true EPE"], lines, 3))


def print_rollback(arguments: argparse.Namespace) -> None:
    """Each case, and their count."""
    right = []
    for run, _, test in (one.partition("=") for one in arguments.sources):
        for distance, case in zip(arguments.distances, cases(Path(run), test, arguments.distances), strict=True):
            print(f"{run} at {distance:g}: true EPE {case.tried:+.1%}, {case.verdict}: {case.result:+.1%}", flush=True)
            right += [case.is_right] if abs(case.tried) >= CLEAR else []
    print(f"It sides with the truth in {sum(right)} of the {len(right)} cases that differ by {CLEAR:.0%} or more.")


def print_score(arguments: argparse.Namespace) -> None:
    """Spearman's correlation for each run."""
    for run, _, test in (one.partition("=") for one in arguments.sources):
        examine = Examiner(open_dataset(test), 16)
        found = [examine(load_network(file)).figures for file in sorted(Path(run).rglob("*.safetensors"))]
        correlation = spearmanr(*([one[key] for one in found] for key in ("score", "epe"))).statistic
        print(f"{run}: a rank correlation of {correlation:.2f} over {len(found)} sets of weights")


def main(words: Sequence[str] | None = None) -> None:
    """Check one kind of decision."""
    decisions = {"labels": print_labels, "rollback": print_rollback, "score": print_score}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("decision", choices=decisions)
    parser.add_argument("sources", nargs="+", metavar="CAMERA|RUN=TEST")
    parser.add_argument("--students", nargs="+", default=["raft", "pwcnet", "lightflow"])
    parser.add_argument("--distances", nargs="+", type=float, default=[-0.5, 0.5, 1, 2.5])
    arguments = parser.parse_args(words)
    decisions[arguments.decision](arguments)


if __name__ == "__main__":
    main()
