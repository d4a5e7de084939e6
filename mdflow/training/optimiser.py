"""The optimiser's step: its rate, and that nothing moves where a loss or a gradient is not finite."""

from collections.abc import Mapping
from functools import reduce
from typing import Any

import torch
from torch import Tensor

from mdflow.config import OptimiserConfig
from mdflow.errors import InputError
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.muon import Orthogonal
from mdflow.training.runs.history import NO_LOSS

ENCODER_GROUP, HEAD_GROUP = "encoder", "head"  # among the `parameter_groups` of networks


def make_optimiser(learner: torch.nn.Module, config: OptimiserConfig) -> torch.optim.Optimizer:
    """AdamW, Adam, Muon or SOAP, as the config says, for what of the network learns."""
    return with_rates(learner, config, {})


def with_rates(
    learner: torch.nn.Module, config: OptimiserConfig, factors: Mapping[str, float]
) -> torch.optim.Optimizer:
    """As `make_optimiser`; each of the network's `parameter_groups` that `factors` names has that multiple of the rate.

    Stored states have their groups in this order: the other weights, their biases, then those of the `factors`.
    """
    rest = {name: weight for name, weight in learner.named_parameters() if weight.requires_grad}
    named: list[dict[str, Any]] = []
    for part, factor in factors.items():
        prefixes = getattr(learner, "parameter_groups", {}).get(part, ())
        own = {name: rest.pop(name) for name in list(rest) if name.startswith(prefixes)}
        if own and part == HEAD_GROUP:  # it has a loss of its own
            named.append({"params": list(own.values()), "share": factor, "clipped_apart": True})
        elif own:
            named += [group | {"share": factor} for group in _by_decay(own, config)]
    groups = [*_by_decay(rest, config), *named]
    if config.soap and not config.orthogonal:
        from mdflow.training.soap import Soap  # half a second, which no other command should pay

        return Soap(groups, config.learning_rate, config.weight_decay)
    kind = Orthogonal if config.orthogonal else torch.optim.AdamW if config.decoupled else torch.optim.Adam
    # Fused: one pass over each weight in place of eight.
    return kind(groups, lr=config.learning_rate, weight_decay=config.weight_decay, fused=True)


def _by_decay(weights: Mapping[str, Tensor], config: OptimiserConfig) -> list[dict[str, Any]]:
    """A group of the weights that decay, and one of the biases if those do not."""
    free = {name: weight for name, weight in weights.items() if name.endswith("bias") and not config.decay_biases}
    decaying = {"params": [weight for name, weight in weights.items() if name not in free]}
    return [decaying, {"params": list(free.values()), "weight_decay": 0.0}] if free else [decaying]


def set_rate(optimiser: torch.optim.Optimizer, config: OptimiserConfig, done: float, most: float = 1) -> None:
    """The rate when a share of the run is `done`: linear warm-up, constant, linear decay, halved at each `halve_at`.

    Before halving it is at `most` this share of the highest. A group of parameters with a "share" gets so much of it.
    """
    factor = 1.0
    if done < config.warm_up:
        factor = done / config.warm_up
    elif done > config.constant:
        factor = 1 - (1 - config.final) * (done - config.constant) / max(1 - config.constant, 1e-9)
    factor = min(factor, most) * 0.5 ** sum(done > share for share in config.halve_at)
    for group in optimiser.param_groups:
        group["lr"] = config.learning_rate * factor * group.get("share", 1)


def total(terms: dict[str, Tensor]) -> Tensor:
    """The sum of the terms; InputError if there are none."""
    if not (summed := [value for name, value in terms.items() if name not in NO_LOSS]):
        raise InputError("All loss weights are 0; set at least one above 0.")
    return reduce(torch.add, summed)


def update(learner: FlowNetwork, loss: Tensor, optimiser: torch.optim.Optimizer, clip: float) -> bool:
    """One step of the optimiser, gradients clipped to the norm; False, and no step, if loss or norm is not finite.

    Of several ranks all take the same step, by the mean of their gradients, or none does.
    A group that is "clipped_apart" has a norm of its own.
    """
    optimiser.zero_grad(set_to_none=True)
    loss.backward()
    ranks.average_gradients(learner)
    apart = [group["params"] for group in optimiser.param_groups if group.get("clipped_apart")]
    elsewhere = {id(weight) for part in apart for weight in part}
    rest = [weight for weight in learner.parameters() if id(weight) not in elsewhere]
    norm = reduce(torch.add, (torch.nn.utils.clip_grad_norm_(part, clip) for part in (rest, *apart)))
    if not torch.isfinite(norm + ranks.mean(loss.detach())):
        return False
    optimiser.step()
    if type(optimiser) not in (torch.optim.Adam, torch.optim.AdamW):  # others amplify how each processor rounds
        ranks.take_first_weights(learner)
    return True


def statistics_of(learner: FlowNetwork) -> list[tuple[Tensor, Tensor]]:
    """Its buffers, each with a copy to `put_back`."""
    return [(buffer, buffer.clone()) for buffer in learner.buffers()]


def put_back(statistics: list[tuple[Tensor, Tensor]]) -> None:
    """Give buffers, such as batch normalisation's statistics, the values that they had before a step."""
    for buffer, value in statistics:
        buffer.copy_(value)
