"""MDFlow's three stages without supervised weights, and the rivals of stage 3: their true errors and their hours.

    python -m benchmarks.three_stages VIDEO --on NAME=SET... -o OUT [--rows ROW...] [--seeds 1 2 3] [--record]

The scripts run the two files in configs/three_stages. A stopped run goes on when the command is repeated, and a
finished one is only measured. `tensorboard --logdir OUT` shows how each run learns. The rows are:

    stage1        FastFlowNet from random weights, by the unsupervised loss
    doubled       the same for twice the steps, which shows whether stage 1 has stopped improving
    stage2        raft_small from random weights, on the masked pseudo-labels of stage 1
    stage3        FastFlowNet from stage 1, on the pseudo-labels of stage 2
    own_labels    the same on its own pseudo-labels
    unsupervised  the same by the unsupervised loss alone
    paper         stage 3 by the recipe `paper`, with the first seed and a tenth of the steps

An EPE is the mean over the seeds and the pairs of all sets of one NAME. A ratio is the geometric mean over the seeds
and all pairs. Its 95 % interval takes the pairs to be independent, so it is too narrow for frames of one scene.
"""

import argparse
import json
import math
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np
import yaml
from tensorboard.backend.event_processing.event_file_loader import EventFileLoader

from benchmarks import results
from benchmarks.cameras import finished_run
from benchmarks.errors import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.evaluation.paired import paired_ratio
from mdflow.networks.checkpoint import read_network
from mdflow.reports.tables import text_table
from teachers import load

CONFIGS = results.ROOT / "configs" / "three_stages"
ROLES = {"stage1": "network", "doubled": "network", "unsupervised": "network", "stage2": "student"}
ONCE = "stage1", "doubled", "stage2"  # with seed 0
BREAK = 120  # seconds; a run that writes nothing for longer has been stopped


@dataclass(frozen=True)
class Run:
    """A finished run, and the role that has learned in it."""

    folder: Path
    role: str

    @property
    def weights(self) -> Path:
        """The file of its result."""
        return self.folder / f"{self.role}.safetensors"

    def hours(self) -> float:
        """How long it took by the times of its TensorBoard events, without its breaks."""
        files = self.folder.glob("events.out.*")
        gaps = np.diff(sorted(event.wall_time for file in files for event in EventFileLoader(str(file)).Load()))
        return float(gaps[gaps < BREAK].sum() / 3600)

    def errors(self, pairs: Sequence[Sample]) -> list[float]:
        """The result's EPE of each pair."""
        network = load(read_network(self.weights)[0], self.weights)
        # Both networks have learned on halved frames, but only FastFlowNet halves them itself.
        return errors_of(Predictor(network, "half" if self.role == "student" else "pad"), pairs)


def errors_of(predictor: Predictor, pairs: Sequence[Sample]) -> list[float]:
    """The EPE of each pair."""
    return [error(from_frames(predictor), [pair]) for pair in pairs]


def command_of(row: str, video: str, out: Path) -> list[object]:
    """The script of a row with its arguments. The runs that it starts from are trained first."""
    first, later = CONFIGS / "stage1.yaml", CONFIGS / "stages2_3.yaml"
    steps = yaml.safe_load(first.read_bytes())["steps"], yaml.safe_load(later.read_bytes())["teacher_steps"]
    pretrain: list[object] = [results.ROOT / "scripts" / "pretrain_unsup.py", "--config", first]
    if row in ("stage1", "doubled"):
        return [*pretrain, "--steps", steps[0] * (2 if row == "doubled" else 1)]
    start = ["--init", trained("stage1", 0, video, out).weights]
    if row == "unsupervised":
        return [*pretrain, *start, "--steps", steps[1]]
    distill = [results.ROOT / "scripts" / "distill.py", "--config", later, *start]
    if row == "stage2":  # without a turn of the teacher, the frames would not be binned
        return [*distill, "--set", "teacher_steps=1"]
    distill += ["--set", "student_steps=0"]
    if row == "own_labels":
        return [*distill, "--set", "teacher_turn.labels=teacher"]
    distill += ["--student-init", trained("stage2", 0, video, out).weights]
    if row == "paper":  # its step takes a pair both ways, and labels it anew in three times the time
        return [*distill, "--recipe", "paper", "--batch-size", 1, "--set", f"teacher_steps={math.ceil(steps[1] / 10)}"]
    return distill


def trained(row: str, seed: int, video: str, out: Path) -> Run:
    """A row's finished run."""
    script, *words = command_of(row, video, out)
    folder = out / (row if row in ONCE else f"{row}_seed{seed}")
    finished_run([*words, "--data", video, "--seed", seed], folder, [str(script)])
    return Run(folder, ROLES.get(row, "teacher"))


def ratio_of(errors: np.ndarray, others: np.ndarray) -> list[float]:
    """`paired_ratio`, rounded for the table."""
    return [round(one, 3) for one in paired_ratio(errors, others)]


def compared(errors: dict[str, np.ndarray], names: Sequence[str]) -> results.Figures:
    """Each row's figures, from its errors (seeds, pairs). `names` has the NAME of each pair."""
    figures: results.Figures = {}
    for row, own in errors.items():
        epe = {name: round(float(own[:, np.array(names) == name].mean()), 2) for name in dict.fromkeys(names)}
        figures[row] = {"epe": epe, "ratio": ratio_of(own, errors["stage1"])}
        if "stage3" in errors and row in results.RIVALS:
            figures[row]["ratio_of_stage3"] = ratio_of(errors["stage3"], own)
    return figures


def main(words: Sequence[str] | None = None) -> None:
    """Train what is missing, and print the table."""
    rows = [row for row in results.STAGES if row != "DIS"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("video", metavar="VIDEO", help="unlabelled, to learn from")
    parser.add_argument("--on", nargs="+", required=True, metavar="NAME=SET", help="other pairs, with ground truth")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--rows", nargs="+", choices=rows, default=rows)
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3], help="of stage 3 and its rivals")
    parser.add_argument("--record", action="store_true", help="keep the figures for benchmarks.results")
    arguments = parser.parse_args(words)
    video, out = arguments.video, arguments.out
    sets = [(text.partition("=")[0], text.split("=", 1)[-1]) for text in arguments.on]
    names, pairs = zip(*((name, pair) for name, root in sets for pair in pairs_at(root)), strict=True)
    asked = json.dumps([video, *(yaml.safe_load(file.read_bytes()) for file in sorted(CONFIGS.iterdir()))])
    if (begun := out / "asked.json").exists() and begun.read_text(encoding="utf-8") != asked:
        parser.error(f"'{out}' was begun with another VIDEO or other configs, which {begun} has; give another -o.")
    runs = {"stage1": [trained("stage1", 0, video, out)]}  # a wrong VIDEO fails here, before it is recorded
    begun.write_text(asked, encoding="utf-8")
    for row in (row for row in rows[1:] if row in arguments.rows):
        seeds = [0] if row in ONCE else arguments.seeds[:1] if row == "paper" else arguments.seeds
        runs[row] = [trained(row, seed, video, out) for seed in seeds]
    errors = {row: np.array([run.errors(pairs) for run in own]) for row, own in runs.items()}
    figures = compared(errors | {"DIS": np.array([errors_of(Predictor(load("dis")), pairs)])}, names)
    for row, own in runs.items():
        figures[row]["hours"] = round(float(np.mean([run.hours() for run in own])), 2)
    titles, *lines = results.stages(figures)
    print(text_table(titles, lines), f"{len(pairs)} pairs.", sep="\n")
    if arguments.record:
        results.record("stages", figures)


if __name__ == "__main__":
    main()
