"""Steps that spare what a network knows: a layer changes most for inputs that other scenes seldom give it.

A change D of a layer's weights moves its outputs on inputs x by D x, in the mean square by trace(D S D'), where S is
the mean of x x'. Muon's step is taken in the coordinates in which S of synthetic scenes is the identity. That costs a
product of matrices, where rehearsing in each step costs half of the time and holds back what the footage has to teach.
Continual learning does the like with a hard cut (Wang et al., "Training networks in null space of feature covariance
for continual learning", CVPR 2021).

Such steps are all of one size, even where nothing is left to learn, so their sum would grow without end. A change
therefore fades unless the footage keeps asking for it, and a long training ends no farther from its start than a short.
"""

import copy
from collections.abc import Callable, Iterable
from itertools import islice
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.config import AdaptConfig
from mdflow.data.batches import Batch
from mdflow.legacy._fine_tuning.freezing import feature_weights, finest_weights, resting, slow_weights
from mdflow.legacy._fine_tuning.rehearsal import rehearsals
from mdflow.networks._modes import for_training
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side
from mdflow.training.devices import to_device
from mdflow.training.muon import MOMENTUM, NARROWEST, QUINTIC, TYPICAL
from mdflow.training.optimiser import make_optimiser

SCENES = 24  # four times as many spare no more
PLACES = 500  # of a layer's inputs in one scene, at most
FLOOR = 5e-4  # of the mean square of its inputs: no direction counts as less used
DETAIL = 0.3  # of the fading, where FastFlowNet's finest decoder learns alone: it has less to forget


class Sparing(torch.optim.Optimizer):
    """Muon with the inverse of S (groups,inputs,inputs) for each weight that has one; the other weights stay.

    A step changes a weight by `pace` times as much as AdamW's would, in the root mean square; one in `slowed` by its
    share of that. It also takes the share `fading` of a weight's change back, less as the rate falls from the first.
    """

    def __init__(
        self,
        groups: list[dict[str, Any]],
        inverses: dict[Tensor, Tensor],
        pace: float,
        slowed: dict[Tensor, float] | None = None,
        fading: float = 0.0,
    ) -> None:
        super().__init__(groups, {})
        self.inverses, self.pace, self.slowed = inverses, pace, slowed or {}
        self.starts = {weight: weight.detach().clone() for weight in inverses}
        self.fading = fading / groups[0]["lr"]  # it goes with the rate, as the steps do

    @torch.no_grad()
    def step(self, closure: Callable[[], float] | None = None) -> Any:
        """One step by the gradients that are there."""
        for group in self.param_groups:
            for weight in group["params"]:
                if weight.grad is None or weight not in self.inverses:
                    continue
                state, inverse = self.state[weight], self.inverses[weight]
                if not state:
                    state["exp_avg"] = torch.zeros_like(weight)
                ahead = weight.grad.lerp(state["exp_avg"].lerp_(weight.grad, 1 - MOMENTUM), MOMENTUM)
                change = spared(ahead.reshape(len(inverse), -1, inverse.shape[-1]), inverse).reshape(weight.shape)
                change *= self.slowed.get(weight, 1) * TYPICAL * weight.numel() ** 0.5 / (change.norm() + 1e-20)
                weight.mul_(1 - group["lr"] * group["weight_decay"]).sub_(change, alpha=self.pace * group["lr"])
                weight.lerp_(self.starts[weight], self.fading * group["lr"])


def spared(gradient: Tensor, inverse: Tensor) -> Tensor:
    """evened(G A) A for each group's gradient G (outputs,inputs), where A A is its `inverse`.

    That is (G A A G')^(-1/2) G A A, so no root of the large matrix is needed, and the iteration runs on the small one.
    """
    gradient = gradient / (gradient.norm() + 1e-20)
    turned = gradient @ inverse
    square = (turned @ gradient.mT).double()  # squared, weak directions would be lost in float32
    size = square.diagonal(0, 1, 2).sum(1)[:, None, None] + 1e-30
    first, third, fifth = QUINTIC
    one = torch.eye(square.shape[-1]).to(square)
    square, root = square / size, one * size.rsqrt()
    for _ in range(5):
        factor = first * one + third * square + fifth * square @ square
        square, root = factor @ square @ factor, factor @ root
    return root.to(turned) @ turned


def spares(config: AdaptConfig) -> bool:
    """Whether the steps are such; without synthetic scenes they are plain."""
    return bool(config.scenes and config.sparing)


def optimiser_for(network: FlowNetwork, config: AdaptConfig) -> torch.optim.Optimizer:
    """What adapts the network from its present weights: `Sparing` if the config asks for it."""
    plain = make_optimiser(network, config.optimiser)
    if not spares(config):
        return plain
    with resting(idle_weights(network, config)):
        moments = input_moments(network, islice(rehearsals(network, config.seed, 0), min(SCENES, config.steps)))
    weights: list[Tensor] = [network.get_parameter(f"{name}.weight") for name in moments]
    inverses = dict(zip(weights, side_by_side(inverted, moments.values()), strict=True))
    slowed = dict.fromkeys(slow_weights(network), config.slow_pace)
    fading = config.fading * (DETAIL if "finest" in network.parameter_groups and config.detail_alone else 1)
    return Sparing(plain.param_groups, inverses, config.sparing, slowed, fading)


def idle_weights(network: FlowNetwork, config: AdaptConfig) -> list[Tensor]:
    """Those of a FastFlowNet that the settings teach nothing, and so need no S; a stray gradient leaves them alone."""
    if config.detail_alone:
        return feature_weights(network)
    return [] if config.share_of_detail else finest_weights(network)


def input_moments(network: FlowNetwork, scenes: Iterable[Batch]) -> dict[str, Tensor]:
    """S, up to a factor, of each convolution that learns and gives no flow, by its name."""
    device, sums = next(network.parameters()).device, dict[str, Tensor]()
    for found in side_by_side(lambda scene: moments_in(network, to_device(scene, device)), scenes):
        for name, moment in found:
            sums[name] = sums[name].add_(moment) if name in sums else moment
    return sums


@torch.no_grad()
def moments_in(network: FlowNetwork, scene: Batch) -> list[tuple[str, Tensor]]:
    """The sum of x x' in each call of such a layer; an enlarged scene goes without the fine iterations."""
    twin, found = for_training(copy.deepcopy(network), bool(scene["old_large"])), []
    chance = torch.Generator().manual_seed(0)
    names = {layer: name for name, layer in twin.named_modules() if isinstance(layer, nn.Conv2d)}

    def listen(layer: nn.Conv2d, inputs: tuple[Tensor, ...]) -> None:
        seen = patches(layer, inputs[0], chance)
        found.append((names[layer], seen.mT @ seen))

    for layer in names:
        if layer.weight.requires_grad and layer.out_channels >= NARROWEST:
            layer.register_forward_pre_hook(listen)
    twin(scene["old_image1"], scene["old_image2"])
    return found


def patches(layer: nn.Conv2d, maps: Tensor, chance: torch.Generator) -> Tensor:
    """What the layer multiplies its weights with at up to PLACES places of maps (B,C,H,W): (groups,places,inputs)."""
    assert not isinstance(layer.padding, str)  # as all networks here build them
    windows = F.pad(maps.float(), [side for side in layer.padding[::-1] for _ in range(2)])
    for axis, (side, stride, apart) in enumerate(zip(layer.kernel_size, layer.stride, layer.dilation, strict=True), 2):
        windows = windows.unfold(axis, (side - 1) * apart + 1, stride)[..., ::apart]
    places = torch.Size((len(maps), *windows.shape[2:4]))
    image, row, column = torch.unravel_index(torch.randperm(places.numel(), generator=chance)[:PLACES], places)
    return windows[image, :, row, column].reshape(len(image), layer.groups, -1).transpose(0, 1)


def inverted(moment: Tensor) -> Tensor:
    """The inverse of S over its FLOOR, up to a factor."""
    moment = moment.double() / (moment.diagonal(0, 1, 2).mean() + 1e-20)
    moment.diagonal(0, 1, 2).add_(FLOOR)
    return torch.linalg.inv(moment).float()
