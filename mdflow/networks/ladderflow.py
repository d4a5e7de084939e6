"""LadderFlow: this project's own light network, one small decoder that climbs every level of the pyramid."""

import math
from itertools import product
from typing import ClassVar

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels.core_library import has_core
from mdflow.kernels.ladderflow import HIDDEN, climb
from mdflow.kernels.native import computes
from mdflow.networks.convolution import Convolution
from mdflow.networks.fastflownet import DISPLACEMENTS, RADIUS
from mdflow.networks.layers import (
    activated_cost,
    chained,
    convolution,
    initialize,
    joined,
    normalize_features,
    rounded,
    scaled_frames,
    start_near_zero,
    subtract_mean,
)
from mdflow.networks.network import Features, FlowNetwork, check_images
from mdflow.networks.unchanged import changed_part
from mdflow.networks.upsampling import ConvexUpsampling
from mdflow.ops.correlation import LocalCorrelation
from mdflow.ops.geometry import is_any_size, resize_flow, vector, warp

QUARTER = 4  # the finest level lies at 1/4 of the frame
LEVELS = 5  # at least so many levels, the coarsest at 1/64
WIDEST = 16  # cells along the longer side of the coarsest level: larger frames get more levels
_EXPORTED_LEVELS = 7  # of a file for any size; those that a frame does not ask for have no effect
FLOW_UNIT = 8.0  # the decoder sees flows in units of so many cells
PULL, PULL_REACH, PULL_STEP = (
    0.3,
    1.5,
    0.6,
)  # of a new decoder: its filter's norm and σ in cells, and its head's gain


class LadderFlow(FlowNetwork):
    """One decoder with a hidden state climbs all levels: what it learns of small motion it knows of large motion.

    Each step warps the features of frame 2 by the flow so far, compares them with those of frame 1 around each cell,
    and adds a correction. Flow and hidden state are handed on to the next finer level. A larger frame gets more levels,
    so that it sees as far as a small one.

    `coarse_steps`, `finest_steps`: how often the decoder looks at each coarser level, and at the finest one.
    `fine_steps`: how often it then goes on with the frames enlarged to twice their size, so at 1/2. `shrink`: look at
    frames of 1/shrink of the size, 2 is nearly four times as fast. The last two in evaluation alone.
    """

    _is_static = True
    stride = 8
    _needs_float32 = True
    stepwise = True
    parameter_groups: ClassVar[dict[str, tuple[str, ...]]] = {
        "encoder": ("half", "quarter", "eighth"),
    }

    def __init__(
        self, coarse_steps: int = 1, finest_steps: int = 1, fine_steps: int = 0, shrink: int = 1, hidden: int = 48
    ) -> None:
        super().__init__()
        if min(coarse_steps, finest_steps, hidden) < 1 or fine_steps < 0 or shrink not in (1, 2, 4):
            raise InputError(
                "LadderFlow needs coarse_steps, finest_steps and hidden of 1 or more, fine_steps of 0 or more and a "
                f"shrink of 1, 2 or 4, got {coarse_steps}, {finest_steps}, {hidden}, {fine_steps} and {shrink}."
            )
        self.coarse_steps, self.finest_steps, self.fine_steps = coarse_steps, finest_steps, fine_steps
        self.shrink, self.hidden = shrink, hidden
        self.stride = 8 * shrink
        self.correlate = LocalCorrelation(RADIUS, DISPLACEMENTS)
        self.half1, self.half2 = convolution(3, 16, stride=2), convolution(16, 16)
        self.quarter1, self.quarter2 = convolution(16, 32, stride=2), convolution(32, 32)
        self.quarter3 = convolution(32, 32)
        self.eighth1, self.eighth2 = convolution(32, 64, stride=2), convolution(64, 64)
        self.eighth3 = convolution(64, 64)
        self.context_finest, self.context = convolution(32, 32), convolution(64, 32)
        self.motion1 = convolution(len(DISPLACEMENTS) + 32 + 2 + hidden, 96, kernel=1)
        self.motion2, self.motion3 = convolution(96, 96, groups=3), convolution(96, 96, groups=3)
        self.update = Convolution(96, hidden, 3, padding=1)
        self.head1, self.head2 = convolution(hidden, 32), Convolution(32, 2, 3, padding=1)
        self.apply(initialize)
        start_near_zero(self.head2)
        self.upsampling = ConvexUpsampling(hidden, 2, width=0, border="replicate")
        if hidden > 1:
            self._start_as_matcher()

    @torch.no_grad()
    def _start_as_matcher(self) -> None:
        """Let four channels of a new decoder, for ±x and ±y, move the flow towards the better matches in its window.

        With random weights alone a photometric loss has to find that path by chance. Until then the flow depends on one
        frame only, and can drift so far that no loss brings it back.
        """
        offsets = torch.tensor(DISPLACEMENTS, dtype=torch.float32).flip(1).T  # (x, y)
        slopes = offsets * torch.exp(-offsets.square().sum(0) / (2 * PULL_REACH**2))
        first, second, third, head = (one[0].weight for one in (self.motion1, self.motion2, self.motion3, self.head1))
        for weights in (first[:4], second[:4], third[:4], self.update.weight[:2], head[:4], self.head2.weight[:, :4]):
            weights.zero_()
        for channel, (axis, sign) in enumerate(product((0, 1), (1, -1))):
            shuffled = 3 * channel
            first[channel, : len(DISPLACEMENTS), 0, 0] = sign * PULL * F.normalize(slopes)[axis]
            second[channel, channel] = 1 / 9
            third[channel, shuffled, 1, 1] = 1
            self.update.weight[axis, shuffled, 1, 1] = head[channel, axis, 1, 1] = sign
            self.head2.weight[axis, channel, 1, 1] = sign * PULL_STEP

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """Feature maps, each half as large as the one before: from 1/4 on, with `fine_steps` from 1/2."""
        image1, image2 = self.shrunk(image1), self.shrunk(image2)
        images = torch.cat(subtract_mean(image1, image2))
        enlarged = scaled_frames(images, [2], self.stride) if self.fine_steps and not self.training else []
        levels = [self.finest_features(image) for image in enlarged] + self.pyramid(images)
        halves = [level.chunk(2) for level in levels]
        return [half[0] for half in halves], [half[1] for half in halves]

    def shrunk(self, image: Tensor) -> Tensor:
        """The image at 1/shrink of its size, by halves."""
        for _ in range(0 if self.training else int(math.log2(self.shrink))):
            # The mean of 2×2 pixels, as avg_pool2d's in a third of the time.
            image = F.interpolate(image, scale_factor=0.5, mode="bilinear", align_corners=False)
        return image

    def finest_features(self, images: Tensor) -> Tensor:
        """Features at 1/4 of centred images."""
        return chained(rounded(images), self.half1, self.half2, self.quarter1, self.quarter2, self.quarter3)

    def pyramid(self, images: Tensor) -> list[Tensor]:
        """Features of centred images, each level at half the size of the one before."""
        levels = [self.finest_features(images)]
        levels.append(chained(levels[0], self.eighth1, self.eighth2, self.eighth3))
        count = _EXPORTED_LEVELS if is_any_size(images) else levels_for(max(levels[0].shape[-2:]))
        while len(levels) < count:
            levels.append(halved(levels[-1]))
        return levels

    def longest_side(self) -> int:
        """The longest side, in pixels, for which a file for any size has enough levels."""
        return self.shrink * QUARTER * WIDEST << (_EXPORTED_LEVELS - 1)

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """Flows of every step, from the coarsest level to the finest, then one at full resolution."""
        flows, state = self.climbed(features1, features2)
        return [*flows, self.at_full_size(flows[-1], state, features1)]

    def sketch(self, image1: Tensor, image2: Tensor) -> Tensor:
        """The flow at 1/2 of what it looks at; in integers where there is a kernel (mdflow.kernels.ladderflow)."""
        if self.fine_steps:
            return super().sketch(image1, image2)
        if not self.has_kernel(image1, image2):
            flows, state = self.climbed(*self.encode_pair(image1, image2))
            return self.upsampling(flows[-1], state)
        check_images(image1, image2, self.stride)
        image1, image2 = self.shrunk(image1), self.shrunk(image2)
        levels = levels_for(max(image1.shape[-2:]) // QUARTER)
        return self.upsampling(*climb(image1, image2, self, levels, self.coarse_steps, self.finest_steps))

    def has_kernel(self, image1: Tensor, image2: Tensor) -> bool:
        """Whether the core can compute this network on such images."""
        if self.hidden != HIDDEN or image1.dtype != torch.float32 or torch.compiler.is_compiling():
            return False
        return not changed_part(self) and computes(image1, image2, *self.parameters()) and has_core()

    def climbed(self, features1: Features, features2: Features) -> tuple[list[Tensor], Tensor]:
        """The flow of every step, and the last hidden state."""
        flow, state = self.start(features1[-1])
        finest = [self.fine_steps, self.finest_steps] if self.has_fine(features1) else [self.finest_steps]
        levels = [(self.context_finest, steps) for steps in finest]
        levels += [(self.context, self.coarse_steps)] * (len(features1) - len(finest))
        flows = []
        for number, (layer, steps) in reversed(list(enumerate(levels))):
            feature1, feature2 = features1[number], features2[number]
            flow, state = handed_on(flow, state, feature1.shape[-2:])
            context = chained(feature1, layer)
            for _ in range(steps):
                flow, state = self.step(feature1, feature2, context, flow, state)
                flows.append(flow)
            if is_any_size(flow) and number - self.has_fine(features1) >= LEVELS:
                # As levels_for: a further level counts only if the next finer one is too wide.
                needed = (vector(features1[number - 1].shape[-2:], flow).max() > WIDEST).float()
                flow, state = needed * flow, needed * state
        return flows, state

    def start(self, coarsest: Tensor) -> tuple[Tensor, Tensor]:
        """No motion, and an empty state."""
        batch, _, height, width = coarsest.shape
        flow = coarsest.new_zeros(batch, 2, height, width, dtype=torch.float32)
        return flow, coarsest.new_zeros(batch, self.hidden, height, width)

    def has_fine(self, features: Features) -> bool:
        """Whether the first two maps are both of the finest kind: of the enlarged frame and of the frame."""
        return features[1].shape[1] == features[0].shape[1]

    def at_full_size(self, flow: Tensor, state: Tensor, features: Features) -> Tensor:
        """The last flow at the frame's own size."""
        scale = 1 if self.training else self.shrink
        height, width = features[0].shape[-2:]
        if self.has_fine(features):
            return resize_flow(flow, (2 * scale * height, 2 * scale * width))
        scale *= QUARTER
        return resize_flow(self.upsampling(flow, state), (height * scale, width * scale))

    def step(
        self, feature1: Tensor, feature2: Tensor, context: Tensor, flow: Tensor, state: Tensor
    ) -> tuple[Tensor, Tensor]:
        """The flow corrected by one look at both feature maps, and the next hidden state."""
        # Each step learns from its own error alone, as in RAFT: with gradients of later ones it learns far more slowly.
        flow = flow.detach()
        matched1, matched2 = normalize_features(feature1, warp(feature2, flow))
        cost = activated_cost(self.correlate(matched1, matched2))
        motion = joined(cost, context, flow / FLOW_UNIT, state)
        state = torch.tanh(chained(motion, self.motion1, self.motion2, self.motion3, self.update, parts=(1, 3, 3, 1)))
        correction = chained(state, self.head1, self.head2).float()
        return flow + correction, state


def levels_for(cells: int) -> int:
    """How many levels there are where the finest has so many cells along its longer side."""
    return max(LEVELS, 1 + math.ceil(math.log2(cells / WIDEST)))


def handed_on(flow: Tensor, state: Tensor, size: torch.Size) -> tuple[Tensor, Tensor]:
    """Flow and hidden state of a coarser level at the size of the next one."""
    if flow.shape[-2:] == size:
        return flow, state
    return resize_flow(flow, size), F.interpolate(state, size, mode="bilinear", align_corners=False)


def halved(features: Tensor) -> Tensor:
    """Features at half the size, sides rounded up."""
    height, width = features.shape[-2:]
    if is_any_size(features) or height % 2 or width % 2:
        return F.interpolate(features, ((height + 1) // 2, (width + 1) // 2), mode="bilinear", align_corners=False)
    return F.avg_pool2d(features, 2)
