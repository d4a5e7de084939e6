"""The solver of a learned variational step with its gradients, on a CPU in float32; the kernel is in cpp/sweeps.cpp."""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor
from torch.autograd.function import once_differentiable

from mdflow.kernels.native import call, require


class KernelSweeps(torch.autograd.Function):
    """`Sweeps` of mdflow.networks._solver, whose thousands of small operations take ten times as long."""

    @staticmethod
    def forward(ctx: Any, equations: Tensor, beyond: Tensor, half_row: int) -> Tensor:
        """Equations (2 colours,9,n) to their solution (2 colours,2,n), after a half sweep for each of `beyond`."""
        halves, count, margin = ctx.sizes = len(beyond), equations.shape[-1], half_row + 1
        require("equations", equations, (2, 9, count), torch.float32)
        require("relaxation factors", beyond, (halves,), torch.float32)
        maps = equations.contiguous(), beyond.contiguous(), equations.new_zeros(2 + halves, 2, count + 2 * margin)
        call("sweep", maps, ctx.sizes)
        ctx.save_for_backward(*maps)
        return maps[-1][-2:, :, margin:-margin].roll(halves % 2, 0)

    @staticmethod
    @once_differentiable
    def backward(ctx: Any, *gradients: Tensor) -> tuple[Tensor, Tensor, None]:
        """The gradients of the equations and of `beyond`."""
        maps, of_found = ctx.saved_tensors, F.pad(gradients[0], ctx.sizes[-1:] * 2).contiguous()
        of_equations, of_beyond = map(torch.zeros_like, maps[:2])
        call("sweep_gradients", [*maps, of_found, of_equations, of_beyond], ctx.sizes)
        return of_equations, of_beyond, None
