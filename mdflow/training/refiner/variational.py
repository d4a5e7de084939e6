"""The plain twin of the core's learned_variational.h, which learns through the sweeps of its solver.

Maps are (channels,B,H,W) here, so that a layer is one product of matrices.
"""

from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.inference.refiner.plans import Settle
from mdflow.kernels.settling import BOLDEST, CLUES, EVIDENCE, STAY, VERDICTS

START = -1.0, -4.0, -3.0, -1.0, -8.0, 0.0, 0.0, 2.0  # the verdicts at first, in octaves: about those of a plain solve
LOUD = 2.0  # octaves for a unit of the last layer, which has far to go


class Settler(nn.Module):
    """The network of a step and its solver; it standardises its clues as those of `typical` evidence."""

    def __init__(self, step: Settle, typical: Tensor) -> None:
        super().__init__()
        clues = typical[:CLUES].flatten(1)
        self.mean, self.deviation = clues.mean(1), clues.std(1) + 0.1
        self.first, self.last = nn.Linear(CLUES, step.hidden), nn.Linear(2 * step.hidden, VERDICTS)
        self.between = nn.ModuleList(nn.Linear(2 * step.hidden, step.hidden) for _ in range(step.depth))
        self.beyond = nn.Parameter(torch.arange(2.0 * step.sweeps, 0, -1).log().clamp(max=2.8))
        nn.init.constant_(self.first.bias, 0.5)  # of so few units none may start dead
        nn.init.zeros_(self.last.weight)
        self.last.bias.data = torch.tensor(START) / LOUD

    def layers(self) -> list[tuple[Tensor, Tensor]]:
        """Biases and weights of each layer, for clues as they come."""
        first = self.first.weight / self.deviation
        between = [(layer.get_parameter("bias"), layer.get_parameter("weight")) for layer in self.between]
        return [
            (self.first.bias - first @ self.mean, first),
            *between,
            (LOUD * self.last.bias, LOUD * self.last.weight),
        ]

    def verdicts(self, clues: Tensor) -> Tensor:
        """The factors of all parts of the equations."""
        first, *between, last = self.layers()
        units = linear(clues, *first).relu()
        for number, layer in enumerate(between):
            units = (units + linear(with_neighbours(units, 1 << number % 4), *layer)).relu_()
        return linear(with_neighbours(units, 1), *last).clamp(-BOLDEST, BOLDEST).exp2()

    def forward(self, evidence: Tensor, flow: Tensor) -> Tensor:
        """The settled flow (2,B,H,W)."""
        clues, terms, to_camera, usual = evidence.split(EVIDENCE)
        believed, camera, tied, odds = self.verdicts(clues).split([4, 1, 2, 1])
        xx, xy, yy, pull = (believed[:, None] * terms.unflatten(0, (4, 5))).sum(0).split([1, 1, 1, 2])
        right, down = (tied * usual).split(1)
        right, down = F.pad(right[..., :-1], (0, 1)), F.pad(down[..., :-1, :], (0, 0, 0, 1))
        held, constant = STAY + camera + 1e-4 * (xx + yy), camera * to_camera - pull
        flatten = odds / (1 + odds)
        for tie, side in ((right, -1), (down, -2)):
            drawn = tie * flatten * (flow.roll(-1, side) - flow)
            held, constant = held + tie + tie.roll(1, side), constant + drawn - drawn.roll(1, side)
        whole = 1 / ((xx + held) * (yy + held) - xy * xy)
        parts = constant, (torch.cat([yy, xx]) + held) * whole, -xy * whole, right, down
        return flow + relaxed(torch.cat(parts), 2 * self.beyond.sigmoid())

    @torch.no_grad()
    def packed(self) -> np.ndarray:
        """The weights as the kernel reads them."""
        layers = [torch.cat([bias, weight.T.flatten()]) for bias, weight in self.layers()]
        return torch.cat([2 * self.beyond.sigmoid(), *layers]).numpy()

    @torch.no_grad()
    def unpack(self, packed: np.ndarray) -> None:
        """Take on the weights that `packed` gave."""
        layers = [self.first, *self.between, self.last]
        sizes = [parameter.numel() for layer in layers for parameter in reversed(list(layer.parameters()))]
        beyond, *parts = torch.tensor(packed).split([len(self.beyond), *sizes])
        self.beyond.copy_((beyond / 2).logit(1e-6))
        for layer, bias, flat in zip(layers, parts[::2], parts[1::2], strict=True):
            weight = flat.view(-1, len(bias)).T
            if layer is self.first:
                bias, weight = bias + weight @ self.mean, weight * self.deviation
            loud = LOUD if layer is self.last else 1
            layer.load_state_dict({"bias": bias / loud, "weight": weight / loud})


def linear(maps: Tensor, bias: Tensor, weight: Tensor) -> Tensor:
    """A layer at each cell."""
    return torch.addmm(bias[:, None], weight, maps.flatten(1)).unflatten(1, maps.shape[1:])


def with_neighbours(units: Tensor, away: int) -> Tensor:
    """The units, then the first quarter of them so many cells to the left, to the right, above and below."""
    height, width = units.shape[-2:]
    told = F.pad(units[: len(units) // 4], (away,) * 4, mode="replicate")
    corners = (away, 0), (away, 2 * away), (0, away), (2 * away, away)
    return torch.cat([units, *(told[..., top : top + height, left : left + width] for top, left in corners)])


def relaxed(equations: Tensor, beyond: Tensor) -> Tensor:
    """The solution (2,B,H,W) after a half sweep for each of `beyond`.

    equations: two constants, the inverse's diagonal and its other entry, the ties to the right and down. With rows of
    an odd length laid end to end, the fields of a colour are every other one.
    """
    _, batch, height, width = equations.shape
    padded = F.pad(equations, (0, 1 - width % 2, 0, height % 2))
    rows, length = padded.shape[-2:]
    flat = padded.flatten(1)
    flat = torch.cat([flat, flat[5:6].roll(1), flat[6:].roll(length)])
    colours = flat.unflatten(1, (-1, 2)).permute(2, 0, 1).contiguous()
    found = Sweeps.apply(colours, beyond, length // 2)
    return found.permute(1, 2, 0).reshape(2, batch, rows, length)[..., :height, :width]


class Sweeps(torch.autograd.Function):
    """Equations (2 colours,9,n) to their solution (2 colours,2,n), with gradients that are summed in place."""

    @staticmethod
    def forward(ctx: Any, equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
        """All half sweeps, from zero."""
        ctx.half_row, ctx.steps, margin = half_row, [], half_row + 1
        found = list(equations.new_zeros(2, 2, equations.shape[-1] + 2 * margin))
        for half, far in enumerate(beyond.tolist()):
            colour = half % 2
            own, around = equations[colour], neighbours(found[1 - colour], colour, half_row)
            pull = own[:2].clone()
            for tie, other in zip(own[5:], around, strict=True):
                pull.addcmul_(tie, other)
            found[colour] = found[colour].clone()
            change = (own[2:4] * pull).addcmul_(own[4], pull.flip(0)).sub_(found[colour][:, margin:-margin])
            found[colour][:, margin:-margin].add_(change, alpha=far)
            ctx.steps.append((colour, far, around, pull, change))
        ctx.save_for_backward(equations)
        return torch.stack(found)[..., margin:-margin]

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, Tensor, None]:
        """The same way back."""
        (equations,), margin = ctx.saved_tensors, ctx.half_row + 1
        of_found, of_beyond = F.pad(gradients[0], (margin, margin)).contiguous(), []
        sums = equations.new_zeros(2, 7, 2, equations.shape[-1])  # for u and v apart
        for colour, far, around, pull, change in reversed(ctx.steps):
            own, of_own = equations[colour], of_found[colour, :, margin:-margin]
            of_constant, of_diagonal, of_across, *of_ties = sums[colour]
            of_beyond.append((of_own * change).sum())
            of_change = far * of_own
            of_own.sub_(of_change)
            swapped = of_change.flip(0)
            of_pull = (own[2:4] * of_change).addcmul_(own[4], swapped)
            of_constant.add_(of_pull)
            of_diagonal.addcmul_(of_change, pull)
            of_across.addcmul_(swapped, pull)
            of_around = neighbours(of_found[1 - colour], colour, ctx.half_row)
            for tie, other, of_tie, of_other in zip(own[5:], around, of_ties, of_around, strict=True):
                of_tie.addcmul_(of_pull, other)
                of_other.addcmul_(of_pull, tie)
        return torch.cat([sums[:, :2].flatten(1, 2), sums[:, 2:].sum(2)], 1), torch.stack(of_beyond[::-1]), None


def neighbours(others: Tensor, colour: int, half_row: int) -> list[Tensor]:
    """Of the fields of the other colour, with a margin: views of those to the right, below, to the left and above."""
    margin = half_row + 1
    count = others.shape[1] - 2 * margin
    return [others.narrow(1, margin + colour + step, count) for step in (0, half_row, -1, -margin)]
