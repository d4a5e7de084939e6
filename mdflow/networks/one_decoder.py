"""FastFlowNet while one decoder serves all of its levels.

In a crop the coarsest decoder sees 12 cells and the finest 3,072, so from random weights only the finest learns in
minutes, and large motion is never found. One decoder knows of large motion what it has learned of small motion. Scaled
copies of it are an ordinary FastFlowNet with the same flow, and that is what every state dict and file holds.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import product
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.networks.fastflownet import COARSEST, DISPLACEMENTS, FINEST
from mdflow.networks.ladderflow import PULL, PULL_REACH, PULL_STEP
from mdflow.networks.layers import activated_cost, chained, joined
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet

# The last layer is that of this level, whose unit is about one cell: in the finest level's unit of five cells, each
# step of the optimiser would move the flow four times as far. The other layers are the finest level's.
HEAD = 4


class OneDecoder(ScaledFastFlowNet):
    """What a FastFlowNet is within `one_decoder`. Each level learns from its own error, as in LadderFlow."""

    stepwise = True

    def upsample(self, level: int, coarser: Tensor, features: Tensor) -> Tensor:
        """The coarser flow at this level's size, without its gradient."""
        return super().upsample(level, coarser.detach(), features)

    def correction(self, level: int, feature1: Tensor, matched1: Tensor, matched2: Tensor, start: Tensor) -> Tensor:
        """What the one decoder adds to the flow `start`."""
        cost, context = self.correlate(matched1, matched2), self.get_submodule(f"rconv{min(level, 3)}")
        cost = activated_cost(cost) if self.activate_costs else cost
        inputs = joined(cost, chained(feature1, context), start * 2.0 ** (FINEST - level))
        return chained(inputs, *layers_of(self), parts=(1, 3, 3, 3, 1, 1, 1)).float() * 2.0 ** (level - HEAD)

    def _save_to_state_dict(self, destination: dict[str, Any], prefix: str, keep_vars: bool) -> None:
        write_copies(self)
        super()._save_to_state_dict(destination, prefix, keep_vars)


def layers_of(network: nn.Module) -> list[Any]:
    """The seven layers of the one decoder."""
    return [network.get_submodule(f"decoder{HEAD if number == 7 else FINEST}.conv{number}") for number in range(1, 8)]


def copies(network: nn.Module) -> Iterator[tuple[Tensor, Tensor]]:
    """Each weight that follows from the one decoder, with the value that follows. Powers of two keep that exact."""
    weights = dict(network.named_parameters())
    for name, weight in weights.items():
        module, _, part = name.partition(".")
        if not module[-1].isdigit():  # the refinement head
            continue
        kind, level = module[:-1], int(module[-1])
        source = {"decoder": HEAD if part.startswith("conv7") else FINEST, "rconv": min(level, 3)}.get(kind, level)
        if source != level:
            value = weights[f"{kind}{source}.{part}"].detach()
            if part == "conv1.0.weight":
                value = torch.cat([value[:, :-2], value[:, -2:] * 2.0 ** (FINEST - level)], 1)
            yield weight, value * 2.0 ** (level - HEAD) if part.startswith("conv7") else value


@torch.no_grad()
def write_copies(network: nn.Module) -> None:
    """Give every level its copy of the one decoder."""
    for weight, value in copies(network):
        weight.copy_(value)


def has_one_decoder(network: nn.Module) -> bool:
    """Whether it is a FastFlowNet whose five decoders are copies of one."""
    return type(network) is ScaledFastFlowNet and all(torch.allclose(*both, atol=1e-6) for both in copies(network))


@contextmanager
def one_decoder(network: nn.Module, wanted: bool = True) -> Iterator[None]:
    """Within, a network that `has_one_decoder` learns with that one; any other stays as it is."""
    if not (wanted and has_one_decoder(network)):
        yield
        return
    upsampling = [one for level in range(3, COARSEST + 1) for one in network.get_submodule(f"up{level}").parameters()]
    resting = nn.ParameterList(one for one in (*dict(copies(network)), *upsampling) if one.requires_grad)
    resting.requires_grad_(False)
    network.__class__ = OneDecoder  # in place, since the caller's module is the one that learns
    try:
        yield
    finally:
        network.__class__ = ScaledFastFlowNet
        resting.requires_grad_(True)
        write_copies(network)


@torch.no_grad()
def start_with_one_decoder(network: nn.Module) -> None:
    """Make an untrained FastFlowNet's decoders one, in which four channels move the flow towards the better matches.

    LadderFlow._start_as_matcher says why. Any other network stays as it is.
    """
    if type(network) is not ScaledFastFlowNet:
        return
    *hidden, head = layers_of(network)
    first, second, *shuffled, last = (layer[0].weight for layer in hidden)
    offsets = first.new_tensor(DISPLACEMENTS).flip(1).T
    slopes = PULL * F.normalize(offsets * torch.exp(-offsets.square().sum(0) / (2 * PULL_REACH**2)))
    for weight in (first, second, *shuffled, last, head.weight.transpose(0, 1)):
        weight[:4] = 0
    for channel, (axis, sign) in enumerate(product((0, 1), (1, -1))):
        first[channel, : len(DISPLACEMENTS), 1, 1] = sign * slopes[axis]
        second[channel, channel] = 1 / 9
        for weight in shuffled:
            weight[channel, 3 * channel, 1, 1] = 1
        last[channel, channel, 1, 1] = 1
        head.weight[axis, channel, 1, 1] = sign * PULL_STEP * 2**HEAD / ScaledFastFlowNet.div_flow
    write_copies(network)
