"""What distillation adds to pretraining at equal minutes: the EPE of each network alone, as a share of DIS's.

python -m benchmarks.three_scripts -o OUT --clips CLIPS --on SET... [--rows ROW...] [--seeds 1 2 3]

Each row is a command line; one whose weights are in OUT already is only measured.
"""

import argparse
import shlex
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import patch

import numpy as np

from mdflow.commands import main as mdflow
from mdflow.data import open_dataset
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment._plain_crops import plain_crop
from mdflow.data.batches import Batch
from mdflow.data.sample import Sample
from mdflow.evaluation.examine import errors_of
from mdflow.networks import create
from mdflow.networks.checkpoint import load_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table
from mdflow.system import _local_ranks

MINUTES, RAFT = (5, 15), "raft-small.pth"
LADDER = "distill --teacher ladderflow --init {out}/first/network.safetensors --student-init teacher"
FAST = "distill --teacher fastflownet --init {out}/fast_first/network.safetensors"
PAPER = f"{LADDER} --recipe paper --batch-size 1 --set optimiser.soap=true --set optimiser.learning_rate=1e-3"
ROWS = {
    "first": "pretrain --network ladderflow",
    "photometric": "pretrain --network ladderflow",
    "mutual": LADDER,
    "forward_only": f"{LADDER} --set teacher_steps=0",
    "no_mask": f"{LADDER} --set confidence.occlusion=false --set confidence.quantile=null",
    "no_augmentation": f"{LADDER} --set never_worse=false",  # validation would take its turns back
    "paper": f"{PAPER} --set never_worse=false",
    "paper_no_unsupervised": f"{PAPER} --set never_worse=false --set unsupervised=0",
    "fast_first": "pretrain --network fastflownet",
    "fast_photometric": "pretrain --network fastflownet",
    "fast_mutual": f"{FAST} --student raft_small",
    "fast_published": f"{FAST} --student raft_small --student-init {{raft}}",
    **{f"fast_{student}": f"{FAST} --student {student}" for student in ("raft", "pwcnet", "lightflow")},
}


class Crops(HardViews):
    """In the place of hard views: parts of the labelled pairs as they are."""

    def __getitem__(self, number: int) -> Batch:
        width, height = (self.sides // 2).tolist()
        return plain_crop(self.dataset[0], (height, width), np.random.default_rng([self.seed, number]))


def command_of(
    row: str, out: Path, clips: str, seed: int, minutes: Sequence[float] = MINUTES, raft: str = RAFT
) -> list[str]:
    """The words of a row's command, in the folder of its seed."""
    first, more = minutes
    own = first if row.endswith("first") else first + more if row.endswith("photometric") else more
    words = shlex.split(ROWS[row].format(out=shlex.quote(str(out)), raft=shlex.quote(raft)))
    return [*words, "--minutes", str(own), "--data", clips, "--seed", str(seed), "-o", str(out / row)]


def train(row: str, words: list[str]) -> None:
    """Run the command of a row."""
    plain = row == "no_augmentation"
    if plain and _local_ranks.usable() > 1:
        raise SystemExit(
            f"The row {row} is for one process; set OMP_NUM_THREADS=1 for the rows to compare it with too."
        )
    with patch("mdflow.data.augment._label_samples.HardViews", Crops) if plain else nullcontext():
        if mdflow([*words, "--resume"]):
            raise SystemExit(f"The row {row} did not run.")


def labelled_pairs(source: str) -> list[Sample]:
    """The pairs of a set that have ground truth."""
    dataset = open_dataset(source)
    return [pair for pair in map(dataset.__getitem__, range(len(dataset))) if pair.flow12 is not None]


def errors(network: FlowNetwork, sets: list[list[Sample]]) -> np.ndarray:
    """The mean EPE on each set."""
    return np.array([np.mean([error[pair.known1].mean() for pair, error in errors_of(network, one)]) for one in sets])


def main() -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--clips", required=True, help="unlabelled video")
    parser.add_argument("--on", nargs="+", required=True, metavar="SET", help="labelled sets of other scenes")
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS))
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3])
    parser.add_argument("--minutes", nargs=2, type=float, default=MINUTES, help="of pretraining, and after it")
    parser.add_argument("--raft", default=RAFT, help="the published weights, for the row fast_published")
    arguments = parser.parse_args()
    sets = [labelled_pairs(source) for source in arguments.on]
    dis, lines = errors(create("dis"), sets), []
    for row in arguments.rows:
        for seed in arguments.seeds:
            out = arguments.out / f"seed{seed}"
            if not any((out / row).glob("*.safetensors")):
                train(row, command_of(row, out, arguments.clips, seed, arguments.minutes, arguments.raft))
            for path in sorted((out / row).glob("*.safetensors")):
                shares = errors(load_network(path), sets) / dis
                lines.append([row, path.stem, str(seed), *(f"{share:.2f}" for share in (*shares, shares.mean()))])
    print(text_table(["row", "weights", "seed", *(Path(source).name for source in arguments.on), "mean"], lines, 2))


if __name__ == "__main__":
    main()
