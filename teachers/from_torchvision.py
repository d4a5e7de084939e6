"""`torchvision:raft_large` and `torchvision:raft_small`: torchvision's weights, by its download, in our RAFT."""

import logging
from pathlib import Path

from mdflow import networks
from mdflow.errors import InputError, hint, missing
from mdflow.migrations.weights import all_options
from mdflow.networks.checkpoint import load_weights
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import reason
from teachers.origin import benchmarks_in
from teachers.release import RELEASES, Release

OURS = {"torchvision:raft_large": "raft", "torchvision:raft_small": "raft_small"}
USUAL = "C_T_V2"  # of FlyingChairs and FlyingThings3D; raft_large's DEFAULT has also learned Sintel and KITTI

log = logging.getLogger(__name__)


def release_of(name: str) -> Release:
    """The release of the same architecture; InputError for an unknown name."""
    if name not in OURS:
        raise InputError(f"Unknown network '{name}': {hint(name, OURS)}")
    return RELEASES[OURS[name]]


def untrained(name: str, options: dict[str, object]) -> FlowNetwork:
    """The architecture as published."""
    ours = release_of(name).network
    return networks.create(ours, **all_options(ours, options))


def options_of(name: str) -> list[str]:
    """Those of our RAFT."""
    return list(networks.options_of(release_of(name).network))


def load(name: str, checkpoint: Path | None, options: dict[str, object]) -> FlowNetwork:
    """With the USUAL weights, or those that torchvision calls `checkpoint`, such as C_T_SKHT_V2."""
    network = untrained(name, options)
    try:
        from torchvision.models import get_model_weights
    except (ImportError, RuntimeError) as error:  # the latter from a build for another PyTorch
        raise missing(f"'{name}' needs torchvision ({reason(error)})", "torchvision") from error
    known = get_model_weights(name.partition(":")[2]).__members__
    weights = known.get(str(checkpoint or USUAL).upper())
    if weights is None:
        raise InputError(f"'{checkpoint}' is neither a file nor weights of '{name}'; it has {', '.join(known)}.")
    log.warning(
        "%s, weights %s: torchvision is BSD-3-Clause, but its training data may allow research only.",
        name,
        weights.name,
    )
    try:
        state = weights.get_state_dict(progress=True, check_hash=True, weights_only=True, map_location="cpu")
    except (OSError, RuntimeError) as error:
        raise InputError(
            f"Cannot get the weights of '{name}': {reason(error)}; download {weights.url} and give that file."
        ) from error
    load_weights(network, network.grown(release_of(name).convert(state)), Path(Path(weights.url).name))
    network._trained_on = benchmarks_in(weights.name)
    return network
