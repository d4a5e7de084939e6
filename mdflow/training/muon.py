"""An optimiser that moves a convolution as far in its weak directions as in its strong ones (Muon, Jordan 2024).

torch.optim.Muon takes no convolutions, and computes in bfloat16, which most processors only emulate.
"""

from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

MOMENTUM = 0.9
QUINTIC = 3.4445, -4.7750, 2.0315  # Jordan's polynomial: five times over, it takes singular values to about 1
TYPICAL = 0.2  # root mean square of AdamW's steps, so that its rates carry over (Liu et al. 2025, arXiv 2502.16982)
NARROWEST = 8  # outputs: a layer that gives a flow is left to AdamW


class Orthogonal(torch.optim.AdamW):
    """Muon for the weights of convolutions, AdamW for all others."""

    @torch.no_grad()
    def step(self, closure: Callable[[], float] | None = None) -> Any:
        """One step by the gradients that are there; those of convolutions are used up."""
        for group in self.param_groups:
            for weight in group["params"]:
                if weight.grad is None or weight.dim() < 2 or len(weight) < NARROWEST:
                    continue
                state = self.state[weight]
                if not state:
                    state.update(step=torch.zeros(()), exp_avg=torch.zeros_like(weight))  # AdamW asks for a step
                ahead = weight.grad.lerp(state["exp_avg"].lerp_(weight.grad, 1 - MOMENTUM), MOMENTUM).flatten(1)
                weight.mul_(1 - group["lr"] * group["weight_decay"])
                weight.sub_(evened(ahead).reshape(weight.shape), alpha=group["lr"] * TYPICAL * max(ahead.shape) ** 0.5)
                weight.grad = None
        return super().step(closure)


def evened(matrix: Tensor) -> Tensor:
    """The matrix with its singular values near 1."""
    if matrix.shape[0] > matrix.shape[1]:
        return evened(matrix.T).T
    first, third, fifth = QUINTIC
    matrix = matrix / (matrix.norm() + 1e-12)
    for _ in range(5):
        square = matrix @ matrix.T
        matrix = torch.addmm(matrix, torch.addmm(square, square, square, beta=third, alpha=fifth), matrix, beta=first)
    return matrix
