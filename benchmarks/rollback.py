"""Whether the validation of `distill` sides with the truth, on the weights of finished runs. Nothing is trained.

    python -m benchmarks.rollback RUN=TEST... [--distances -0.5 0.5 1 2.5]

TEST has other pairs of the run's camera, with ground truth. Weights are tried at these distances along the way from the
teacher's start (0) to its trained weights (1); those beyond either end are mostly bad ones.
"""

import argparse
import copy
from collections.abc import Iterator, Sequence
from pathlib import Path

from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.data._division import read_division
from mdflow.data.sample import _Pairs
from mdflow.evaluation._by_reference import ByReference
from mdflow.networks._mixing import mixed_weights
from mdflow.networks._sizes import set_size, size_of
from mdflow.networks.checkpoint import load_network
from mdflow.training.runs._resuming import DIVISION

CLEAR = 0.03  # a change of the true error


def changes(run: Path, test: str, distances: Sequence[float]) -> Iterator[tuple[float, float]]:
    """For each distance the relative change of the true error, and that of validation's figure."""
    student, start = (load_network(run / f"checkpoints/start_{role}.safetensors") for role in ("student", "teacher"))
    refused, pairs = run / "checkpoints/refused_round1_teacher.safetensors", pairs_at(test)
    end = load_network(refused if refused.exists() else run / "teacher.safetensors")
    validation = ByReference(read_division(run / DIVISION, _Pairs()).pairs, [student, start])
    set_size(start, size_of(end))
    before, network = error(from_frames(Predictor(start)), pairs), copy.deepcopy(start)
    for distance in distances:
        network.load_state_dict(mixed_weights(start.state_dict(), end.state_dict(), distance))
        own, other = validation.compared(network, start)
        yield error(from_frames(Predictor(network)), pairs) / before - 1, own / other - 1


def main() -> None:
    """Print each case, and their count."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", metavar="RUN=TEST")
    parser.add_argument("--distances", nargs="+", type=float, default=[-0.5, 0.5, 1, 2.5])
    arguments, agreed = parser.parse_args(), []
    for run, _, test in (one.partition("=") for one in arguments.runs):
        for distance, (true, seen) in zip(
            arguments.distances, changes(Path(run), test, arguments.distances), strict=True
        ):
            print(f"{run} at {distance:g}: true EPE {true:+.1%}, validation {seen:+.1%}", flush=True)
            agreed += [(true < 0) == (seen < 0)] if abs(true) >= CLEAR else []
    print(f"It sides with the truth in {sum(agreed)} of the {len(agreed)} cases that differ by {CLEAR:.0%} or more.")


if __name__ == "__main__":
    main()
