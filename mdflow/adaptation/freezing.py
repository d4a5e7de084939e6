"""The parts of a FastFlowNet that may rest while others learn: what does not learn forgets nothing, and costs less."""

from collections.abc import Iterator
from contextlib import contextmanager

from torch import Tensor

from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.network import FlowNetwork


def coarse_weights(network: FlowNetwork) -> list[Tensor]:
    """Those by which FastFlowNet finds fast motion; none of another network."""
    return weights_in(network, tuple(f"{part}{level}" for part in ("decoder", "rconv", "up") for level in (4, 5, 6)))


def feature_weights(network: FlowNetwork) -> list[Tensor]:
    """Its encoder and its level at 1/8; none of another network."""
    return weights_in(network, ("pconv", "decoder3", "rconv3", "up3"))


def finest_weights(network: FlowNetwork) -> list[Tensor]:
    """Its level at 1/4, which also makes the fine iterations; none of another network."""
    return weights_in(network, ("decoder2", "rconv2"))


def slow_weights(network: FlowNetwork) -> list[Tensor]:
    """Those that gain little on footage for what they forget: an encoder, and FastFlowNet's two coarsest levels."""
    if isinstance(network, LadderFlow):
        return [weight for name, weight in network.named_parameters() if name.startswith(("half", "quarter", "eighth"))]
    return weights_in(network, ("pconv", "decoder5", "rconv5", "decoder6", "rconv6"))


def rests_but_for_detail(network: FlowNetwork) -> bool:
    """Whether it is a FastFlowNet of which only the finest level learns just now."""
    return isinstance(network, FastFlowNet) and not coarse_weights(network) and not feature_weights(network)


def weights_in(network: FlowNetwork, parts: tuple[str, ...]) -> list[Tensor]:
    """The weights that learn in those parts of a FastFlowNet whose names begin so."""
    if not isinstance(network, FastFlowNet):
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
