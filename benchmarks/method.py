"""What each part of the distillation gains: the true error from one stage 1, in equal steps, pair by pair.

    python -m benchmarks.method VIDEO --on SET... -o OUT [--rows ROW...] [--seeds 1 2 3] [--init FILE] [--steps N]
        [--over-time]

Each row is a file in benchmarks/plans, which has all values that the training reads. No row has a head, and none is
rolled back. A stopped run goes on when the command is repeated, and a finished one is only measured. For the row
`student_labels` each seed first trains a `raft_small` from random weights, and for `full_student_labels` a `raft`. So
these rows end MDFlow's three stages. `long_distillation` takes as long as `student_labels` with its student.

A row's EPE is the geometric mean over seeds and pairs. Its ratio to the row `distillation` has a 95 % interval, for
other seeds and other pairs. That takes the pairs to be independent, so it is too narrow for frames of one scene.
A second table gives the ratios on each SET, since a part can pay on one kind of video and cost on another.
"""

import argparse
import json
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import numpy as np
from scipy import stats

from benchmarks.cameras import finished_run
from benchmarks.shares import error, from_frames, pairs_at
from benchmarks.snapshots import steps_of, taking_snapshots, weights_at
from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.distillation.labels.scale import FITS, labelling_shrink
from mdflow.networks.checkpoint import read_network
from mdflow.networks.sizes import set_size
from mdflow.reports.tables import text_table
from teachers import load

PLANS = Path(__file__).with_name("plans")
START, BASE = "stage1", "distillation"
STUDENTS = {"student_labels": "student", "full_student_labels": "full_student"}  # the plan of each row's stage 2
ROWS = "pretraining", BASE, "no_mask", "no_augmentation", "no_unsupervised", "raft_labels", *STUDENTS
RIVAL = "long_distillation"  # the only row with more steps


def trained(row: str, seed: int, init: Path | None, arguments: argparse.Namespace) -> Path:
    """The weights of a row's finished run."""
    role = "network" if row in (START, "pretraining") else "student" if row in STUDENTS.values() else "teacher"
    verb, run = "pretrain" if role == "network" else "distill", arguments.out / f"{row}_seed{seed}"
    words = [verb, "--config", PLANS / f"{row}.yaml", "--data", arguments.video, "--seed", seed]
    words += ["--init", init] * bool(init) + ["--steps", arguments.steps] * bool(arguments.steps)
    if row in STUDENTS:
        words += ["--student-init", student_of(row, seed, init, arguments)]
    with taking_snapshots(run):
        return finished_run(words, run) / f"{role}.safetensors"


def student_of(row: str, seed: int, init: Path | None, arguments: argparse.Namespace) -> Path:
    """The weights of the stage 2 that labels for a row's seed."""
    return trained(STUDENTS[row], max(seed - 1, 0), init, arguments)


def errors_of(file: Path, pairs: Sequence[Sample], refine: int = 0, step: int | None = None) -> list[float]:
    """The EPE of each pair, by a run's result or its snapshot at a `step`. Large frames are shrunk, as in training."""
    network = load(read_network(file)[0], file)
    set_size(network, {"shrink": 1, "fine_iterations": 0, "head": False})
    if step:
        network.load_state_dict(weights_at(file.parent, step))
    ways = {by: from_frames(Predictor(network, fit, refine=refine)) for by, fit in FITS.items()}
    return [error(ways[labelling_shrink(one.image1)], [one]) for one in pairs]


def over_time(files: Iterable[Path], pairs: Sequence[Sample]) -> str:
    """The error of each run's snapshots, as text."""
    lines = [
        [file.parent.name, str(step), f"{stats.gmean(errors_of(file, pairs, step=step)):.3f}"]
        for file in files
        for step in steps_of(file.parent)
    ]
    return text_table(["run", "step", "EPE"], lines)


def student_against(start: Path, students: Sequence[Path], pairs: Sequence[Sample]) -> str:
    """The error of each seed's student beside that of the network that labelled for them, as text."""
    lines = []
    for name, refine in ("the network's flow", 0), ("after the variational step", 2):
        its, own = (np.array([errors_of(file, pairs, refine) for file in files]) for files in ([start], students))
        ratio, low, high = ratio_of(own, its)
        figures = stats.gmean(its[0]), stats.gmean(own, axis=None), ratio
        lines.append([name, *(f"{one:.3f}" for one in figures), f"{low:.3f} to {high:.3f}"])
    return text_table(["", START, read_network(students[0])[0], "ratio", "95 % interval"], lines)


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
        by_seed = ", ".join(f"{one:.3f}" for one in stats.gmean(own, axis=1)) if len(own) > 1 else ""
        lines.append([row, f"{stats.gmean(own, axis=None):.3f}", by_seed, *compared])
    seeds, pairs = errors[BASE].shape
    note = f"{seeds} seeds." if seeds > 1 else "one seed, so the intervals leave out how much seeds differ."
    table = text_table(["row", "EPE", "by seed", f"ratio to {BASE}", "95 % interval"], lines)
    return f"{table}\n{pairs} pairs, {note}"


def _by_set(errors: Mapping[str, np.ndarray], sets: Sequence[str]) -> str:
    """The ratios of the rows' errors (seeds, pairs) within each set, as text. `sets` names the set of each pair."""
    rows, lines = [row for row in errors if row != BASE], []
    for name in dict.fromkeys(sets):
        own = {row: stats.gmean(one[:, np.array(sets) == name], axis=None) for row, one in errors.items()}
        ratios = [f"{own[row] / own[BASE]:.2f}" for row in rows]
        lines.append([name, str(sets.count(name)), f"{own[BASE]:.3f}", *ratios])
    return text_table(["set", "pairs", f"EPE of {BASE}", *rows], lines)


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("video", metavar="VIDEO", help="unlabelled, to learn from")
    parser.add_argument("--on", nargs="+", required=True, metavar="SET", help="other pairs, with ground truth")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="+", choices=(*ROWS, RIVAL), default=ROWS)
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3], help="stage 1 has 0, stage 2 one less")
    parser.add_argument("--init", type=Path, metavar="FILE", help="a stage 1 that you have already")
    parser.add_argument("--steps", type=int, help="of every run, in place of its plan's")
    parser.add_argument("--over-time", action="store_true", help="also the error during each run")
    arguments = parser.parse_args(words)
    sets, pairs = zip(*((root, pair) for root in arguments.on for pair in pairs_at(root)), strict=True)
    asked, record = json.dumps([arguments.video, str(arguments.init), arguments.steps]), arguments.out / "asked.json"
    if record.exists() and (begun := record.read_text(encoding="utf-8")) != asked:
        parser.error(f"'{arguments.out}' was begun with the VIDEO, --init and --steps {begun}; give another -o.")
    start = arguments.init or trained(START, 0, None, arguments)
    errors = {START: np.array([errors_of(start, pairs)])}  # a wrong --init fails here, before it is recorded
    arguments.out.mkdir(parents=True, exist_ok=True)
    record.write_text(asked, encoding="utf-8")
    files = {START: [start]}
    for row in dict.fromkeys([BASE, *arguments.rows]):
        files[row] = [trained(row, seed, start, arguments) for seed in arguments.seeds]
        errors[row] = np.array([errors_of(file, pairs) for file in files[row]])
    dis = from_frames(Predictor(load("dis")))
    errors["DIS"] = np.array([[error(dis, [one]) for one in pairs]])
    print(table_of(errors), _by_set(errors, sets), sep="\n\n")
    for row, student in STUDENTS.items():
        if row in files:
            files[student] = [student_of(row, seed, start, arguments) for seed in arguments.seeds]
            print(student_against(start, files[student], pairs))
    if arguments.over_time:
        print(over_time((file for own in files.values() for file in own), pairs))


if __name__ == "__main__":
    main()
