"""The binning of a run's video: typed, stored in a plan, inherited from the starting weights, or chosen."""

from collections.abc import Mapping, Sequence
from functools import partial

from mdflow.config import _CLASSICAL, DistillConfig, PretrainConfig
from mdflow.data._division import Binning
from mdflow.evaluation._binning import best_binning
from mdflow.networks._sizes import binning_of, size_of
from mdflow.networks.network import FlowNetwork
from mdflow.training._turn import Size, Turn


def binning_for(config: PretrainConfig | DistillConfig, role: str, network: FlowNetwork, is_open: bool) -> Binning:
    """The network's own binning, or the function that chooses one if the run chooses its size.

    A typed `shrink` is meant for the frames as the network sees them now, so it fixes the binning too.
    """
    is_typed = getattr(config, role).options.keys() & {"binning", "shrink"}
    if is_open and config.reference_flow and size_of(network) and not is_typed:
        return partial(best_binning, classical=config.reference_flow == _CLASSICAL)
    return binning_of(network)


def binning_of_turns(config: DistillConfig, networks: Mapping[str, FlowNetwork], turns: Sequence[Turn]) -> Binning:
    """That of the network which learns last. Flow files may have detail that the frames lack, so they choose none."""
    if not turns or not size_of(network := networks[turns[-1].role]):
        return 1
    if isinstance(size := turns[-1].size, Size) and size.binning:
        return size.binning
    return binning_for(config, turns[-1].role, network, size == "auto" and not config.label_folder)
