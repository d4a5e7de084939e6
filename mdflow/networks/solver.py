"""The solver of a learned variational step in tensor operations: red-black over-relaxation."""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.kernels.native import is_training_step
from mdflow.kernels.sweeps import KernelSweeps, swept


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
    found = (KernelSweeps.apply if is_training_step(colours, beyond) else swept)(colours, beyond, half_row)
    return found.permute(1, 2, 0).reshape(2, batch, rows, length)[..., :height, :width]
