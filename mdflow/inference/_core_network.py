"""A FastFlowNet with or without its head as the core computes it; core/src/model.h has the layout of its plan."""

from collections.abc import Iterator
from typing import Any

import torch
from torch import Tensor, nn

from mdflow.networks._head import HEAD, Head, HeadStep
from mdflow.networks.convolution import Convolution
from mdflow.networks.fastflownet import COARSEST, FINEST, FastFlowNet, ShuffleDecoder
from mdflow.networks.layers import Activated
from mdflow.ops.correlation import LocalCorrelation

SETTLE, FASTFLOWNET, STILL = 3, 7, 8  # kinds of steps
MOST = {"coarse_passes": 8, "fine_iterations": 32, "finest_iterations": 0}
PARTS = {FastFlowNet, ShuffleDecoder, LocalCorrelation, Activated, Convolution, nn.LeakyReLU, nn.ConvTranspose2d}
PARTS |= {Head, HeadStep, nn.ModuleList, nn.Linear}


def obstacle(network: Any) -> str | None:
    """What the core cannot compute of a network, in words; None if there is nothing."""
    if type(network) is not FastFlowNet:
        return f"the network {getattr(network, 'name', type(network).__name__)}"
    for option, most in MOST.items():
        if (getattr(network, option) or 0) > most:
            return f"the option {option}={getattr(network, option)} (it takes at most {most})"
    for name, part in network.named_modules():
        if type(part) not in PARTS or part._forward_hooks or part._forward_pre_hooks or "forward" in vars(part):
            return f"the layer '{name}', which is quantised or otherwise changed"
    return None


def options_of(network: FastFlowNet) -> tuple[int, ...]:
    """The fields of FastFlowNet::Options in core/src/network.h."""
    passes = -1 if network.coarse_passes is None else network.coarse_passes
    marks = network.normalize, network.activate_costs, network.preprocessing == "bgr", network.border == "replicate"
    finest_decoder = network._head_cell() != 2 ** (FINEST + 1) * network.shrink
    return *map(bool, marks), passes, network.fine_iterations, finest_decoder


def weights_of(network: FastFlowNet) -> Tensor:
    """The weights of the encoder, of each level and of the upsamplings, in a row."""
    names = [name for name, _ in network.named_children() if name.startswith("pconv")]
    names += [f"{part}{level}" for level in range(FINEST, COARSEST + 1) for part in ("rconv", "decoder")]
    names += [f"up{level}" for level in range(FINEST + 1, COARSEST + 1)]
    parts = (part for name in names for part in network.get_submodule(name).modules())
    layers: list[Any] = [part for part in parts if isinstance(part, nn.Conv2d | nn.ConvTranspose2d)]
    first, *others = (one.detach() for layer in layers for one in (layer.weight, layer.bias))
    return torch.cat([one.flatten() for one in (first.flip(1) if network.preprocessing == "bgr" else first, *others)])


def steps_of(network: FastFlowNet) -> Iterator[tuple[int, int, Tensor, tuple[int, ...]]]:
    """The kind, cell, weights and settings of each step of the plan."""
    yield FASTFLOWNET, network.shrink, weights_of(network), options_of(network)
    if network.head:
        head: Any = network.get_submodule(HEAD)
        for step in head.steps:
            yield SETTLE, step.shape.cell, torch.from_numpy(step.packed()), (*step.shape[1:], True)
        if head.limits() is not None:
            yield STILL, 2, head.limits(), ()
