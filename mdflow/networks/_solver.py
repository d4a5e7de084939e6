"""The solver of a learned variational step in tensor operations: red-black over-relaxation."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.ops.geometry import _is_recorded, _lerp


def relaxed(equations: Tensor, beyond: Tensor) -> Tensor:
    """The solution (2,B,H,W) after a half sweep for each of `beyond`.

    equations: two constants, the inverse's diagonal and its other entry, the ties to the right and down. With rows of
    an odd length laid end to end, the fields of a colour are every other one.
    """
    _, batch, height, width = equations.shape
    left, up = F.pad(equations[5:6, ..., :-1], (1, 0)), F.pad(equations[6:, :, :-1], (0, 0, 1, 0))
    padded = F.pad(torch.cat([equations, left, up]), (0, 1 - width % 2, 0, height % 2))
    rows, length = padded.shape[-2:]
    colours = padded.reshape(9, -1, 2).permute(2, 0, 1).contiguous()
    if torch.is_grad_enabled() and not (_is_recorded() or torch.compiler.is_compiling()):
        found = Sweeps.apply(colours, beyond, length // 2)
    else:
        found = solution(half_sweeps(colours, beyond, length // 2), colours)
    return found.permute(1, 2, 0).reshape(2, batch, rows, length)[..., :height, :width]


class HalfSweep(NamedTuple):
    """The cells of one colour in a half sweep, each part (2,n)."""

    around: list[Tensor]  # their four neighbours
    before: Tensor
    solved: Tensor  # what their own equations ask for
    after: Tensor


def half_sweeps(equations: Tensor, beyond: Tensor, half_row: int) -> Iterator[HalfSweep]:
    """From zero on, the cells of each colour in turn go `beyond` times as far as their equations (2,9,n) ask.

    A cell's solution is linear in its neighbours. With the factors computed once, a half sweep has five operations.
    """
    constant, diagonal, across, ties = equations.split([2, 2, 1, 4], 1)
    inverse = torch.stack([torch.cat([diagonal[:, :1], across], 1), torch.cat([across, diagonal[:, 1:]], 1)], 1)
    of_neighbours = (ties[:, None, :, None] * inverse[:, :, None]).flatten(2, 3)
    factors = torch.cat([of_neighbours, (inverse * constant[:, None]).sum(2, keepdim=True)], 2).unbind()
    zero = torch.zeros_like(constant[0])
    found, one, margin = [zero, zero], zero[:1] + 1, zero[:, : half_row + 1]
    for half in range(len(beyond)):
        colour, before = half % 2, found[half % 2]
        around = neighbours(torch.cat([margin, found[1 - colour], margin], 1), colour, half_row)
        solved = (factors[colour] * torch.cat([*around, one])).sum(1)
        found[colour] = _lerp(before, solved, beyond[half]) if _is_recorded() else before.lerp(solved, beyond[half])
        yield HalfSweep(around, before, solved, found[colour])


def solution(halves: Iterable[HalfSweep], equations: Tensor) -> Tensor:
    """What the last half sweep of each colour has found, (2 colours,2,n)."""
    found = list(torch.zeros_like(equations[:, :2]).unbind())
    for number, half in enumerate(halves):
        found[number % 2] = half.after
    return torch.stack(found)


class Sweeps(torch.autograd.Function):
    """Equations (2 colours,9,n) to their solution (2 colours,2,n), with gradients that are summed in place."""

    @staticmethod
    def forward(ctx: Any, equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
        """All half sweeps, from zero."""
        ctx.half_row, ctx.beyond = half_row, beyond.tolist()
        ctx.steps = list(half_sweeps(equations, beyond, half_row))
        ctx.save_for_backward(equations)
        return solution(ctx.steps, equations)

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, Tensor, None]:
        """The same way back."""
        (equations,), margin = ctx.saved_tensors, ctx.half_row + 1
        of_found, of_beyond = F.pad(gradients[0], (margin, margin)).contiguous(), []
        sums = equations.new_zeros(2, 7, 2, equations.shape[-1])  # for u and v apart
        for half, (around, before, solved, _) in reversed(list(enumerate(ctx.steps))):
            colour, far = half % 2, ctx.beyond[half]
            own, of_own = equations[colour], of_found[colour, :, margin:-margin]
            of_constant, of_diagonal, of_across, *of_ties = sums[colour]
            of_beyond.append((of_own * (solved - before)).sum())
            of_change = far * of_own
            of_own.sub_(of_change)
            swapped = of_change.flip(0)
            of_pull = (own[2:4] * of_change).addcmul_(own[4], swapped)
            of_constant.add_(of_pull)
            of_around = neighbours(of_found[1 - colour], colour, ctx.half_row)
            pull = own[:2].clone()
            for tie, other, of_tie, of_other in zip(own[5:], around, of_ties, of_around, strict=True):
                pull.addcmul_(tie, other)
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
