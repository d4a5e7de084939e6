"""The shipped weights of GMA and DEQ-Flow, which are the shipped RAFT's but for DEQ-Flow's update block."""

from pathlib import Path

import torch
import torch.nn.functional as F
from safetensors.torch import load_file

from mdflow.migrations.weights import all_options
from mdflow.networks.checkpoint import read_network
from mdflow.networks.raft import SIZES
from mdflow.networks.raft_aggregation import MotionAggregation
from teachers.state_dicts import State

NAMES = "gma", "deqflow"
UPDATE = "deqflow_update.safetensors"  # the tensors of DEQ-Flow that differ from RAFT's
WIDTH = SIZES["base"].hidden  # channels of the hidden state, and as many of the context and of the motion features
DEQFLOW_OPTIONS: dict[str, object] = {"weight_norm": False, "border": "replicate"}  # with which RAFT's tensors fit


def read(name: str, folder: Path) -> tuple[str, dict[str, object], State]:
    """The name, options and tensors of one of NAMES, from the folder of the shipped weights."""
    _, options, raft = read_network(folder / "raft.safetensors")
    if name == "gma":
        return name, options | {"aggregate": True}, as_gma(raft)
    update = {key: one.float() for key, one in load_file(folder / UPDATE).items()}
    return name, all_options(name, DEQFLOW_OPTIONS), as_deqflow(raft) | update


def as_deqflow(raft: State) -> State:
    """RAFT's tensors without the context encoder's first outputs, since DEQ-Flow's hidden state starts at zero."""
    return {key: one[WIDTH:] if key.startswith("context.conv2.") else one for key, one in raft.items()}


def as_gma(raft: State) -> State:
    """The tensors of a GMA that computes RAFT's flow: its recurrent units give the aggregated motion no weight yet."""
    with torch.random.fork_rng(devices=[]), torch.device("cpu"):
        torch.default_generator.manual_seed(0)
        aggregation = MotionAggregation(WIDTH, WIDTH).state_dict(prefix="update.aggregation.")
    units = [key for key in raft if key.endswith((".gates.weight", ".candidate.weight"))]
    return raft | aggregation | {key: F.pad(raft[key], (0, 0, 0, 0, 0, WIDTH)) for key in units}
