"""The groups of parameters that may be frozen while others learn: those forget nothing, and cost less."""

from collections.abc import Iterator
from contextlib import contextmanager

from torch import Tensor

from mdflow.networks.network import FlowNetwork


def coarse_weights(network: FlowNetwork) -> list[Tensor]:
    """Those by which it finds large motion; as of each group, none if the network names no such."""
    return _group(network, "coarse")


def feature_weights(network: FlowNetwork) -> list[Tensor]:
    """Its encoder and the level before the finest."""
    return _group(network, "features")


def finest_weights(network: FlowNetwork) -> list[Tensor]:
    """Its finest level."""
    return _group(network, "finest")


def slow_weights(network: FlowNetwork) -> list[Tensor]:
    """Those that gain little on a video for what they forget."""
    return _group(network, "slow")


def rests_but_for_detail(network: FlowNetwork) -> bool:
    """Whether all of it but its finest level is frozen just now."""
    return "finest" in network.parameter_groups and not coarse_weights(network) and not feature_weights(network)


def _group(network: FlowNetwork, name: str) -> list[Tensor]:
    return weights_in(network, network.parameter_groups.get(name, ()))


def weights_in(network: FlowNetwork, parts: tuple[str, ...]) -> list[Tensor]:
    """The weights that learn in the parts whose names begin so; none of a network that names no groups."""
    if not network.parameter_groups:
        return []
    return [weight for name, weight in network.named_parameters() if name.startswith(parts) and weight.requires_grad]


@contextmanager
def resting(weights: list[Tensor]) -> Iterator[None]:
    """Within, these weights do not learn."""
    for weight in weights:
        weight.requires_grad_(False)
    try:
        yield
    finally:
        for weight in weights:
            weight.requires_grad_(True)
