"""What each part of the distillation gains: the true error from one stage 1, in equal steps, pair by pair.

    python -m benchmarks.method VIDEO --on SET... -o OUT [--rows ROW...] [--seeds 1 2 3] [--init FILE] [--steps N]

Each row is a file in benchmarks/plans, which has all values that the training reads. No row has a head, and none is
rolled back. A stopped run goes on when the command is repeated, and a finished one is only measured.

A row's EPE is the geometric mean over seeds and pairs. Its ratio to the row `distillation` has a 95 % interval, for
other seeds and other pairs. That takes the pairs to be independent, so it is too narrow for frames of one scene.
"""

import argparse
import json
from collections.abc import Mapping, Sequence
from pathlib import Path

import numpy as np
from scipy import stats

from benchmarks.cameras import _finish
from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.data.augment._label_samples import labelling_shrink
from mdflow.data.sample import Sample
from mdflow.evaluation._label_quality import FITS
from mdflow.reports.tables import text_table
from teachers import load

PLANS = Path(__file__).with_name("plans")
START, BASE = "stage1", "distillation"
ROWS = "pretraining", BASE, "no_mask", "no_augmentation", "no_unsupervised", "raft_labels"


def trained(row: str, seed: int, init: Path | None, arguments: argparse.Namespace) -> Path:
    """The weights of a row's finished run."""
    verb, result = ("pretrain", "network") if row in (START, "pretraining") else ("distill", "teacher")
    words = [verb, "--config", PLANS / f"{row}.yaml", "--data", arguments.video, "--seed", seed]
    words += ["--init", init] * bool(init) + ["--steps", arguments.steps] * bool(arguments.steps)
    return _finish(words, arguments.out / f"{row}_seed{seed}") / f"{result}.safetensors"


def errors_of(file: Path, pairs: Sequence[Sample]) -> list[float]:
    """The EPE of each pair. Large frames are shrunk for the network, as they were in training."""
    network = load("fastflownet", file, shrink=1, fine_iterations=0, head=False)
    return [error(from_frames(Predictor(network, FITS[labelling_shrink(one.image1)])), [one]) for one in pairs]


def ratio_of(errors: np.ndarray, others: np.ndarray) -> tuple[float, float, float]:
    """The geometric mean of the ratios of errors (seeds, pairs), and the ends of its 95 % interval.

    Student's intervals over the seeds' means and over the pairs' means are added in quadrature.
    """
    logs = np.log(errors / others)
    means = [one for one in (logs.mean(0), logs.mean(1)) if len(one) > 1]
    reach = np.linalg.norm([stats.t.ppf(0.975, len(one) - 1) * stats.sem(one) for one in means]) if means else np.inf
    return np.exp(logs.mean()), np.exp(logs.mean() - reach), np.exp(logs.mean() + reach)


def table_of(errors: Mapping[str, np.ndarray]) -> str:
    """The rows' errors (seeds, pairs) as text."""
    lines = []
    for row, own in errors.items():
        ratio, low, high = ratio_of(own, errors[BASE])
        compared = ["", ""] if row == BASE else [f"{ratio:.3f}", f"{low:.3f} to {high:.3f}"]
        lines.append([row, f"{np.exp(np.log(own).mean()):.3f}", *compared])
    seeds, pairs = errors[BASE].shape
    note = f"{seeds} seeds." if seeds > 1 else "one seed, so the intervals leave out how much seeds differ."
    return f"{text_table(['row', 'EPE', f'ratio to {BASE}', '95 % interval'], lines)}\n{pairs} pairs, {note}"


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("video", metavar="VIDEO", help="unlabelled, to learn from")
    parser.add_argument("--on", nargs="+", required=True, metavar="SET", help="other pairs, with ground truth")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=ROWS)
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3], help="of the rows; stage 1 has the seed 0")
    parser.add_argument("--init", type=Path, metavar="FILE", help="a stage 1 that you have already")
    parser.add_argument("--steps", type=int, help="of every run, in place of its plan's")
    arguments = parser.parse_args(words)
    pairs = [pair for root in arguments.on for pair in pairs_at(root)]
    asked, record = json.dumps([arguments.video, str(arguments.init), arguments.steps]), arguments.out / "asked.json"
    if record.exists() and (begun := record.read_text(encoding="utf-8")) != asked:
        parser.error(f"'{arguments.out}' was begun with the VIDEO, --init and --steps {begun}; give another -o.")
    start = arguments.init or trained(START, 0, None, arguments)
    errors = {START: np.array([errors_of(start, pairs)])}
    arguments.out.mkdir(parents=True, exist_ok=True)
    record.write_text(asked, encoding="utf-8")
    for row in dict.fromkeys([BASE, *arguments.rows]):
        errors[row] = np.array([errors_of(trained(row, seed, start, arguments), pairs) for seed in arguments.seeds])
    print(table_of(errors))


if __name__ == "__main__":
    main()
