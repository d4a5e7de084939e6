"""Whether the rollback of `distill` sides with the truth, on the weights of finished runs. Nothing is trained.

    python -m benchmarks.rollback RUN=TEST... [--distances -0.5 0.5 1 2.5]

TEST has other pairs of the run's camera, with ground truth. Weights are tried at these distances along the way from the
teacher's start (0) to the trained weights of its first turn (1); those beyond either end are mostly bad ones. Each is
given to the function that ends a turn of `distill`, which keeps it, averages it with the start, or rolls it back.
"""

import argparse
import copy
import tempfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.data._division import read_division
from mdflow.data.sample import _Pairs
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._validation import digest_of
from mdflow.networks._mixing import mixed_weights
from mdflow.networks._sizes import set_size, size_of
from mdflow.networks.checkpoint import load_network
from mdflow.system.settings import read_yaml
from mdflow.training._turn import Turn
from mdflow.training._verdict import settle
from mdflow.training.runs._planned import stored_turns
from mdflow.training.runs._resuming import DIVISION
from mdflow.training.runs.folder import RunFolder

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
    turn, saved = next(one for one in stored_turns(run, Turn) if one.role == "teacher"), run / "checkpoints"
    files = [saved / f"{name}.safetensors" for name in (f"refused_{turn.stage}", f"kept_{turn.stage}", "../teacher")]
    end, pairs = load_network(next(filter(Path.exists, files))), pairs_at(test)
    starts = {file.stem: load_network(file) for file in sorted(saved.glob("start_*.safetensors"))}  # the student first
    held_out, start = read_division(run / DIVISION, _Pairs()).pairs, starts["start_teacher"]
    validation = ByReference(held_out, starts.values(), read_yaml(run / "config.yaml").get("refiner", True))
    set_size(start, size_of(end))
    before, network = error(from_frames(Predictor(start)), pairs), copy.deepcopy(start)
    for distance in distances:
        network.load_state_dict(mixed_weights(start.state_dict(), end.state_dict(), distance))
        tried, verdicts = error(from_frames(Predictor(network)), pairs), {digest_of(start): ROLLED_BACK}
        verdicts[digest_of(network)] = KEPT
        with tempfile.TemporaryDirectory() as out, RunFolder(Path(out)) as folder:
            settle(turn, network, start, None, partial(validation.ratio, fit=validation.fit(turn.halved)), folder)
        result = error(from_frames(Predictor(network)), pairs)
        yield Case(verdicts.get(digest_of(network), AVERAGED), tried / before - 1, result / before - 1)


def main(words: Sequence[str] | None = None) -> None:
    """Print each case, and their count."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", metavar="RUN=TEST")
    parser.add_argument("--distances", nargs="+", type=float, default=[-0.5, 0.5, 1, 2.5])
    arguments, right = parser.parse_args(words), []
    for run, _, test in (one.partition("=") for one in arguments.runs):
        for distance, case in zip(arguments.distances, cases(Path(run), test, arguments.distances), strict=True):
            print(f"{run} at {distance:g}: true EPE {case.tried:+.1%}, {case.verdict}: {case.result:+.1%}", flush=True)
            right += [case.is_right] if abs(case.tried) >= CLEAR else []
    print(f"It sides with the truth in {sum(right)} of the {len(right)} cases that differ by {CLEAR:.0%} or more.")


if __name__ == "__main__":
    main()
