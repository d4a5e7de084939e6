"""The presets' names, and the light networks as a preset runs them when they are given."""

from typing import TYPE_CHECKING

from mdflow.inference.resolve import DEFAULT, PRESETS, resolve

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork

__all__ = ["DEFAULT", "PRESETS", "shipped_network"]


def shipped_network(speed: str, network: str = "fastflownet", **options: object) -> "FlowNetwork":
    """A light network with its shipped weights, and the options with which a preset runs it."""
    return resolve(speed, network, None, options, review=False).load()
