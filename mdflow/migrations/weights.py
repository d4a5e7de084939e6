"""What earlier files of weights leave out: options of their network, and the limits of a head.

Files of weights name every option of their network, so that no change of a default changes their flow. Those written
up to commit 2b92996 name only the options that were given; published checkpoints name none. For the rest they mean the
values below, for good. An option that is added to a network gets an entry here too: the value that changes nothing. A
new network needs none until then.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # a result's options are read without PyTorch
    from torch import Tensor

RAFT = {
    "iterations": 12,
    "context_norm": "batch",
    "preprocessing": "symmetric",
    "correlation": "fastest",
    "align_corners": True,
    "uncertainty": False,
    "aggregate": False,
    "size": "base",
    "upsampling": None,
    "border": "constant",
    "normalize": False,
    "coarse_iterations": 0,
    "fine_iterations": 0,
    "finest_iterations": 0,
    "fine_training": False,
    "seen_side": 0,
}
DEQFLOW = {
    "size": "base",
    "iterations": 12,
    "solver": "naive",
    "tolerance": 1e-3,
    "relative": False,
    "gma": False,
    "weight_norm": True,
    "gradient": "phantom",
    "gradient_steps": 1,
    "damping": 1.0,
    "corrections": 1,
    "flow_gradient": False,
    "context_norm": "batch",
    "correlation": "fastest",
    "slack": None,
    "border": "constant",
}
UNNAMED: dict[str, dict[str, object]] = {
    "fastflownet": {
        "normalize": True,
        "coarse_passes": 0,
        "fine_iterations": 0,
        "finest_iterations": 0,
        "activate_costs": True,
        "preprocessing": "centred",
        "shrink": 1,
        "border": "constant",
        "head": False,
        "binning": 1,
        "seen_side": 0,
    },
    "raft": RAFT,
    "raft_small": RAFT | {"size": "small", "context_norm": "none"},
    "gma": RAFT | {"aggregate": True},
    "pwcnet": {"normalize": True, "align_corners": True, "centred": False},
    "lightflow": {"width": 1.0, "div_flow": 20.0},
    "liteflownet2": {"variant": "M3S3R3", "normalize": True},
    "deqflow": DEQFLOW,
    "deqflow_large": DEQFLOW | {"size": "large"},
    "deqflow_huge": DEQFLOW | {"size": "huge"},
    "deqflow_gigantic": DEQFLOW | {"size": "gigantic"},
    "zero": {},
    "dis": {},
}


def all_options(name: str, named: dict[str, object]) -> dict[str, object]:
    """Every option of the network in a file that names some of them."""
    return {**UNNAMED.get(name, {}), **named}


def with_limits(state: Mapping[str, Tensor], prefix: str) -> dict[str, Tensor]:
    """A state dict with a head under a prefix. The first heads had no `still_limits`, and get limits of zero."""
    import torch

    return {f"{prefix}still_limits": torch.zeros(4, 2), **state}
