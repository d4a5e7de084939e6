"""Gradient descent for a given processor time."""

import time
from collections.abc import Callable, Sequence

import numpy as np
import torch
from torch import Tensor
from torch.distributed.optim import ZeroRedundancyOptimizer

from mdflow.system import ranks
from mdflow.training.soap import Soap
from scripts.make_weights.students import Stage

Losses = dict[str, Tensor]
WARM_UP = 20  # steps
REPORTS = 8


def descend(losses: Callable[[], Losses], optimisers: Sequence[torch.optim.Optimizer], stage: Stage) -> None:
    """Lower the sum of the losses, which are of a new batch at each call, in one step at least."""
    groups = [group for optimiser in optimisers for group in optimiser.param_groups]
    weights = [weight for group in groups for weight in group["params"]]
    start, spent, step, seen = time.process_time(), 0.0, 0, []
    while spent < 1:
        step += 1
        terms = losses()
        torch.stack(list(terms.values())).sum().backward()
        torch.nn.utils.clip_grad_norm_(weights, 1, error_if_nonfinite=True)
        ranks.average_gradients(torch.nn.ParameterList(weights))
        for group in groups:
            group["lr"] = stage.learning_rate * min(1, step / WARM_UP, (1 - spent) / stage.decay)
        for optimiser in optimisers:
            optimiser.step()
            optimiser.zero_grad()
        seen.append([term.item() for term in terms.values()])
        seconds = ranks.count() * ranks.mean(torch.tensor(time.process_time() - start)).item()
        before, spent = spent, seconds / (60 * stage.minutes)
        if int(REPORTS * spent) > int(REPORTS * before):
            means = ", ".join(f"{name} {mean:.4f}" for name, mean in zip(terms, np.mean(seen, 0), strict=True))
            print(f"step {step}: {means}", flush=True)
            seen.clear()


def unexplained(found: Tensor, wanted: Tensor) -> Tensor:
    """The mean squared difference as a share of the variance of `wanted`."""
    return torch.nn.functional.mse_loss(found, wanted) / (wanted.var() + 1e-8)


def distance(flow: Tensor, wanted: Tensor, exponent: float = 0.7, valid: Tensor | float = 1) -> Tensor:
    """The mean of a power of the end-point error."""
    return (((flow - wanted).square().sum(1, keepdim=True) + 1e-3).pow(exponent / 2) * valid).mean()


def soap(*parts: torch.nn.Module) -> torch.optim.Optimizer:
    """An optimiser of these parts, which from now on have gradients; `descend` sets its rate."""
    groups = [{"params": [weight for part in parts for weight in part.requires_grad_().parameters()]}]
    if ranks.count() == 1:
        return Soap(groups, 1e-4, 0)
    # SOAP takes a quarter of RAFT's step, so each rank moves only its share of the weights.
    return ZeroRedundancyOptimizer(groups, Soap, parameters_as_bucket_view=True, lr=1e-4, weight_decay=0)
