"""The last step of the presets and of FastFlowNet's head: a U-Net weighs four candidate flows in each cell.

They are the refined flow, the network's, the camera's and zero. Compressed asphalt matches best where it stands, and
noise matches anywhere, so the pixels alone cannot decide. core/src/pipeline/last_step.h computes the same.
"""

from itertools import pairwise
from pathlib import Path
from typing import Self

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.kernels import core_library
from mdflow.networks.head_frames import KernelFrames, TensorFrames
from mdflow.ops.camera_step import corrected, halved, like, mean
from mdflow.ops.fixed import Fixed
from mdflow.ops.geometry import enlarge
from mdflow.ops.last_step_evidence import CELL, LARGEST, evidence_of

SHIPPED = Path(__file__).with_name("weights") / "last_step.safetensors"  # of the head with which a training starts
INPUTS, CANDIDATES, WIDTHS = 32, 4, (16, 32, 32, 32)  # as in core/src/network.cpp
FINER = 4  # the refined flow's cells a side in one of the step
LEAST_SHARE = 0.005  # a candidate with less has none, so an exact refined flow stays exact
NO_CAMERA = Fixed(np.reshape([0, 0, -1e4, 0], (1, CANDIDATES, 1, 1)))  # added to the logits


class Layer(nn.Module):
    """A convolution of 3×3 cells. It is no nn.Conv2d, since `mdflow quantize` leaves the head in floats."""

    def __init__(self, inputs: int, outputs: int, slope: float = 0.1) -> None:
        super().__init__()
        new, self.slope = nn.Conv2d(inputs, outputs, 3), slope
        self.weight, self.bias = new.weight, new.bias

    def forward(self, maps: Tensor) -> Tensor:
        """After a LeakyReLU of the layer's `slope`."""
        return F.leaky_relu(F.conv2d(maps, self.weight, self.bias, padding=1), self.slope)


class LastStep(nn.Module):
    """The U-Net, with 100,000 weights."""

    def __init__(self) -> None:
        super().__init__()
        self.down = nn.ModuleList(map(Layer, (INPUTS, *WIDTHS), WIDTHS, strict=False))
        self.whole = nn.Sequential(Layer(2 * WIDTHS[-1], WIDTHS[-1]), Layer(WIDTHS[-1], WIDTHS[-1]))
        self.up = nn.ModuleList(Layer(own + coarser, own) for own, coarser in pairwise(WIDTHS))
        self.last = Layer(WIDTHS[0], CANDIDATES, slope=1)
        self.last.load_state_dict({"weight": 0.1 * self.last.weight, "bias": 3 * torch.eye(CANDIDATES)[0]})

    def forward(self, evidence: Tensor) -> Tensor:
        """From the evidence (B,INPUTS,h,w) to the candidates' logits (B,CANDIDATES,h,w)."""
        return self.last(self.features(evidence))

    def features(self, evidence: Tensor) -> Tensor:
        """What the last layer reads, (B,WIDTHS[0],h,w)."""
        levels = [self.down[0](evidence)]
        for layer in self.down[1:]:
            levels.append(layer(halved(levels[-1])))
        maps = levels.pop()
        maps = self.whole(torch.cat([maps, mean(maps) + 0 * maps], 1))
        for layer, finer in zip(self.up[::-1], levels[::-1], strict=True):
            maps = layer(torch.cat([finer, like(enlarge(maps, 2), finer)], 1))
        return maps

    def take(self, frames: TensorFrames | KernelFrames, refined: Tensor, first: Tensor, takes_camera: bool) -> Tensor:
        """The `refined` flow (B,2,h,w) on cells of 2 pixels after the step; a gradient passes as it does without it.

        `first` is the network's flow on cells of 8 pixels.
        """
        given, first = refined.detach(), first.detach().clamp(-LARGEST, LARGEST)
        if isinstance(frames, KernelFrames):
            result, weights = torch.empty(given.shape, dtype=given.dtype), self.packed()
            for pair, *maps, found in zip(frames.at(1), given.contiguous(), first.contiguous(), result, strict=True):
                sizes = *pair[0].shape[:2], CELL // FINER, CELL, takes_camera
                core_library.call("last", [*pair, *maps, weights, found], sizes)
            return corrected(refined, result - given)
        evidence, camera = evidence_of(frames.at(1), (frames.grays(2), frames.grays(4)), given, first)
        logits = self(evidence)
        shares = (logits if takes_camera else logits + NO_CAMERA.like(logits)).softmax(1)[:, 1:]
        network, its, zero = ((shares - LEAST_SHARE).relu() / (1 - LEAST_SHARE)).chunk(3, 1)
        taken = enlarge(torch.cat([FINER * (network * first + its * camera), network + its + zero], 1), FINER)
        return corrected(refined, taken[:, :2] - given * taken[:, 2:])

    def packed(self) -> np.ndarray:
        """The weights in a row, as the core reads them."""
        return core_library.in_a_row(self.parameters())

    def unpack(self, packed: np.ndarray) -> Self:
        """Take on the weights that `packed` gave."""
        own = dict(self.named_parameters())
        parts = np.split(packed, np.cumsum([one.numel() for one in own.values()])[:-1])
        self.load_state_dict(
            {name: torch.tensor(part).view(own[name].shape) for name, part in zip(own, parts, strict=True)}
        )
        return self
