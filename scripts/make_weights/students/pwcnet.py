"""PWC-Net from the shipped FastFlowNet.

The encoder is copied. A dense block has two layers fewer than FastFlowNet's decoder, so least squares stand in for
the one that reduces the features, and for the fourth. At the finest level the context network makes room for that one.
"""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.networks.fastflownet import DISPLACEMENTS
from mdflow.networks.layers import joined, shuffle_channels
from mdflow.networks.pwcnet import COARSEST, COST, DENSE_WIDTHS, FINEST, RADIUS
from mdflow.training.muon import Orthogonal
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, distance
from scripts.make_weights.students.layers import embed, fit
from scripts.make_weights.students.pairs import batches
from teachers import load

KEPT = [(dy + RADIUS) * (2 * RADIUS + 1) + dx + RADIUS for dy, dx in DISPLACEMENTS]  # FastFlowNet's of the costs
FLOW = [-4, -3]  # the coarser flow, among the inputs of every dense layer
POOLED = 64  # channels of FastFlowNet's coarse levels
# What lifts nearly all values of a map above the bend of a LeakyReLU that they have to pass.
FIRST_LIFT, POOLED_LIFT = 2.0, 0.3
MIRROR = -(10**0.5)  # two layers of this weight and a slope of 0.1 are the identity
SHARES = {6: 1, 5: 1, 4: 0.4, 3: 0.15, 2: 0.05}  # of the pairs, for the fit of each level


def teacher() -> Any:
    """The shipped FastFlowNet, without fine iterations."""
    return load("fastflownet", "older", fine_iterations=0).requires_grad_(False)


def pass_on(layer: Any, channels: int, weight: float = 1, bias: float = 0) -> None:
    """Let the first outputs be the first inputs, scaled and shifted; with a stride, their means of 2×2."""
    stride = layer.stride[0]
    layer.weight[:channels], layer.bias[:channels] = 0, bias
    layer.weight[channels:] *= 0.05  # spare channels would disturb the cosines
    layer.weight[range(channels), range(channels), 1 : 1 + stride, 1 : 1 + stride] = weight / stride**2


def copy_encoder(encoder: Any, fast: Any) -> None:
    """FastFlowNet's features in the first channels, from level 4 on with POOLED_LIFT added."""
    for level, layers in enumerate(encoder, start=1):
        for number, (layer, _) in enumerate(layers, start=1):
            if source := getattr(fast, f"pconv{level}_{number}", None):
                embed(layer, source[0])
            else:
                pass_on(layer, min(POOLED, layer.out_channels))
    first, second, third = (layer for layer, _ in encoder[0])
    first.weight.copy_(first.weight.flip(1))  # BGR
    second.bias += FIRST_LIFT
    third.bias -= FIRST_LIFT
    encoder[3][0][0].bias[:POOLED] = POOLED_LIFT


def ungrouped(layer: Any, outputs: slice = slice(None)) -> nn.Conv2d:
    """A plain convolution for some outputs of a grouped one and its channel shuffle."""
    blocks = torch.block_diag(*layer.weight.flatten(1).chunk(layer.groups)).unflatten(1, (-1, 3, 3))
    order = torch.arange(len(blocks)).view(layer.groups, -1).T.flatten()[outputs]
    plain = nn.Conv2d(layer.in_channels, len(order), 3, padding=1)
    plain.load_state_dict({"weight": blocks[order], "bias": layer.bias[order]})
    return plain


def correct(layer: Any, x: Tensor, wanted: Tensor, inputs: range) -> None:
    """Bring the first outputs nearer to `wanted`, by least squares on some of the inputs."""
    count = wanted.shape[1]
    change: Any = nn.Conv2d(len(inputs), count, 3, padding=1)
    fit(change, x[:, inputs], wanted - layer(x)[:, :count], ridge=0.01 + 9 * len(inputs) / x[:, 0].numel())
    layer.weight[:count, inputs] += change.weight
    layer.bias[:count] += change.bias


def decoder_maps(fast: Any, level: int, x: Tensor, features: Tensor) -> list[Tensor]:
    """What each of FastFlowNet's layers gives before its activation, for the costs and flow in PWC-Net's input x."""
    maps = [getattr(fast, f"rconv{level}")[0](features)]
    flow = x[:, FLOW] * (level < COARSEST)
    x = joined(x[:, KEPT], F.leaky_relu(maps[0], 0.1), flow)
    *layers, head = getattr(fast, f"decoder{level}").children()
    for layer, _ in layers:
        maps.append(shuffle_channels(layer(x), layer.groups))
        x = F.leaky_relu(maps[-1], 0.1)
    return [*maps, head(x) + flow]


def solve_level(network: Any, fast: Any, level: int, x: Tensor, features: Tensor) -> None:
    """The dense block and the head of a level, of whose input x FastFlowNet has these features."""
    decoder, head = getattr(fast, f"decoder{level}"), network.predict[str(level)]
    layers = network.dense[str(level)].layers
    first, second, third, fourth, fifth = (layer for layer, _ in layers)
    reduced, *wanted = decoder_maps(fast, level, x, features)
    width, own = wanted[0].shape[1], range(COST, COST + features.shape[1])
    for weight in first.weight[:width], fourth.weight, head.weight:
        weight.zero_()
    first.weight[:width, KEPT] = decoder.conv1[0].weight[:, : len(KEPT)]
    if level < COARSEST:
        first.weight[:width, FLOW] = decoder.conv1[0].weight[:, -2:]
        head.weight[[0, 1], FLOW, 1, 1] = 1
        first.weight[width:] = 0
        correct(first, x, joined(wanted[0], reduced), own)
    else:
        correct(first, x, wanted[0], range(COST))
    embed(second, ungrouped(decoder.conv2[0]))
    embed(third, ungrouped(decoder.conv3[0]))
    x = joined(layers[0](x), x)
    correct(second, x, wanted[1], range(first.out_channels))
    if level == FINEST:
        copy_into_context(network.context, fourth, fifth, decoder)
        return
    embed(fifth, decoder.conv6[0])
    head.weight[:, : fifth.out_channels] = decoder.conv7.weight
    for before, layer, target in zip(layers[1:], (third, fourth, fifth, head), (wanted[2], *wanted[4:]), strict=True):
        x = joined(before(x), x)
        correct(layer, x, target, range(width if layer is third else DENSE_WIDTHS[2] + DENSE_WIDTHS[3]))


def copy_into_context(context: Any, fourth: Any, fifth: Any, decoder: Any) -> None:
    """The decoder's fourth layer into the last two dense ones, and those behind it into the context network."""
    shared = decoder.conv4[0]
    embed(fourth, ungrouped(shared, slice(fifth.out_channels, None)))
    behind = range(fourth.out_channels, fourth.out_channels + shared.in_channels)
    embed(fifth, ungrouped(shared, slice(fifth.out_channels)), inputs=behind)
    first, *dilated, last, head = context
    embed(first[0], decoder.conv5[0])
    for layer, _ in dilated:
        pass_on(layer, decoder.conv5[0].out_channels, MIRROR)
    embed(last[0], decoder.conv6[0])
    embed(head, decoder.conv7)


@torch.no_grad()
def solve(network: Any, stage: Stage) -> None:
    """All weights, coarse to fine."""
    fast, source = teacher(), batches(stage, 1, 0.4)
    network.centred = network.options["centred"] = True
    copy_encoder(network.encoder, fast)
    pairs = (next(source) for _ in range(stage.pairs))
    encoded = [network.encode_pair(pair["image1"], pair["image2"]) for pair in pairs]
    coarser: list[Tensor] = []
    for level, share in SHARES.items():
        count, key = max(1, round(share * stage.pairs)), str(level)
        maps = [torch.cat([pair[side][level - FINEST] for pair in encoded[:count]]) for side in (0, 1)]
        x = network.match(level, *maps, *([one[:count] for one in coarser] or (None, None)))
        solve_level(network, fast, level, x, their_features(maps[0], level))
        if level > FINEST:
            network.up_flow[key].load_state_dict(getattr(fast, f"up{level}").state_dict())
            network.up_features[key].weight *= 0.01
            x = network.dense[key](x)
            coarser = [network.predict[key](x), x]


def train_levels(network: Any, stage: Stage) -> None:
    """The decoders from the coarsest to `stage.level`, towards FastFlowNet's flow at each."""
    fast, source = teacher(), batches(stage, stage.batch_size)
    levels = range(COARSEST, stage.level - 1, -1)
    network.requires_grad_(False)

    def losses() -> Losses:
        batch, terms, flow, x = next(source), {}, None, None
        encoded = network.encode_pair(batch["image1"], batch["image2"])
        theirs = [[their_features(one, level) for level, one in enumerate(side, FINEST)] for side in encoded]
        for level, (_, wanted) in zip(levels, fast.decode(*theirs, None), strict=False):
            x = network.dense[str(level)](network.match(level, *(side[level - FINEST] for side in encoded), flow, x))
            flow = network.predict[str(level)](x)
            terms[f"level {level}"] = distance(network.div_flow * flow, fast.div_flow * wanted)
            flow, x = flow.detach(), x.detach()
        return terms

    blocks = [network.dense[str(level)].requires_grad_() for level in levels]
    descend(losses, [Orthogonal([weight for block in blocks for weight in block.parameters()])], stage)


def their_features(features: Tensor, level: int) -> Tensor:
    """FastFlowNet's features, from those of `copy_encoder`."""
    return features[:, :POOLED] - POOLED_LIFT * (level > 3)
