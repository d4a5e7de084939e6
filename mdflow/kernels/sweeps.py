"""The solver of a learned variational step with its gradients, on a CPU in float32; the kernel is in cpp/sweeps.cpp."""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.kernels.native import call, require
from mdflow.kernels.twice import recorded_gradients


class KernelSweeps(torch.autograd.Function):
    """`swept`, whose many small operations take ten times as long."""

    @staticmethod
    def forward(ctx: Any, equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
        """Equations (2 colours,9,n) to their solution (2 colours,2,n), after a half sweep for each of `beyond`."""
        halves, count, margin = ctx.sizes = len(beyond), equations.shape[-1], half_row + 1
        require("equations", equations, (2, 9, count), torch.float32)
        require("relaxation factors", beyond, (halves,), torch.float32)
        maps = equations.contiguous(), beyond.contiguous(), equations.new_zeros(2 + halves, 2, count + 2 * margin)
        call("sweep", maps, ctx.sizes)
        ctx.save_for_backward(equations, beyond, maps[-1])
        return maps[-1][-2:, :, margin:-margin].roll(halves % 2, 0)

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, Tensor, None]:
        """The gradients of the equations and of `beyond`."""
        if torch.is_grad_enabled():
            return recorded_gradients(swept, (*ctx.saved_tensors[:2], ctx.sizes[-1] - 1), gradients)
        maps = [one.contiguous() for one in ctx.saved_tensors]
        of_found = F.pad(gradients[0], ctx.sizes[-1:] * 2).contiguous()
        of_equations, of_beyond = map(torch.zeros_like, maps[:2])
        call("sweep_gradients", [*maps, of_found, of_equations, of_beyond], ctx.sizes)
        return of_equations, of_beyond, None


def swept(equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
    """From zero on, the cells of each colour in turn go `beyond` times as far as their equations (2,9,n) ask.

    Each half sweep is four operations. A cell's solution is linear in its neighbours, so the factors are computed once.
    Copies of the other colour are joined with gaps, which shift each against the one before: cut into rows of n, they
    are the neighbours below, to the right, to the left and above. The first cell's tie upwards and the last
    one's downwards must be 0, as they are in any frame.
    """
    factors, count = [factors_of(one) for one in equations.unbind()], equations.shape[2]
    zeros = torch.zeros_like(equations[0, :2])
    found, ones, row, cell = [zeros, zeros], zeros + 1, zeros[:, :half_row], zeros[:, :1]
    ends = [(half_row + colour, count - half_row - 1 + colour) for colour in (0, 1)]
    for half, far in enumerate(beyond.unbind()):
        colour = half % 2
        other, (start, end) = found[1 - colour], ends[colour]
        around = torch.cat([other[:, start:], row, other, cell, other, row, other[:, :end], ones], 1)
        own, solved = found[colour], (factors[colour] * around.view(10, count)).sum(1)
        # A trace of lerp would be exported with a Where.
        found[colour] = own + far * (solved - own) if torch.jit.is_tracing() else own.lerp(solved, far)
    return torch.stack(found)


def factors_of(equations: Tensor) -> Tensor:
    """From a colour's equations (9,n), the factors (2,10,n) of its neighbours' u, of 1, of their v, and of 1 again."""
    of_u, of_v, uu, vv, uv, right, down, left_and_up = equations.split([1] * 7 + [2])
    pulls = torch.cat([down, right, left_and_up, of_u, down, right, left_and_up, of_v]).view(2, 5, -1)
    return (torch.cat([uu, uv, uv, vv]).view(2, 2, 1, -1) * pulls).flatten(1, 2)
