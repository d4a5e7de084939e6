"""The full RAFT with `border=replicate`, laid out for tensor cores, and its loss."""

from collections.abc import Callable
from typing import NamedTuple

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.networks.raft import FACTOR
from mdflow.networks.raft_correlation import LEVELS
from mdflow.networks.raft_encoder import EPSILON
from scripts.make_weights.gpu.costs import AllPairs
from scripts.make_weights.gpu.layers import (
    Kernel,
    Weights,
    channels_last,
    concatenate,
    convolve,
    kernel_of,
    pad_to_eight,
    pair_errors,
    to_nchw,
    to_nhwc,
)

ITERATIONS, GAMMA = 7, 0.75  # in training; an iteration's loss is gamma times that of the next
UPDATE_LAYERS = "motion.cost.0", "motion.cost.1", "motion.flow1", "motion.flow2", "motion.joint", "flow.0", "flow.2"
UNIT_LAYERS = "0.gates", "0.candidate", "1.gates", "1.candidate"  # their biases are added to the context's terms


def normalize(weights: Weights, maps: Tensor, layer: str, norm: str, stride: int = 1) -> Tensor:
    """A convolution and its norm: of each instance in the feature encoder, and by fixed statistics in the other."""
    weight, bias = kernel_of(weights, layer)
    if layer.startswith("features"):
        maps = convolve(maps, (weight, None), stride).float()
        maps = maps - maps.mean((2, 3), keepdim=True)
        return (maps * (maps.square().mean((2, 3), keepdim=True) + EPSILON).rsqrt()).to(weight.dtype)
    scale = weights[f"{norm}.weight"].float() * (weights[f"{norm}.running_var"] + EPSILON).rsqrt()
    bias = (weights[f"{layer}.bias"] - weights[f"{norm}.running_mean"]) * scale + weights[f"{norm}.bias"]
    weight = channels_last((weight * scale.view(-1, 1, 1, 1)).to(weight.dtype))
    return convolve(maps, (weight, bias.to(weight.dtype)), stride)


def run_encoder(weights: Weights, name: str, images: Tensor) -> Tensor:
    """The maps at 1/8 of the encoder "features" or "context"."""
    maps = pad_to_eight(to_nhwc(2 * images - 1), weights[f"{name}.conv1.weight"].dtype)
    maps = normalize(weights, maps, f"{name}.conv1", f"{name}.norm1", 2).relu()
    for stage, place in (1, 0), (1, 1), (2, 0), (2, 1), (3, 0), (3, 1):
        block, stride = f"{name}.layer{stage}.{place}", 2 if stage > 1 and place == 0 else 1
        inner = normalize(weights, maps, f"{block}.conv1", f"{block}.norm1", stride).relu()
        if stride > 1:
            maps = normalize(weights, maps, f"{block}.shortcut.0", f"{block}.shortcut.1", stride)
        maps = (maps + normalize(weights, inner, f"{block}.conv2", f"{block}.norm2").relu()).relu()
    return convolve(maps, kernel_of(weights, f"{name}.conv2"))


def match(weights: Weights, images: Tensor) -> Tensor:
    """The cost volume of `AllPairs` for images (2B,3,H,W), the first frames first."""
    first, second = run_encoder(weights, "features", images).float().chunk(2)
    levels = [second]
    for _ in range(LEVELS - 1):
        levels.append(F.avg_pool2d(levels[-1], 2))
    others = torch.cat([to_nhwc(level).flatten(1, 2) for level in levels], 1)
    return (to_nhwc(first).flatten(1, 2) / first.shape[1] ** 0.5) @ F.pad(others, (0, 0, 0, -others.shape[1] % 8)).mT


def read_context(weights: Weights, images: Tensor) -> tuple[Tensor, list[Tensor]]:
    """The first hidden state, and what the context adds to the gates and the candidate of each recurrent unit."""
    hidden, context = run_encoder(weights, "context", images).chunk(2, 1)
    context, terms = channels_last(context.relu()), []
    for unit in "update.grus.0", "update.grus.1":
        parts = kernel_of(weights, f"{unit}.context")[0].split(2 * hidden.shape[1])
        for part, name in zip(parts, ("gates", "candidate"), strict=True):
            terms.append(convolve(context, (part, weights[f"{unit}.{name}.bias"])))
    return channels_last(hidden.tanh()), terms


def update(
    kernels: list[Kernel], terms: list[Tensor], hidden: Tensor, costs: Tensor, flow: Tensor
) -> tuple[Tensor, Tensor]:
    """One iteration: the next hidden state, and the next flow (B,h,w,2) in cells."""
    cost1, cost2, flow1, flow2, joint, head1, head2, *of_units = kernels
    costs = convolve(convolve(to_nchw(costs.to(hidden.dtype)), cost1).relu(), cost2).relu()
    motion = convolve(convolve(pad_to_eight(flow, hidden.dtype), flow1).relu(), flow2).relu()
    motion = convolve(concatenate(costs, motion), joint).relu()
    motion = motion + to_nchw(F.pad(flow.to(hidden.dtype), (motion.shape[1] - 2, 0)))  # in its two channels of padding
    for gates, candidate in (0, 1), (2, 3):
        share, reset = (convolve(concatenate(hidden, motion), of_units[gates]) + terms[gates]).sigmoid().chunk(2, 1)
        proposal = (convolve(concatenate(reset * hidden, motion), of_units[candidate]) + terms[candidate]).tanh()
        hidden = torch.lerp(hidden, proposal, share)
    return hidden, flow + to_nhwc(convolve(convolve(hidden, head1).relu(), head2))[..., :2].float()


def upsample(weights: Weights, hidden: Tensor, flow: Tensor) -> Tensor:
    """The convex upsampling (B,2,H,W) in pixels of a flow (B,h,w,2) in cells."""
    batch, height, width, _ = flow.shape
    logits = convolve(hidden, kernel_of(weights, "upsampling.weights.0")).relu()
    logits = to_nhwc(convolve(logits, kernel_of(weights, "upsampling.weights.2"))).float()
    shares = (0.25 * logits).reshape(batch, height, width, 1, 9, FACTOR**2).softmax(4)
    padded = to_nhwc(F.pad(FACTOR * to_nchw(flow), (1, 1, 1, 1), mode="replicate"))
    around = torch.stack([padded[:, y : y + height, x : x + width] for y in range(3) for x in range(3)], 4)
    fine = (around[..., None] * shares).sum(4).reshape(batch, height, width, 2, FACTOR, FACTOR)
    return fine.permute(0, 3, 1, 4, 2, 5).reshape(batch, 2, FACTOR * height, FACTOR * width)


def compare(weights: Weights, hidden: Tensor, flows: list[Tensor], truth: Tensor) -> tuple[Tensor, Tensor]:
    """The loss of the iterations' flows, and each pair's error. Only the last flow is upsampled."""
    cells = F.avg_pool2d(truth, FACTOR)
    errors = [pair_errors(FACTOR * to_nchw(flow), cells) for flow in flows]
    errors.append(pair_errors(upsample(weights, hidden, flows[-1]), truth))
    terms = [GAMMA**age * (one + 0.15).pow(0.6).mean() for age, one in enumerate(reversed(errors))]
    return torch.stack(terms).sum(), errors[-1].detach()


class Raft(NamedTuple):
    """The network's parts, which are compiled one by one, so that all iterations share one kernel of each kind."""

    match: Callable = match
    read_context: Callable = read_context
    update: Callable = update
    compare: Callable = compare

    def iterate(self, weights: Weights, images: Tensor, iterations: int) -> tuple[Tensor, list[Tensor]]:
        """The last hidden state, and the flow (B,h,w,2) in cells of each iteration."""
        volume = AllPairs(self.match(weights, images))
        hidden, terms = self.read_context(weights, images.chunk(2)[0])
        kernels = [kernel_of(weights, f"update.{name}") for name in UPDATE_LAYERS]
        kernels += [(kernel_of(weights, f"update.grus.{name}")[0], None) for name in UNIT_LAYERS]
        flows = [images.new_zeros(len(hidden), *hidden.shape[2:], 2)]
        for _ in range(iterations):
            start = flows[-1].detach().contiguous()
            hidden, flow = self.update(kernels, terms, channels_last(hidden), volume.look_up(start), start)
            flows.append(flow)
        return hidden, flows[1:]

    def estimate(self, weights: Weights, images: Tensor, iterations: int) -> Tensor:
        """The flow (B,2,H,W) of images (2B,3,H,W), the first frames first."""
        hidden, flows = self.iterate(weights, images, iterations)
        return upsample(weights, hidden, flows[-1])

    def loss(self, weights: Weights, images: Tensor, truth: Tensor) -> tuple[Tensor, Tensor]:
        """The loss, and each pair's error. A power below 1 of that error lets slow scenes count beside fast ones."""
        return self.compare(weights, *self.iterate(weights, images, ITERATIONS), truth)


def make_loss(compiler: Callable[[Callable], Callable]) -> Callable[[Weights, Tensor, Tensor], tuple[Tensor, Tensor]]:
    """`Raft.loss` with compiled parts."""
    return Raft(*map(compiler, Raft())).loss
