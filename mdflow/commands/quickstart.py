"""Train without labels on small synthetic scenes and evaluate against their ground truth, in minutes."""

import argparse
import time
from pathlib import Path

from mdflow.config import DistillConfig, PretrainConfig
from mdflow.data.io import write_image
from mdflow.data.sample import Dataset
from mdflow.distillation.functions import distill, pretrain
from mdflow.evaluation.evaluate import evaluate
from mdflow.evaluation.examine import Examiner
from mdflow.migrations.outputs import quickstart_files
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import Column, figure_table
from mdflow.system.ownership import Layout, OutputFolder
from mdflow.system.settings import build
from mdflow.system.storage import write_whole
from mdflow.training.held_out import open_held_out
from mdflow.training.runs.folder import open_run
from teachers import load

# Small scenes with little motion, so that minutes are enough. Their ground truth is used to measure alone.
SHARED = {
    "score_every": 200,
    "panel_every": 200,
    "data": {
        "frame": [128, 192],
        "cache": True,
        "synthetic": {"length": 240, "size": [128, 192], "motion": [1.0, 6.0], "camera": 0.3, "appearance": False},
    },
    "augment": {"crop": [128, 192]},
}
PRETRAIN_STEPS, STUDENT_STEPS, TEACHER_STEPS, ADAPT_STEPS = 500, 500, 750, 650
TEST_PAIRS = 32
COLUMNS = [
    Column("epe", "EPE", ".2f"),
    Column("epe_matched", "visible", ".2f"),
    Column("epe_unmatched", "occluded", ".2f"),
    Column("fl", "Fl-all %", ".1f"),
]
FILES = "result.txt", "adapted.safetensors", "panels/result.png"  # beside those of its three runs
QUICKSTART = Layout("quickstart", quickstart_files)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow quickstart`."""
    parser.add_argument("-o", "--out", type=Path, default=Path("runs/quickstart"), metavar="RUN")
    parser.add_argument("--resume", action="store_true", help="resume from the last checkpoint in the run folder")
    parser.add_argument("--overwrite", action="store_true", help="replace an existing run")
    parser.add_argument("--seed", type=int, default=0)


def run(arguments: argparse.Namespace) -> None:
    """Train from nothing, then print one table of the EPE after each stage."""
    begin, out = time.time(), arguments.out
    with OutputFolder(out, QUICKSTART) as folder:
        folder.require_free(out / name for name in FILES)
        networks, test = _train(arguments)
        write_image(out / "panels" / "result.png", Examiner(test, TEST_PAIRS)(list(networks.values())[-1]).panel)
        networks = {"zero flow": create("zero"), **networks, "DIS (OpenCV), for comparison": create("dis")}
        table = figure_table(["network"], [measured(*row, test) for row in networks.items()], COLUMNS)
        write_whole(out / "result.txt", f"{table}\n".encode())
    print(f"\nEPE in pixels on {len(test)} synthetic pairs not used for training:\n\n{table}\n")
    print(f"{(time.time() - begin) / 60:.1f} minutes. Pictures, curves and weights: {out}")


def _train(arguments: argparse.Namespace) -> tuple[dict[str, FlowNetwork], Dataset]:
    """From nothing, then from shipped weights; the networks, and scenes that neither trained nor validated them."""
    out, given = arguments.out, {"seed": arguments.seed, "resume": arguments.resume, "overwrite": arguments.overwrite}
    if not arguments.resume:  # an earlier run is refused or removed now, not after the pretraining
        with open_run(DistillConfig(out=out), overwrite=arguments.overwrite):
            pass
    first = pretrain("synthetic", out / "first", network="ladderflow", steps=PRETRAIN_STEPS, settings=SHARED, **given)
    given["settings"] = SHARED | {"student_steps": STUDENT_STEPS, "teacher_steps": TEACHER_STEPS}
    start = first.out / "network.safetensors"
    second = distill("synthetic", out, teacher="ladderflow", init=start, student_init="teacher", **given)
    given["settings"] = SHARED | {"student_steps": 0, "teacher_steps": ADAPT_STEPS}
    third = distill("synthetic", out / "adapt", teacher="fastflownet", **given)
    save_network(out / "adapted.safetensors", third.network)
    networks = {
        "LadderFlow, pretrained without labels": first.network,
        "its student, with more iterations": second.student,
        "LadderFlow, taught back by the student": second.network,
        "FastFlowNet, as shipped": load("fastflownet"),
        "the same, adapted without labels": third.network,
    }
    return networks, open_held_out(build(PretrainConfig, base=SHARED, score_pairs=TEST_PAIRS, data__synthetic__seed=1))


def measured(label: str, network: FlowNetwork, test: Dataset) -> tuple[list[str], dict[str, float]]:
    """A row of the table."""
    return [label], evaluate(network, test)
