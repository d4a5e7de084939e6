"""The optimiser's step: its rate, and that no weight moves where a loss or a gradient is not finite."""

import math
from collections.abc import Mapping
from functools import reduce
from itertools import chain
from typing import Any

import torch
from torch import Tensor
from torch.nn.utils import clip_grads_with_norm_, get_total_norm

from mdflow.config import OptimiserConfig
from mdflow.errors import InputError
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


def set_rate(optimiser: torch.optim.Optimizer, config: OptimiserConfig, done: float, most: float = 1) -> float:
    """The rate when a share of the run is `done`: linear warm-up, constant, linear decay, halved at each `halve_at`.

    Before halving it is at `most` this share of the highest. A group of parameters with a "share" gets so much of it.
    The result is the first group's rate.
    """
    factor = 1.0
    if done < config.warm_up:
        factor = done / config.warm_up
    elif done > config.constant:
        factor = 1 - (1 - config.final) * (done - config.constant) / max(1 - config.constant, 1e-9)
    factor = min(factor, most) * 0.5 ** sum(done > share for share in config.halve_at)
    rates = [config.learning_rate * factor * group.get("share", 1) for group in optimiser.param_groups]
    for group, rate in zip(optimiser.param_groups, rates, strict=True):
        group["lr"] = group["lr"].fill_(rate) if group.get("capturable") else rate
    return float(rates[0])


def set_recorded(optimiser: torch.optim.Optimizer, is_recorded: bool) -> None:
    """Say whether the optimiser's steps are recorded. Its rates are then tensors, which a recording reads anew."""
    device = next(weight.device for group in optimiser.param_groups for weight in group["params"])
    optimiser._warned_capturable_if_run_uncaptured = True  # the steps before a recording are meant to be plain
    for group in optimiser.param_groups:
        group["capturable"] = is_recorded
        if is_recorded:
            group["lr"] = torch.zeros((), device=device)


def prepare_step(optimiser: torch.optim.Optimizer, config: OptimiserConfig, done: float, most: float) -> float:
    """The host's part of a step: `set_rate`, and what an optimiser cannot do within a recording."""
    if optimiser.param_groups[0]["capturable"] and hasattr(optimiser, "count_step"):
        optimiser.count_step()
    return set_rate(optimiser, config, done, most)


def total(terms: dict[str, Tensor]) -> Tensor:
    """The sum of the terms; InputError if there are none."""
    if not (summed := [value for name, value in terms.items() if name not in NO_LOSS]):
        raise InputError("All loss weights are 0; set at least one above 0.")
    return reduce(torch.add, summed)


def update(learner: torch.nn.Module, loss: Tensor, optimiser: torch.optim.Optimizer, clip: float) -> Tensor:
    """One step of the optimiser, gradients clipped to the norm; whether loss and norm were finite.

    If they were not, the step has gradients and rates of zero, so that the host need not wait for the answer.
    Of several ranks all take the same step, by the mean of their gradients.
    A group that is "clipped_apart" has a norm of its own.
    """
    optimiser.zero_grad(set_to_none=True)
    loss.backward()
    ranks.average_gradients(learner)
    apart = [group["params"] for group in optimiser.param_groups if group.get("clipped_apart")]
    elsewhere = {id(weight) for part in apart for weight in part}
    parts = [[weight for weight in learner.parameters() if id(weight) not in elsewhere], *apart]
    gradients = [[weight.grad for weight in part if weight.grad is not None] for part in parts]
    norms = [get_total_norm(part) for part in gradients]
    is_finite = reduce(torch.add, norms, ranks.mean(loss.detach())).isfinite()
    for part, norm in zip(parts, norms, strict=True):
        clip_grads_with_norm_(part, clip, torch.where(is_finite, norm, math.inf))
    for gradient in chain(*gradients):
        gradient.nan_to_num_(0)
    rates = [group["lr"] for group in optimiser.param_groups]
    for group, rate in zip(optimiser.param_groups, rates, strict=True):
        group["lr"] = rate * is_finite
    optimiser.step()
    for group, rate in zip(optimiser.param_groups, rates, strict=True):
        group["lr"] = rate
    if type(optimiser) not in (torch.optim.Adam, torch.optim.AdamW):  # others amplify how each processor rounds
        ranks.take_first_weights(learner)
    return is_finite
