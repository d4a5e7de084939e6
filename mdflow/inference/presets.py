"""The presets' names, and the networks with which they run where they do not take their own."""

from typing import TYPE_CHECKING

from mdflow.inference.resolve import DEFAULT, PRESETS, preset, resolve

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork

__all__ = ["DEFAULT", "PRESETS", "shipped_network"]


def shipped_network(speed: str, network: str | None = None, **options: object) -> "FlowNetwork":
    """The general FastFlowNet, or the LadderFlow behind which the refiner was trained, with a preset's options."""
    return resolve(speed, preset(speed, network).network, None, options, review=False).load()
