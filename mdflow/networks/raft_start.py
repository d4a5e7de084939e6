"""A start for an untrained RAFT, GMA or DEQ-Flow, from which the photometric loss can teach it in minutes.

A random update block ignores the matching costs, so no gradient teaches the features to match, and the flow drifts one
way in both directions of time. Here four channels carry the slope of the costs to the flow from the first step on.
"""

from typing import Any

import torch
from torch import Tensor
from torch.nn.utils import parametrize

from mdflow.networks.deqflow import DEQFlow
from mdflow.networks.raft import RAFT
from mdflow.networks.raft_correlation import window_offsets

REACH = 0.7  # cells: the deviation of the Gaussian over which a slope is taken
STEP = 2.0  # cells that an iteration moves the flow at most
OPEN = 3.0  # the bias of a gate that forgets
QUIET = 0.1  # times their random weights, by which the other channels move the flow


@torch.no_grad()
def start_as_matcher(network: Any) -> None:
    """Set a few of an untrained network's weights; any other network than RAFT's relatives stays as it is."""
    if type(network) not in (RAFT, DEQFlow):
        return
    # The encoder's last maps have about the same positive mean, which would make the brightest cell match best.
    features = network.features.conv2
    features.weight -= features.weight.mean(1, keepdim=True)
    features.weight *= len(features.weight) ** 0.25 / features.weight.norm()
    features.bias.zero_()
    offsets = window_offsets(network.radius, features.weight).flatten(1)
    slopes = offsets * torch.exp(-offsets.square().sum(0) / (2 * REACH**2))
    update, signs = network.update, offsets.new_tensor([[1, 0], [-1, 0], [0, 1], [0, -1]])
    (first, *others), (hidden, _, last) = update.motion.cost, update.flow
    connect(first, signs @ slopes)  # of the finest level: the coarser ones mislead until the features have learned
    for layer in *others, update.motion.joint:
        connect(layer, signs @ signs.T)
    for gru in update.grus:
        connect(gru.candidate, signs.T, network.hidden)
        gru.gates.bias[:2] = OPEN
        context = gru.context.weight.clone()
        context[2 * network.hidden :][:2] *= 1e-3  # weight normalisation cannot hold zeros
        assign(gru.context, context)
    connect(hidden, signs)
    connect(last, STEP * signs.T, others=QUIET)


def connect(layer: Any, mix: Tensor, first: int = 0, others: float = 0) -> None:
    """Make a convolution's first outputs a `mix` of its inputs from `first` on, each averaged over the kernel."""
    weight, (outputs, inputs) = layer.weight.clone(), mix.shape
    weight[:outputs] *= others
    weight[:outputs, first : first + inputs] = mix[..., None, None] / weight.shape[2:].numel()
    layer.bias[:outputs] = 0
    assign(layer, weight)


def assign(layer: Any, weight: Tensor) -> None:
    """Give a layer these weights, also under weight normalisation."""
    if parametrize.is_parametrized(layer):
        layer.weight = weight
    else:
        layer.weight.copy_(weight)
