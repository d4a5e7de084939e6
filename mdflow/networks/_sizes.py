"""The sizes at which a FastFlowNet can look at frames, with the same weights."""

import copy
from collections.abc import Mapping

from mdflow.networks.network import FlowNetwork

Size = Mapping[str, int]  # values of these options:
OPTIONS = "shrink", "fine_iterations"
# The fastest first. Where two take about as long, the one that sees larger motion is first.
SIZES = [dict(zip(OPTIONS, one, strict=True)) for one in ((4, 1), (2, 0), (2, 1), (1, 0), (1, 1))]
SMALLEST = 160  # pixels of the shorter side, below which no frame is shrunk: the coarsest level would be all border


def size_of(network: FlowNetwork) -> dict[str, int]:
    """Its present one; empty for other networks than FastFlowNet."""
    return {name: getattr(network, name) for name in OPTIONS} if getattr(network, "_strides", None) else {}


def sizes_for(network: FlowNetwork, shorter_side: int) -> list[Size]:
    """Those that suit frames with such a side, the fastest first."""
    return [one for one in SIZES if size_of(network) and one["shrink"] <= max(shorter_side // SMALLEST, 1)]


def set_size(network: FlowNetwork, size: Size) -> None:
    """Change it in place, also in the options that its file will have."""
    if size and size_of(network):
        vars(network).update(size, options=getattr(network, "options", {}) | dict(size))
        network.stride = network._strides[size_of(network)["shrink"]]


def at_size(network: FlowNetwork, size: Size) -> FlowNetwork:
    """The network at another size, for evaluation. Both share their weights."""
    if all(size.get(name, own) == own for name, own in size_of(network).items()):
        return network
    set_size(other := copy.copy(network), size)
    return other


def work_at(size: Size) -> float:
    """Roughly its time, where the published network's is 1."""
    return (1 + 3.3 * size["fine_iterations"]) / size["shrink"] ** 2


def as_flags(size: Size) -> str:
    """As `predict`, `evaluate` and `export` take it."""
    return " ".join(f"--option {name}={value}" for name, value in size.items())
