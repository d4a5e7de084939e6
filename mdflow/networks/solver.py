"""The solver of a learned variational step in tensor operations: red-black over-relaxation."""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.kernels.native import is_training_step
from mdflow.kernels.sweeps import KernelSweeps, swept
from mdflow.kernels.twice import recorded_gradients
from mdflow.ops.geometry import is_recorded


def relaxed(equations: Tensor, beyond: Tensor) -> Tensor:
    """The solution (2,B,H,W) after a half sweep for each of `beyond`.

    equations: two constants, the inverse's diagonal and its other entry, the ties to the right and down, which are 0
    at the border. With rows of an odd length laid end to end, the fields of a colour are every other one.
    """
    _, batch, height, width = equations.shape
    left, up = F.pad(equations[5:6, ..., :-1], (1, 0)), F.pad(equations[6:, :, :-1], (0, 0, 1, 0))
    padded = F.pad(torch.cat([equations, left, up]), (0, 1 - width % 2, 0, height % 2))
    rows, length = padded.shape[-2:]
    colours = padded.reshape(-1, 2).T.contiguous().view(2, 9, -1)
    # A trace gives sizes as tensors, and exports their // with booleans that cv2.dnn refuses.
    half_row: Any = torch.div(length, 2, rounding_mode="trunc") if torch.jit.is_tracing() else length // 2
    if torch.is_grad_enabled() and not (is_recorded() or torch.compiler.is_compiling()):
        found = (KernelSweeps if is_training_step(colours, beyond) else Sweeps).apply(colours, beyond, half_row)
    else:
        found = swept(colours, beyond, half_row)
    return found.permute(1, 2, 0).reshape(2, batch, rows, length)[..., :height, :width]


class Sweeps(torch.autograd.Function):
    """Equations (2 colours,9,n) to their solution (2 colours,2,n), with gradients that are summed in place."""

    @staticmethod
    def forward(ctx: Any, equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
        """All half sweeps, from zero."""
        ctx.half_row, ctx.beyond, ctx.steps = half_row, beyond.tolist(), []
        ctx.save_for_backward(equations, beyond)
        found = list(torch.zeros_like(equations[:, :2]))
        for half, far in enumerate(ctx.beyond):
            colour = half % 2
            around = neighbours(F.pad(found[1 - colour], (half_row + 1,) * 2), colour, half_row)
            own, pull = equations[colour], equations[colour, :2].clone()
            for tie, other in zip(own[5:], around, strict=True):
                pull.addcmul_(tie, other)
            change = (own[2:4] * pull).addcmul_(own[4], pull.flip(0)).sub_(found[colour])
            found[colour].add_(change, alpha=far)
            ctx.steps.append((around, pull, change))
        return torch.stack(found)

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, Tensor, None]:
        """The same way back."""
        (equations, beyond), margin = ctx.saved_tensors, ctx.half_row + 1
        if torch.is_grad_enabled():
            return recorded_gradients(swept, (equations, beyond, ctx.half_row), gradients)
        of_found, of_beyond = F.pad(gradients[0], (margin, margin)).contiguous(), []
        sums = equations.new_zeros(2, 7, 2, equations.shape[-1])  # for u and v apart
        for half, (around, pull, change) in reversed(list(enumerate(ctx.steps))):
            colour, far = half % 2, ctx.beyond[half]
            own, of_own = equations[colour], of_found[colour, :, margin:-margin]
            of_constant, of_diagonal, of_across, *of_ties = sums[colour]
            of_beyond.append((of_own * change).sum())
            of_change = far * of_own
            of_own.sub_(of_change)
            swapped = of_change.flip(0)
            of_pull = (own[2:4] * of_change).addcmul_(own[4], swapped)
            of_constant.add_(of_pull)
            of_around = neighbours(of_found[1 - colour], colour, ctx.half_row)
            for tie, other, of_tie, of_other in zip(own[5:], around, of_ties, of_around, strict=True):
                of_tie.addcmul_(of_pull, other)
                of_other.addcmul_(of_pull, tie)
            of_diagonal.addcmul_(of_change, pull)
            of_across.addcmul_(swapped, pull)
        return torch.cat([sums[:, :2].flatten(1, 2), sums[:, 2:].sum(2)], 1), torch.stack(of_beyond[::-1]), None


def neighbours(others: Tensor, colour: int, half_row: int) -> list[Tensor]:
    """Of the fields of the other colour, with a margin: views of those to the right, below, to the left and above."""
    margin = half_row + 1
    count = others.shape[1] - 2 * margin
    return [others.narrow(1, margin + colour + step, count) for step in (0, half_row, -1, -margin)]
