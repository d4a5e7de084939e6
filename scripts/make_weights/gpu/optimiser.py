"""A network's weights in one flat tensor, and their update without a read from the device.

Convolutions move by Muon (Jordan et al., 2024), at the size of Adam's steps (Liu et al., 2025). Biases, norms, and the
layers that see an image or give a flow move by Adam.
"""

from itertools import groupby

import torch
from torch import Tensor

from scripts.make_weights.gpu.layers import Weights
from scripts.make_weights.gpu.native import CUDA, DEVICE, PRECISION

NEWTON_SCHULZ = 3.4445, -4.775, 2.0315  # Muon's quintic
MOMENTUM, SQUARES, AVERAGE = 0.94, 0.98, 0.997 if CUDA else 0.98  # what a step keeps of each running mean
ADAM_RATE, FLOW_RATE = 0.6, 0.12  # shares of the learning rate: of Adam's tensors, and of those that give a flow


def matrix_shape(weight: Tensor) -> tuple[int, int]:
    """The shape of the matrix that Muon makes of a weight; zeros if Adam moves it."""
    is_inner = weight.dim() == 4 and len(weight) > 2 and weight.shape[1] > 3
    return (len(weight), weight[0].numel()) if is_inner else (0, 0)


def orthogonalize(matrices: Tensor) -> Tensor:
    """Matrices (N,rows,columns) with all their singular values near 1."""
    if matrices.shape[1] > matrices.shape[2]:
        return orthogonalize(matrices.mT).mT
    linear, cubic, quintic = NEWTON_SCHULZ
    matrices = (matrices / (matrices.norm(dim=(1, 2), keepdim=True) + 1e-12)).to(PRECISION)
    for _ in range(5):
        gram = matrices @ matrices.mT
        matrices = torch.baddbmm(
            matrices, torch.baddbmm(gram, gram, gram, beta=cubic, alpha=quintic), matrices, beta=linear
        )
    return matrices.float()


class FlatWeights:
    """Tensors of one matrix shape lie side by side, with their channels last, and are orthogonalised together."""

    def __init__(self, parameters: Weights, decay: float) -> None:
        keys = sorted(parameters, key=lambda key: matrix_shape(parameters[key]))
        stored = {key: (one.movedim(1, -1) if (one := parameters[key].detach()).dim() == 4 else one) for key in keys}
        self.shapes, self.decay = {key: one.shape for key, one in stored.items()}, decay
        groups = groupby((parameters[key] for key in keys), matrix_shape)
        self.groups = {shape: sum(one.numel() for one in group) for shape, group in groups}
        self.flat = torch.cat([one.flatten() for one in stored.values()]).to(DEVICE).requires_grad_()
        rates = [torch.full([one.numel()], FLOW_RATE if len(one) == 2 else ADAM_RATE) for one in stored.values()]
        self.adam_rates = torch.cat(rates)[: self.groups[0, 0]].to(DEVICE)
        self.average, self.momentum = self.flat.detach().clone(), torch.zeros_like(self.flat)
        self.squares, self.rate = torch.zeros_like(self.adam_rates), torch.zeros((), device=DEVICE)

    def split(self, flat: Tensor) -> dict[str, Tensor]:
        """The network's tensors as views of `flat`, which is laid out as these weights are."""
        parts = zip(self.shapes.items(), flat.split([shape.numel() for shape in self.shapes.values()]), strict=True)
        return {key: one.view(shape).movedim(-1, 1) if len(shape) == 4 else one for (key, shape), one in parts}

    @torch.no_grad()
    def descend(self, gradient: Tensor) -> None:
        """Take a step at the present `rate`. Each gradient counts alike, and one that is not finite counts as zero."""
        gradient = (gradient / (gradient.norm() + 1e-12)).nan_to_num(0, 0, 0) * gradient.norm().isfinite()
        ahead = gradient.lerp(self.momentum.lerp_(gradient, 1 - MOMENTUM), MOMENTUM)
        by_adam, *by_muon = ahead.split(list(self.groups.values()))
        self.squares.lerp_(gradient[: len(by_adam)].square(), 1 - SQUARES)
        moves = [(by_adam / (self.squares.sqrt() + 1e-9)).clamp(-1, 1) * self.adam_rates]
        for shape, part in zip(list(self.groups)[1:], by_muon, strict=True):
            moves.append(orthogonalize(part.view(-1, *shape)).flatten() * (0.2 * max(shape) ** 0.5))
        self.flat -= self.rate * (torch.cat(moves) + self.decay * self.flat)
        self.average.lerp_(self.flat, 1 - AVERAGE)
