"""Gradient descent for a given processor time."""

import time
from collections.abc import Callable

import numpy as np
import torch

from mdflow.training.soap import Soap

RATE, WARM_UP, DECAY = 1.5e-3, 20, 0.9  # the rate rises for so many steps, and falls over this last share of the time
REPORTS = 8


def descend(name: str, loss_of_batch: Callable[[], torch.Tensor], module: torch.nn.Module, minutes: float) -> None:
    """Train a module by SOAP on a loss that takes a new batch at each call, for one step at least."""
    weights = list(module.requires_grad_().parameters())
    optimiser = Soap([{"params": weights}], RATE, 0)
    start, spent, step, seen = time.process_time(), 0.0, 0, []
    while spent < 1:
        step += 1
        (loss := loss_of_batch()).backward()
        torch.nn.utils.clip_grad_norm_(weights, 1, error_if_nonfinite=True)
        optimiser.param_groups[0]["lr"] = RATE * min(1, step / WARM_UP, (1 - spent) / DECAY)
        optimiser.step()
        optimiser.zero_grad()
        seen.append(loss.item())
        before, spent = spent, (time.process_time() - start) / (60 * minutes)
        if int(REPORTS * spent) > int(REPORTS * before):
            print(f"step {step}: {name} {np.mean(seen):.4f}", flush=True)
            seen.clear()
