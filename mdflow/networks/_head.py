"""FastFlowNet's refinement head: learned variational steps that take its coarse flow to cells of 2 pixels.

These are the refiner's steps, without its search, candidate fusion and camera model. So all is local, and runs wherever
tensor operations do. On a CPU the core's kernel computes the same in a fraction of the time.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple, cast

import numpy as np
import torch
import torch.nn.functional as F
from safetensors.numpy import load_file
from torch import Tensor, nn

from mdflow.kernels.settling import CLUES
from mdflow.networks._head_frames import KernelFrames, TensorFrames, frames_for
from mdflow.networks._variational import VariationalStep
from mdflow.ops.geometry import enlarge

HEAD = "refinement"  # the name of a FastFlowNet's submodule, with which the keys of the head's weights begin
SHIPPED = Path(__file__).with_name("weights") / "head.safetensors"
TREND_CELL, TREND_CELLS = 32, 5  # the trend of a flow is its mean over 5×5 cells of 32 pixels


class Shape(NamedTuple):
    """A step on cells of so many pixels a side; `VariationalStep` explains the other values."""

    cell: int
    hidden: int
    depth: int
    sweeps: int


# Stored heads have the weights of exactly these steps. On five cameras, three steps with 24 sweeps had 5.5 % more error
# than five steps with 76, and these four with 32 had 2 % more.
STEPS = Shape(8, 32, 4, 10), Shape(8, 32, 4, 10), Shape(4, 16, 4, 8), Shape(2, 16, 1, 4)


class HeadStep(VariationalStep):
    """A step of the head. Its state dict has the mean and the deviation of its inputs."""

    def __init__(self, shape: Shape) -> None:
        super().__init__(shape.hidden, shape.depth, shape.sweeps)
        self.shape = shape
        self.register_buffer("mean", torch.zeros(CLUES))
        self.register_buffer("deviation", torch.ones(CLUES))

    def take(self, frames: TensorFrames | KernelFrames, flow: Tensor, trend: Tensor) -> Tensor:
        """The flow (B,2,h,w) after this step; by the kernel alone if that can run and no gradient is needed."""
        cell, hidden, depth, sweeps = self.shape
        learns = torch.is_grad_enabled() and any(one.requires_grad for one in (flow, *self.parameters()))
        if isinstance(frames, KernelFrames) and not learns:
            weights = self.packed()
            found = [one.settled(hidden, depth, sweeps, weights) for one in frames.overlays(cell, flow, trend)]
            return torch.from_numpy(np.stack(found))
        return trend + self(frames.evidence(cell, flow, trend), (flow - trend).transpose(0, 1)).transpose(0, 1)


class Head(nn.Module):
    """The steps, from coarse cells to fine ones, with 22,736 weights in all."""

    def __init__(self, shapes: Sequence[Shape] = STEPS) -> None:
        super().__init__()
        self.steps = nn.ModuleList(map(HeadStep, shapes))

    def forward(self, image1: Tensor, image2: Tensor, flow: Tensor, trend: Tensor, cell: int) -> list[Tensor]:
        """The flow after each step, in pixels of its own grid.

        The images are (B,3,H,W) in [0,1]. The given flow and its `trend_of` lie on cells of `cell` pixels a side; steps
        on coarser cells than these are left out. A gradient reaches the flow, but not the images.
        """
        flows = []
        with torch.autocast(flow.device.type, enabled=False):
            frames = frames_for(image1.to(flow.dtype), image2.to(flow.dtype))
            for step in cast(Iterable[HeadStep], self.steps):
                if step.shape.cell < cell:
                    times, cell = cell // step.shape.cell, step.shape.cell
                    flow, trend = enlarge(times * flow, times), enlarge(times * trend, times)
                if step.shape.cell == cell:
                    flows.append(flow := step.take(frames, flow, trend))
        return flows


def shipped_head() -> Head:
    """A head with the shipped weights, on the CPU. Making it draws no random number."""
    with torch.random.fork_rng(devices=[]), torch.device("cpu"):
        head = Head()
        # Through NumPy, since `mdflow profile` builds networks of tensors that have no values.
        head.load_state_dict({key: torch.tensor(one) for key, one in load_file(SHIPPED).items()})
    return head


def trend_of(flow: Tensor, cell: int) -> Tensor:
    """The flow (B,2,h,w) on cells of so many pixels, blurred widely.

    The steps smooth only a flow's difference from its trend, so that the slopes of a zoom or a floor cost nothing.
    """
    coarse = F.pad(F.avg_pool2d(flow, TREND_CELL // cell), (TREND_CELLS // 2,) * 4, mode="replicate")
    return enlarge(F.avg_pool2d(coarse, TREND_CELLS, 1), TREND_CELL // cell)
