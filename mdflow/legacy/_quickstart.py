"""The earlier `quickstart`, FastFlowNet and RAFT by the paper's stages, for its stored runs."""

import argparse
import copy
from typing import Any

import torch

from mdflow.config import DistillConfig, PretrainConfig
from mdflow.data.sample import Dataset
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork
from mdflow.system.processor import fastest_precision
from mdflow.system.settings import build
from mdflow.training import distill, pretrain
from mdflow.training._start import open_training_data
from mdflow.training.loop import pick_device
from mdflow.training.pretrain import trained_start
from mdflow.training.runs.folder import open_run, run_config
from mdflow.workflows._run import open_held_out
from teachers import load

# Chosen by experiment on two cores: the smallest scenes, motions and numbers of steps that still show each stage's
# worth against zero flow. The labels of the synthetic scenes are used to measure alone.
SHARED: dict[str, Any] = {
    "batch_size": 4,
    "score_every": 100,
    "panel_every": 100,
    "checkpoint_every": 100,
    "data": {
        "frame": [128, 192],
        "cache": True,
        "synthetic": {"length": 240, "size": [128, 192], "motion": [1.0, 6.0], "camera": 0.3, "appearance": False},
    },
    "augment": {"crop": [128, 192], "zoom": [0.0, 0.1], "stretch": 0.05, "rotation": 2.0, "colour": 0.3, "eraser": 0.0},
    "loss": {"census_radius": 2, "smooth1": 2.0, "edge": 20.0},
}
PRETRAIN_STEPS, STUDENT_STEPS, TEACHER_STEPS, ADAPT_STEPS = 650, 320, 120, 150
TEST_PAIRS = 32


def resume(arguments: argparse.Namespace) -> tuple[dict[str, FlowNetwork], Dataset]:
    """Train from nothing, and adapt the shipped weights; the networks of each stage, and pairs to measure on."""
    shared: dict[str, Any] = SHARED | {"out": arguments.out, "seed": arguments.seed, "score_pairs": TEST_PAIRS}
    device = pick_device("auto")
    shared["precision"] = fastest_precision(device)
    first = shared | {"steps": PRETRAIN_STEPS, "self_from": 0.8}
    stage1 = run_config(PretrainConfig, arguments.resume, base=first, out=arguments.out, seed=arguments.seed)
    stages23 = build(
        DistillConfig,
        **shared,
        student_steps=STUDENT_STEPS,
        teacher_steps=TEACHER_STEPS,
        optimiser__learning_rate=6e-4,
        labels=0.3,  # after so few steps a student is no better than its teacher
    )
    folder = open_run(stage1, arguments.resume, arguments.overwrite)
    dataset, test = open_training_data(stage1), open_held_out(stage1)
    torch.manual_seed(arguments.seed)
    teacher = create("fastflownet", fine_iterations=1).to(device)
    student = create(
        "raft_small", iterations=4, upsampling="convex", border="replicate", normalize=True, fine_iterations=4
    ).to(device)
    rows = {"FastFlowNet, untrained": copy.deepcopy(teacher)}
    pretrain.run(stage1, teacher, dataset, test, folder)
    rows["FastFlowNet, pretrained without labels"] = copy.deepcopy(teacher)
    distill.run(stages23, teacher, student, dataset, test, folder)
    rows |= {"RAFT (small), distilled from FastFlowNet": student, "FastFlowNet, distilled from RAFT (small)": teacher}
    adapted = load("fastflownet").to(device)
    rows |= {"FastFlowNet, as shipped": copy.deepcopy(adapted), "the same, adapted without labels": adapted}
    adapt(adapted, shared, dataset, test, arguments.resume)
    for name, network in (("teacher", teacher), ("student", student), ("adapted", adapted)):
        save_network(folder.path / f"{name}.safetensors", network)
    return rows, test


def adapt(network: FlowNetwork, shared: dict, dataset: Dataset, test: Dataset, resume: bool) -> None:
    """Train good weights further on the scenes, in place, from where they stopped or anew."""
    settings = shared | trained_start() | {"out": shared["out"] / "adapt", "steps": ADAPT_STEPS}
    config = run_config(PretrainConfig, resume, base=settings, out=settings["out"], seed=settings["seed"])
    pretrain.run(config, network, dataset, test, open_run(config, resume, overwrite=True))
