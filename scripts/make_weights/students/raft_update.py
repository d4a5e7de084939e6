"""The small RAFT's update operator inside the full one's.

Its 3×3 GRU becomes the 5×1 one, which lacks the neighbours to the left and right. Spare motion channels hold shifted
copies of the strongest ones. The 1×5 GRU leaves the small one's state alone, and writes the principal components of
what is still missing into the spare hidden channels.
"""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.networks.layers import chained, joined
from scripts.make_weights.students.layers import embed, fit, regression

HIDDEN, WIDE = 96, 128  # channels of the two hidden states
ALIVE = 58  # of the shipped network's 80 motion channels: the others are nearly always zero
OPEN = 5.0  # a gate's bias
SPREAD = 0.2  # of a principal component, so that tanh is nearly linear
WINDOW = torch.arange(4 * 81).view(4, 9, 9)[:, 1:-1, 1:-1].flatten().tolist()  # the costs within a radius of 3


def sideways(maps: Tensor) -> Tensor:
    """The channels of each pixel's left neighbour, then of its right one."""
    return joined(F.pad(maps, (1, -1)), F.pad(maps, (-1, 1)))


def by_strength(maps: Tensor, weight: Tensor) -> list[int]:
    """The channels by how much they change a layer of these weights, the strongest first."""
    return (maps.var((0, 2, 3)) * weight.square().sum((0, 2, 3))).argsort(descending=True).tolist()


def solve_motion(motion: Any, small: Any, cost: Tensor, flow: Tensor) -> Tensor:
    """Copy the motion encoder of the update operator `small`, and add shifted channels; its features of these costs."""
    theirs = small.motion
    costs, wide = theirs.cost[0].out_channels, motion.cost[1].out_channels
    embed(motion.cost[0], theirs.cost[0], inputs=WINDOW)
    embed(motion.flow1, theirs.flow1)
    embed(motion.flow2, theirs.flow2)
    embed(motion.joint, theirs.joint, inputs=[*range(costs), *range(wide, wide + theirs.flow2.out_channels)])
    matched, moved = theirs.cost[0](cost).relu(), theirs.flow2(theirs.flow1(flow).relu())
    strong = by_strength(matched, theirs.joint.weight[:, :costs])[: (wide - costs) // 2]
    taps = [1] * costs + [0] * len(strong) + [2] * len(strong)
    nn.init.zeros_(motion.cost[1].bias)
    nn.init.zeros_(motion.cost[1].weight)[range(wide), [*range(costs), *strong, *strong], 1, taps] = 1
    flows = moved.shape[1]
    chosen = by_strength(moved.relu(), theirs.joint.weight[:, costs:])[: flows // 2]
    fit(motion.flow2, motion.flow1(flow).relu(), sideways(moved[:, chosen]), range(flows, 2 * flows))
    wanted = theirs.joint(joined(matched, moved.relu()))
    order = by_strength(wanted.relu(), small.grus[0].candidate.weight[:, HIDDEN:-2])
    spare = [*order[ALIVE:], *range(len(order), motion.joint.out_channels)]
    x = joined(matched, sideways(matched[:, strong]), chained(flow, motion.flow1, motion.flow2, slope=0.0))
    fit(motion.joint, x, sideways(wanted[:, order[: len(spare) // 2]]), spare)
    return joined(motion.joint(x).relu(), flow)


def missing(layer: Any, theirs: Tensor, ours: Tensor, effect: Tensor) -> Tensor:
    """What each row of a 3×3 layer takes from the sides and the pixel itself does not tell, by its effect: (N,3K)."""
    weight = layer.weight * effect.square().mean((0, 2, 3)).sqrt()[:, None, None, None]
    sides = F.conv2d(theirs, torch.cat(weight.split(1, 2)), padding=(0, 1))
    x, y = (maps.movedim(1, -1).flatten(0, 2) for maps in (ours, sides))
    return y - F.linear(x, *regression(x, y))


def fit_with_context(gru: Any, name: str, maps: Tensor, wanted: Tensor, outputs: list[int]) -> None:
    """`fit` of the "gates" or the "candidate" together with their share of the context, which ends the maps."""
    layer = getattr(gru, name)
    both: Any = nn.Conv2d(maps.shape[1], len(outputs), layer.kernel_size, padding=layer.padding)
    fit(both, maps, wanted)
    share = gru.context.weight[0 if name == "gates" else 2 * WIDE :]
    layer.weight[outputs], share[outputs] = both.weight.tensor_split([layer.in_channels], 1)
    layer.bias[outputs] = both.bias


def solve_grus(
    grus: Any, small: Any, hidden: Tensor, theirs: tuple[Tensor, Tensor], ours: tuple[Tensor, Tensor]
) -> None:
    """Fit both to the small GRU, at its states `hidden`; `theirs` and `ours` are motion features and context."""
    (across, down), (motion, context) = grus, theirs
    share = small.context(context)
    gates = small.gates(joined(hidden, motion)) + share[:, : 2 * HIDDEN]
    update, reset = gates.sigmoid().chunk(2, 1)
    candidate = small.candidate(joined(reset * hidden, motion)) + share[:, 2 * HIDDEN :]
    # The derivatives of the next state; the reset gate's is a rough one.
    of_candidate = update * (1 - candidate.tanh().square())
    of_gates = joined(update * (1 - update) * (candidate.tanh() - hidden), reset * (1 - reset) * hidden / 4)
    parts = (small.gates, hidden, of_gates), (small.candidate, reset * hidden, of_candidate)
    rest = torch.cat([missing(one, joined(h, motion), joined(h, ours[0]), effect) for one, h, effect in parts], 1)
    components = torch.pca_lowrank(rest, 2 * (WIDE - HIDDEN))[0][:, : WIDE - HIDDEN] * len(rest) ** 0.5 * SPREAD
    components = components.unflatten(0, hidden[:, 0].shape).movedim(-1, 1)
    for weight in grus.parameters():
        weight.zero_()
    across.gates.bias[:HIDDEN], across.gates.bias[HIDDEN:] = -OPEN, OPEN
    down.gates.bias[:WIDE], down.gates.bias[WIDE:] = -OPEN, OPEN
    own, state = list(range(HIDDEN)), F.pad(hidden, (0, 0, 0, 0, 0, WIDE - HIDDEN))
    fit_with_context(across, "candidate", joined(state, *ours), components, list(range(HIDDEN, WIDE)))
    state = across(state, ours[0], across.context(ours[1]))
    fit_with_context(down, "gates", joined(state, *ours), gates, own + [WIDE + channel for channel in own])
    reset = (down.gates(joined(state, ours[0]))[:, WIDE:] + down.context(ours[1])[:, WIDE : 2 * WIDE]).sigmoid()
    fit_with_context(down, "candidate", joined(reset * state, *ours), candidate, own)
