"""FastFlowNet's refinement head: learned variational steps that take its coarse flow to cells of 2 pixels.

These are the refiner's steps, without its search, candidate fusion and camera model. So they are local, and learn on
crops. Whole frames then take the camera step and the presets' last step. All runs wherever tensor operations do; on a
CPU the core's kernel computes the same in a fraction of the time.
"""

import copy
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, cast

import numpy as np
import torch
import torch.nn.functional as F
from safetensors.numpy import load_file
from torch import Tensor, nn

from mdflow.kernels.variational import CLUES
from mdflow.migrations.weights import with_limits
from mdflow.networks import last_step
from mdflow.networks.head_frames import KernelFrames, TensorFrames, frames_for
from mdflow.networks.last_step import LastStep
from mdflow.networks.variational import VariationalStep
from mdflow.ops.camera_step import CELL, corrected
from mdflow.ops.fixed import Fixed
from mdflow.ops.geometry import enlarge, is_readable, resize_flow
from mdflow.ops.tracing import without_autocast
from mdflow.stored.fastflownet import HEAD as HEAD
from mdflow.stored.fastflownet import LAST, STEPS, USUAL_LIMITS, Shape

SHIPPED = Path(__file__).with_name("weights") / "head.safetensors"
TREND_CELL, TREND_CELLS = 32, 5  # the trend of a flow is its mean over 5×5 cells of 32 pixels
LEAST_DEVIATION = 0.1  # by which an input of a step is divided
# Stored limits below zero mark a head that takes `held_still` with STILL_LIMITS, and then the camera step.
NO_LIMITS = ((-2.0, -1.0),) * 4
STILL_LIMITS = Fixed(USUAL_LIMITS)
NEAR, WIDER = 512, 64  # the weights of the texture within 80 and 160 pixels, where that of the whole frame has 1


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
    """The steps, from coarse cells to fine ones, with 22,736 weights that learn.

    A head has what its weights have. The shipped one ends with `held_still`, the camera step and the last step. Its
    `still_limits` are below zero, which marks the first two; with limits above zero it has `held_still` alone. With
    limits of zero it has neither, and at full scale it follows the finest decoder, which other heads replace.
    """

    _seen_limits: tuple[object, int] = -1, -1  # which state of the limits was last read, and their sign
    _camera_step = True  # False in the copies of `without_camera_step`

    def __init__(self, shapes: Sequence[Shape] = STEPS) -> None:
        super().__init__()
        self.steps = nn.ModuleList(map(HeadStep, shapes))
        self.register_buffer("still_limits", torch.tensor(NO_LIMITS))

    def limits(self) -> Tensor | None:
        """The limits of `held_still`; None in a head without that step."""
        limits = self._buffers.get("still_limits")
        if limits is not None and is_readable(limits):
            state = None if limits.is_inference() else limits._version
            if limits.is_cpu or state != self._seen_limits[0]:  # reading makes a GPU wait
                self._seen_limits = state, int(limits.sum().sign())
        return limits if self._seen_limits[1] else None

    def follows_camera(self) -> bool:
        """Whether it is a head with the camera step, be that turned on or off."""
        return self.limits() is not None and self._seen_limits[1] < 0

    def last(self) -> LastStep | None:
        """The last step, if the head has one."""
        return cast(LastStep | None, self._modules.get(LAST))

    def fit_to(self, state: Mapping[str, Tensor], prefix: str = "") -> None:
        """Have a last step just if a state dict has one. Its weights are frozen, and are yet to be loaded."""
        if not any(key.startswith(f"{prefix}{LAST}.") for key in state):
            self._modules.pop(LAST, None)
        elif self.last() is None:
            with torch.random.fork_rng(devices=[]), torch.device("cpu"):
                step = LastStep().requires_grad_(False).train(self.training)
            like = next(self.parameters())
            self.add_module(LAST, step if like.is_cpu and like.dtype == torch.float32 else step.to(like))

    def hold_less(self, factor: float) -> None:
        """Leave out the camera step for good, and hold blank areas still only amid this `factor` of the usual motion.

        A smooth road is blank too, and the edge of a bonnet is texture that stands still beside it.
        """
        if self.follows_camera():
            limits = torch.tensor(STILL_LIMITS.values)
            limits[-1] *= factor
            self.load_state_dict(self.state_dict() | {"still_limits": limits})

    def is_new(self) -> bool:
        """Whether it has not learned yet."""
        return not any(step.last.weight.any() for step in cast(Iterable[HeadStep], self.steps))

    def normalise_for(self, image1: Tensor, image2: Tensor, flow: Tensor, trend: Tensor) -> None:
        """Set the mean and deviation of each step's inputs to those of a typical batch."""
        frames, (height, width) = frames_for(image1, image2), image1.shape[2:]
        for step in cast(Iterable[HeadStep], self.steps):
            cell = step.shape.cell
            resized = (resize_flow(one, (height // cell, width // cell)) for one in (flow, trend))
            clues = frames.evidence(cell, *resized)[:CLUES].flatten(1)
            step.mean, step.deviation = clues.mean(1), clues.std(1) + LEAST_DEVIATION

    def _load_from_state_dict(self, state_dict: dict[str, Tensor], prefix: str, *more: Any, **named: Any) -> None:
        self.fit_to(state_dict, prefix)
        super()._load_from_state_dict(with_limits(state_dict, prefix), prefix, *more, **named)
        self._seen_limits = -1, -1
        self.limits()  # a tracer could not read them

    def forward(
        self,
        image1: Tensor,
        image2: Tensor,
        flow: Tensor,
        trend: Tensor,
        cell: int,
        whole: bool = False,
        compared: int = CELL,
    ) -> list[Tensor]:
        """The flow after each step, in pixels of its own grid.

        The images are (B,3,H,W) in [0,1]. The given flow and its `trend_of` lie on cells of `cell` pixels a side; steps
        on coarser cells than these are left out. A gradient reaches the flow, but not the images. If the images are
        `whole` frames and no crops, the last flow takes the steps with which the head ends. The camera step
        compares the frames on cells of `compared` pixels.
        """
        flows, first, first_cell = [], flow, cell
        with without_autocast(flow.device.type):
            frames = frames_for(image1.to(flow.dtype), image2.to(flow.dtype))
            for step in cast(Iterable[HeadStep], self.steps):
                if step.shape.cell < cell:
                    times, cell = cell // step.shape.cell, step.shape.cell
                    flow, trend = enlarge(times * flow, times), enlarge(times * trend, times)
                if step.shape.cell == cell:
                    flows.append(flow := step.take(frames, flow, trend))
            if whole and flows and self.follows_camera():
                flow = corrected(flow, held_still(flow, grays_of(frames), STILL_LIMITS.like(flow)) - flow)
                flows[-1] = frames.with_camera_motion(flow, cell, compared) if self._camera_step else flow
            elif whole and flows and (limits := self.limits()) is not None:
                flows[-1] = held_still(flow, grays_of(frames), limits)
            if whole and flows and (last := self.last()) is not None:
                first = on_cells(first, first_cell, last_step.CELL)
                flows[-1] = last.take(frames, flows[-1], first, self.follows_camera() and self._camera_step)
        return flows


def on_cells(flow: Tensor, cell: int, wanted: int) -> Tensor:
    """A flow (B,2,h,w) on cells of so many pixels a side, brought to those of the `wanted` size."""
    if cell > wanted:
        return enlarge(cell // wanted * flow, cell // wanted)
    return F.avg_pool2d(flow, wanted // cell) / (wanted // cell) if cell < wanted else flow


def without_camera_step[Module: nn.Module](network: Module) -> Module:
    """A network whose heads leave out the camera step. It shares all weights with the given one, which stays."""
    if isinstance(network, Head):
        vars(head := copy.copy(network))["_camera_step"] = False
        return head
    if not any(isinstance(part, Head) for part in network.modules()):
        return network
    other = copy.copy(network)
    other._modules = {
        name: None if part is None else without_camera_step(part) for name, part in network._modules.items()
    }
    return other


def empty_head() -> Head:
    """A head to load weights into, on the CPU. Making it draws no random number."""
    with torch.random.fork_rng(devices=[]), torch.device("cpu"):
        return Head()


def shipped_head() -> Head:
    """A head with the shipped weights, on the CPU."""
    head = empty_head()
    with torch.random.fork_rng(devices=[]), torch.device("cpu"):
        # Through NumPy, since `mdflow profile` builds networks of tensors that have no values.
        head.load_state_dict({key: torch.tensor(one) for key, one in load_file(SHIPPED).items()})
        head.add_module(LAST, LastStep().unpack(load_file(last_step.SHIPPED)["head"]).requires_grad_(False))
    return head


def trend_of(flow: Tensor, cell: int) -> Tensor:
    """The flow (B,2,h,w) on cells of so many pixels, blurred widely.

    The steps smooth only a flow's difference from its trend, so that the slopes of a zoom or a floor cost nothing.
    """
    coarse = F.pad(F.avg_pool2d(flow, TREND_CELL // cell), (TREND_CELLS // 2,) * 4, mode="replicate")
    return enlarge(F.avg_pool2d(coarse, TREND_CELLS, 1), TREND_CELL // cell)


def grays_of(frames: TensorFrames | KernelFrames) -> Tensor:
    """The mean of red, green and blue on cells of 4 pixels, (2B,1,h,w): the first frames, then the second ones."""
    if isinstance(frames, TensorFrames):
        return frames.at(4).mean(1, keepdim=True)
    return torch.from_numpy(np.concatenate(np.stack(frames.at(4), 1)))[:, None, ..., :3].float().mean(-1)


def held_still(flow: Tensor, grays: Tensor, limits: Tensor) -> Tensor:
    """A flow (B,2,h,w) on cells of 2 pixels, without motion in blank areas around which the texture stands still.

    Nothing in a blank area shows how it moves, and the network guesses about a pixel. So a blank wall keeps its flow
    if the camera moves, and a fixed camera's sky loses it. Texture that changes between the frames keeps its flow.

    The rows of `limits` say what counts as texture and as change, in gray levels on cells of 4 pixels; as motion, in
    pixels; and as moving surroundings, by their share of the texture. Each counts from its first value on, and fully
    from the second.
    """

    def ramp(values: Tensor, row: int) -> Tensor:
        return ((values - limits[row, 0]) / (limits[row, 1] - limits[row, 0])).clamp(0, 1)

    padded = F.pad(grays, (0, 1, 0, 1), mode="replicate")
    slopes = (padded[..., :-1, 1:] - grays).abs() + (padded[..., 1:, :-1] - grays).abs()
    textured = ramp(F.avg_pool2d(torch.maximum(*slopes.chunk(2)), 2), 0)
    changed = textured * ramp(F.avg_pool2d(torch.sub(*grays.chunk(2)).abs(), 2), 1)
    moving = changed * ramp(2 * F.avg_pool2d(flow.detach(), 4).abs().sum(1, keepdim=True), 2)
    near = trend_of(both := torch.cat([moving, textured], 1), 8)
    around = NEAR * near + WIDER * trend_of(near, 8) + both.mean((2, 3), keepdim=True)
    return flow * enlarge(changed.maximum(ramp(around[:, :1] / (around[:, 1:] + 2**-13), 3)), 4)
