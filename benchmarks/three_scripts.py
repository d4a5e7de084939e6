"""What distillation adds to pretraining at equal minutes: the EPE of each network alone, as a share of DIS's.

python -m benchmarks.three_scripts -o OUT --clips CLIPS --on SET... [--rows ROW...] [--seeds 1 2 3]

Each row is a command line; one whose weights are in OUT already is only measured.
"""

import argparse
import shlex
from pathlib import Path

import numpy as np

from mdflow.commands import main as mdflow
from mdflow.data import open_dataset
from mdflow.data.sample import Sample
from mdflow.evaluation.examine import errors_of
from mdflow.networks import create
from mdflow.networks.checkpoint import load_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table

LADDER = "distill --teacher ladderflow --init {out}/first/network.safetensors --student-init teacher"
FAST = "distill --teacher fastflownet --init {out}/fast_first/network.safetensors"
ROWS = {
    "first": "pretrain --network ladderflow --minutes 5",
    "photometric": "pretrain --network ladderflow --minutes 20",
    "mutual": f"{LADDER} --minutes 15",
    "forward_only": f"{LADDER} --minutes 15 --set teacher_steps=0",
    "no_mask": f"{LADDER} --minutes 15 --set confidence.occlusion=false --set confidence.quantile=null",
    "online": f"{LADDER} --minutes 15 --set offline=false --batch-size 1 --set optimiser.orthogonal=true",
    "fast_first": "pretrain --network fastflownet --minutes 5",
    "fast_photometric": "pretrain --network fastflownet --minutes 11",
    "fast_mutual": f"{FAST} --student raft_small --minutes 6",
}


def command_of(row: str, out: Path, clips: str, seed: int) -> list[str]:
    """The arguments of `mdflow` for a row, in the folder of its seed."""
    words = shlex.split(ROWS[row].format(out=shlex.quote(str(out))))
    return [*words, "--data", clips, "--seed", str(seed), "-o", str(out / row), "--resume"]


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
    arguments = parser.parse_args()
    sets = [labelled_pairs(source) for source in arguments.on]
    dis, lines = errors(create("dis"), sets), []
    for row in (one for one in ROWS if one in arguments.rows):
        for seed in arguments.seeds:
            out = arguments.out / f"seed{seed}"
            if not any((out / row).glob("*.safetensors")) and mdflow(command_of(row, out, arguments.clips, seed)):
                raise SystemExit(f"The row {row} did not run.")
            for path in sorted((out / row).glob("*.safetensors")):
                shares = errors(load_network(path), sets) / dis
                lines.append([row, path.stem, str(seed), *(f"{share:.2f}" for share in (*shares, shares.mean()))])
    print(text_table(["row", "weights", "seed", *(Path(source).name for source in arguments.on), "mean"], lines, 2))


if __name__ == "__main__":
    main()
