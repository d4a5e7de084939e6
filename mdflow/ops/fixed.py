"""Linear maps with fixed weights. One product of matrices takes the place of many slices, sums and joins."""

import numpy as np
import torch
from numpy.typing import ArrayLike
from torch import Tensor


class Fixed:
    """Constant numbers that take the device and type of the maps which they meet."""

    def __init__(self, values: ArrayLike) -> None:
        self.values = np.asarray(values, float).tolist()
        self.copies: dict[tuple[torch.device, torch.dtype], Tensor] = {}

    def like(self, maps: Tensor) -> Tensor:
        """The numbers as a tensor. With CUDA it is kept, since a copy from the host waits for all queued work."""
        if torch.compiler.is_compiling() or type(maps) is not Tensor or not torch.cuda.is_initialized():
            return maps.new_tensor(self.values)
        key = maps.device, maps.dtype
        if key not in self.copies:
            self.copies[key] = maps.new_tensor(self.values)
        return self.copies[key]


class Mix:
    """Weighted sums of channels: a matrix (outputs,inputs), and perhaps a bias for each output."""

    def __init__(self, matrix: ArrayLike, bias: ArrayLike | None = None) -> None:
        self.matrix, self.bias = Fixed(matrix), None if bias is None else Fixed(np.reshape(bias, (-1, 1)))

    def __call__(self, maps: Tensor) -> Tensor:
        """(...,inputs,n) to (...,outputs,n)."""
        sums = self.matrix.like(maps) @ maps
        return sums if self.bias is None else sums + self.bias.like(maps)
