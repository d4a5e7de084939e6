"""The networks, by name."""

import inspect
from collections.abc import Callable, Mapping
from functools import partial

from mdflow.errors import InputError, hint
from mdflow.networks import unchanged
from mdflow.networks.deqflow import DEQFlow
from mdflow.networks.dis import DISFlow
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.lightflow import LightFlow
from mdflow.networks.liteflownet2 import LiteFlowNet2
from mdflow.networks.network import FlowNetwork
from mdflow.networks.pwcnet import PWCNet
from mdflow.networks.raft import RAFT
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.zero import ZeroFlow
from mdflow.system.values import as_meant, named

NETWORKS: dict[str, Callable[..., FlowNetwork]] = {
    "fastflownet": ScaledFastFlowNet,
    "ladderflow": LadderFlow,
    "raft": RAFT,
    "raft_small": partial(RAFT, size="small", context_norm="none"),
    "gma": partial(RAFT, aggregate=True),
    "pwcnet": PWCNet,
    "lightflow": LightFlow,
    "liteflownet2": LiteFlowNet2,
    "deqflow": DEQFlow,
    "deqflow_large": partial(DEQFlow, size="large"),
    "deqflow_huge": partial(DEQFlow, size="huge"),
    "deqflow_gigantic": partial(DEQFlow, size="gigantic"),
    "zero": ZeroFlow,
    "dis": DISFlow,
}
unchanged.remember_classes()


def options_of(name: str) -> Mapping[str, inspect.Parameter]:
    """The options of a network, its constructor's keywords; InputError for an unknown name."""
    name = named(name, NETWORKS)
    if name not in NETWORKS:
        raise InputError(f"Unknown network '{name}': {hint(name, NETWORKS)}")
    return inspect.signature(NETWORKS[name]).parameters


def create(name: str, **options: object) -> FlowNetwork:
    """A freshly initialised network; `options` are its constructor's keywords.

    The network remembers its name and all of its options, those not given by their defaults, as `name` and `options`:
    a file of its weights says them, and no later change of a default changes its flow.
    Raises InputError for an unknown name or option, or a number that has to be whole and is not.
    """
    name, known = named(name, NETWORKS), options_of(name)
    unknown = [option for option in options if option not in known]
    if unknown:
        raise InputError(
            f"The network '{name}' has no option {', '.join(unknown)}; it has {', '.join(known) if known else 'none'}."
        )
    options = {option: as_meant(known[option].annotation, value) for option, value in options.items()}
    for option, value in options.items():
        if known[option].annotation is int and type(value) is not int:
            raise InputError(f"The option {option} of '{name}' must be an integer, got {value}.")
    network = NETWORKS[name](**options)
    network.name = name
    network.options = {option: options.get(option, one.default) for option, one in known.items()}
    return network
