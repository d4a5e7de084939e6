"""LadderFlow in one call and in 16-bit integers, on a CPU, by the core's ladderflow.h and conv_int16.h."""

import ctypes
import weakref
from functools import lru_cache
from typing import Any

import numpy as np
import torch
from torch import Tensor, nn

from mdflow.kernels.core_library import call, in_a_row, library
from mdflow.kernels.native import channels_last, require, require_multiple

HIDDEN = 48  # channels of the decoder's state, as in core/src/network.h


class Rounded:
    """The core's copy of a network's weights, in integers."""

    def __init__(self, core: Any, weights: bytes) -> None:
        self.address = np.zeros(1, np.uintp)
        call("round_weights", [np.frombuffer(weights, np.float32), self.address], [len(weights) // 4], within=core)
        weakref.finalize(self, core.free_weights, ctypes.c_void_p(self.address.item())).atexit = False


rounded = lru_cache(4)(Rounded)  # rounding takes as long as the flow of a small pair


def convolution_weights(network: nn.Module) -> list[Any]:
    """The weights and biases of a network's convolutions, in the order of its modules, which is the core's."""
    parts = (part for _, part in network.named_modules(remove_duplicate=False))
    layers = (part for part in parts if isinstance(part, nn.Conv2d | nn.ConvTranspose2d))
    return [one for layer in layers for one in (layer.weight, layer.bias)]


def climb(
    image1: Tensor, image2: Tensor, network: nn.Module, levels: int, coarse_steps: int, finest_steps: int
) -> tuple[Tensor, Tensor]:
    """Flow (B,2,H/4,W/4) and hidden state after the last step, of images (B,3,H,W)."""
    batch, _, height, width = image1.shape
    for image, side in ((image1, height), (image2, width)):
        require("an image", image, (batch, 3, height, width), torch.float32)
        require_multiple("pixels", side, 8)
    weights = rounded(library(), in_a_row(convolution_weights(network)).tobytes())
    flows = image1.new_empty(batch, 2, height // 4, width // 4)
    states = image1.new_empty(batch, height // 4, width // 4, HIDDEN)
    for pair in zip(channels_last(image1.detach()), channels_last(image2.detach()), flows, states, strict=True):
        call("climb", [weights.address, *pair], [height, width, levels, coarse_steps, finest_steps])
    return flows, states.permute(0, 3, 1, 2)
