"""An optimiser that moves a convolution as far in its weak directions as in its strong ones (Muon, Jordan 2024).

torch.optim.Muon takes no convolutions, and computes in bfloat16, which most processors only emulate.
"""

from collections import defaultdict
from collections.abc import Callable
from functools import reduce
from typing import Any

import torch
from torch import Tensor

MOMENTUM = 0.9
QUINTIC = 3.4445, -4.7750, 2.0315  # Jordan's polynomial: five times over, it takes singular values to about 1
TYPICAL = 0.2  # root mean square of AdamW's steps, so that its rates carry over (Liu et al. 2025, arXiv 2502.16982)
NARROWEST = 8  # outputs: a layer that gives a flow is left to AdamW
# AdamW moves such a layer's flow in proportion to its inputs: PWC-Net's, with 5,000, by pixels in each step.
_MOST_INPUTS = 288  # FastFlowNet's; a layer with more takes as much smaller steps


class Orthogonal(torch.optim.AdamW):
    """Muon for the weights of convolutions, AdamW for all others."""

    @torch.no_grad()
    def step(self, closure: Callable[[], float] | None = None) -> Any:
        """One step by the gradients that are there; those of convolutions are used up."""
        for group in self.param_groups:
            alike = defaultdict(list)  # such as a layer of each decoder, which then share their small products
            for weight in group["params"]:
                if weight.grad is not None and weight.dim() >= 2 and len(weight) >= NARROWEST:
                    alike[weight.shape, weight.dtype, weight.device].append(weight)
            for layers in alike.values():
                steps = evened(torch.stack([self._ahead(weight) for weight in layers]))
                steps *= group["lr"] * (TYPICAL * max(steps.shape[1:]) ** 0.5)
                kept = 1 - group["lr"] * group["weight_decay"]
                for weight, step in zip(layers, steps, strict=True):
                    weight.mul_(kept).sub_(step.reshape(weight.shape))
        weights = [weight for group in self.param_groups for weight in group["params"] if weight.grad is not None]
        heads = [(weight, weight.clone()) for weight in weights if weight.shape[1:].numel() > _MOST_INPUTS]
        loss = super().step(closure)
        for weight, before in heads:
            weight.lerp_(before, 1 - _MOST_INPUTS / weight.shape[1:].numel())
        return loss

    def _ahead(self, weight: Any) -> Tensor:
        """Use up a weight's gradient; its Nesterov momentum as a matrix."""
        state, gradient, weight.grad = self.state[weight], weight.grad, None
        if not state:
            state.update(step=torch.zeros(()), exp_avg=torch.zeros_like(weight))  # AdamW asks for a step
        return torch.lerp(gradient, state["exp_avg"].lerp_(gradient, 1 - MOMENTUM), MOMENTUM).flatten(1)


def evened(matrix: Tensor) -> Tensor:
    """The matrix, or each of a batch, with its singular values near 1."""
    if matrix.dim() == 2:
        return evened(matrix[None])[0]
    if matrix.shape[1] > matrix.shape[2]:
        return evened(matrix.mT).mT
    first, third, fifth = QUINTIC
    matrix = matrix / (torch.linalg.matrix_norm(matrix, keepdim=True) + 1e-12)
    if matrix.is_cpu and matrix.element_size() >= 4 and matrix.shape[2] > 2 * matrix.shape[1]:
        return _evening_factor(matrix @ matrix.mT) @ matrix
    for _ in range(5):
        square = matrix @ matrix.mT
        matrix = torch.baddbmm(
            matrix, torch.baddbmm(square, square, square, beta=third, alpha=fifth), matrix, beta=first
        )
    return matrix


def _evening_factor(square: Tensor) -> Tensor:
    """What the five iterations multiply a wide matrix by, from its small Gram matrix alone.

    That squares the condition number, which float32 bears and a GPU's TF32 would not.
    """
    first, third, fifth = QUINTIC
    factors: list[Tensor] = []
    for _ in range(5):
        square = factors[-1] @ square @ factors[-1] if factors else square
        factors.append(torch.baddbmm(square, square, square, beta=third, alpha=fifth))
        factors[-1].diagonal(0, 1, 2).add_(first)
    return reduce(lambda product, factor: factor @ product, factors)
