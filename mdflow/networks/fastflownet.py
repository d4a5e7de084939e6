"""FastFlowNet (Kong, Shen & Yang, ICRA 2021): the light network that mdflow deploys."""

from collections.abc import Iterator
from typing import ClassVar

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.kernels.warp import Warp, has_warp
from mdflow.networks.convolution import Convolution
from mdflow.networks.layers import (
    PLACES,
    activated_cost,
    chained,
    check_choice,
    convolution,
    initialize,
    joined,
    normalize_features,
    rounded,
    start_as_bilinear,
    start_near_zero,
    subtract_mean,
)
from mdflow.networks.network import Features, FlowNetwork
from mdflow.networks.upsampling import BORDERS
from mdflow.ops.correlation import LocalCorrelation
from mdflow.ops.geometry import enlarge, resize_flow, warp
from mdflow.ops.tracing import without_autocast
from mdflow.stored.fastflownet import COARSEST, FINEST, PREPROCESSINGS

RADIUS = 4
LEVELS = COARSEST - FINEST + 1


def center_dense_displacements() -> list[tuple[int, int]]:
    """The 53 of 81 displacements that the cost volume keeps: all near the centre, a checkerboard beyond."""
    steps = range(-RADIUS, RADIUS + 1)
    return [(dy, dx) for dy in steps for dx in steps if max(abs(dy), abs(dx)) <= 2 or (dy + dx) % 2 == 0]


DISPLACEMENTS = center_dense_displacements()


class ShuffleDecoder(nn.Module):
    """Cost volume, features and coarser flow to a flow: grouped convolutions with channel shuffle."""

    def __init__(self, inputs: int, groups: int = 3) -> None:
        super().__init__()
        self.groups = groups
        self.conv1 = convolution(inputs, 96)
        self.conv2 = convolution(96, 96, groups=groups)
        self.conv3 = convolution(96, 96, groups=groups)
        self.conv4 = convolution(96, 96, groups=groups)
        self.conv5 = convolution(96, 64)
        self.conv6 = convolution(64, 32)
        self.conv7 = Convolution(32, 2, 3, padding=1)

    def forward(self, x: Tensor) -> Tensor:
        layers = self.conv1, self.conv2, self.conv3, self.conv4, self.conv5, self.conv6, self.conv7
        return chained(x, *layers, parts=(1, self.groups, self.groups, self.groups, 1, 1, 1))


class FastFlowNet(FlowNetwork):
    """The paper's network: 1.37 M parameters, a head-enhanced pooling pyramid, and centre-dense cost volumes.

    The options cover the ways in which released weights differ. `ScaledFastFlowNet` adds the input scale and the head.

    Args:
        normalize: costs are cosines, which training from scratch needs; off in the released weights.
        activate_costs: a LeakyReLU follows the cost volume; off in the released weights.
        preprocessing: "centred" is RGB minus one mean of the pair, as in MDFlow. "bgr" is BGR minus each channel's
            mean, as in FastFlowNet's own repository. "each" is RGB minus each frame's own mean, so that a frame's
            features serve both of its pairs in a video.
        border: "constant" upsamples flows by the published transposed convolutions, whose zero padding takes a quarter
            off each border cell; "replicate" interpolates.
    """

    _is_static = True
    stride = 64
    div_flow = 20.0  # the decoders work in units of 20 pixels of the full image
    border = "constant"
    parameter_groups: ClassVar[dict[str, tuple[str, ...]]] = {"encoder": ("pconv",)}
    _needs_float32 = True

    def __init__(
        self,
        normalize: bool = True,
        activate_costs: bool = True,
        preprocessing: str = "centred",
        border: str = "constant",
    ) -> None:
        super().__init__()
        check_choice("border", border, BORDERS)
        check_choice("preprocessing", preprocessing, PREPROCESSINGS)
        self.normalize, self.activate_costs = normalize, activate_costs
        self.preprocessing, self.border = preprocessing, border
        self.correlate = LocalCorrelation(RADIUS, DISPLACEMENTS)
        self.pconv1_1, self.pconv1_2 = convolution(3, 16, stride=2), convolution(16, 16)
        self.pconv2_1, self.pconv2_2, self.pconv2_3 = (
            convolution(16, 32, stride=2),
            convolution(32, 32),
            convolution(32, 32),
        )
        self.pconv3_1, self.pconv3_2, self.pconv3_3 = (
            convolution(32, 64, stride=2),
            convolution(64, 64),
            convolution(64, 64),
        )
        self.rconv2 = convolution(32, 32)
        for level in range(3, COARSEST + 1):
            setattr(self, f"rconv{level}", convolution(64, 32))
            setattr(self, f"up{level}", nn.ConvTranspose2d(2, 2, 4, 2, 1))
        for level in range(FINEST, COARSEST + 1):
            setattr(self, f"decoder{level}", ShuffleDecoder(len(DISPLACEMENTS) + 32 + 2))
        self.apply(initialize)
        for level in range(FINEST, COARSEST + 1):
            start_near_zero(getattr(self, f"decoder{level}").conv7)
        for level in range(3, COARSEST + 1):
            start_as_bilinear(getattr(self, f"up{level}"))

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """Feature maps of levels 2 to 6."""
        halves = [level.chunk(2) for level in self.pyramid(self.centre(image1, image2))]
        return [half[0] for half in halves], [half[1] for half in halves]

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """Flows at 1/64, 1/32, 1/16, 1/8 and 1/4 of the frame, and at full resolution."""
        flows = [self.in_pixels(level, flow) for level, flow in self.decode(features1, features2)]
        height, width = (side * 2**FINEST for side in features1[0].shape[-2:])
        return [*flows, resize_flow(flows[-1], (height, width))]

    def centre(self, image1: Tensor, image2: Tensor) -> Tensor:
        """Both batches of images in one, after the `preprocessing`."""
        if self.preprocessing == "bgr":
            return torch.cat(subtract_mean(image1.flip(1), image2.flip(1), over=PLACES))
        if self.preprocessing == "each":
            return torch.cat([subtract_mean(image, image)[0] for image in (image1, image2)])
        return torch.cat(subtract_mean(image1, image2))

    def pyramid(self, images: Tensor) -> list[Tensor]:
        """Features of centred images at levels 2 to 6. Convolutions make the first two, and pooling the others."""
        levels = [self.finest_features(images)]
        levels.append(chained(levels[0], self.pconv3_1, self.pconv3_2, self.pconv3_3))
        for level in range(FINEST + 1, COARSEST):
            levels.append(self.pool(level, levels[-1]))
        return levels

    def finest_features(self, images: Tensor) -> Tensor:
        """Features at 1/4 of centred images."""
        layers = self.pconv1_1, self.pconv1_2, self.pconv2_1, self.pconv2_2, self.pconv2_3
        return chained(rounded(images), *layers)

    def pool(self, level: int, features: Tensor) -> Tensor:
        """The next coarser level of a level's features."""
        return F.avg_pool2d(features, 2)

    def decode(
        self, features1: Features, features2: Features, start: Tensor | None = None
    ) -> Iterator[tuple[int, Tensor]]:
        """Each level, the coarsest first, and its flow in units of div_flow; the coarsest goes on from `start`."""
        for level in range(COARSEST, FINEST - 1, -1):
            flow = self.estimate_level(level, features1[level - FINEST], features2[level - FINEST], start)
            yield level, flow
            if level > FINEST:
                start = self.upsample(level - 1, flow, features1[level - 1 - FINEST])

    def upsample(self, level: int, coarser: Tensor, features: Tensor) -> Tensor:
        """The flow of the next coarser level on the grid of this level's `features`, which has twice its size."""
        if self.border == "replicate":
            return enlarge(coarser, 2)
        # Flows stay in float32 under autocast: half precision would round 10 px to 0.04 px.
        with without_autocast(coarser.device.type):
            return getattr(self, f"up{level + 1}")(coarser)

    def estimate_level(self, level: int, feature1: Tensor, feature2: Tensor, upsampled: Tensor | None) -> Tensor:
        """The level's flow in units of div_flow, from that of the next coarser level at this one's size."""
        if upsampled is None:
            start = feature1.new_zeros(feature1.shape[0], 2, *feature1.shape[-2:])
            warped2 = feature2
        else:
            start, moved = upsampled, self.in_pixels(level, upsampled)
            warped2 = Warp.apply(feature2, moved) if has_warp(feature2, moved) else warp(feature2, moved)
        matched1, matched2 = normalize_features(feature1, warped2) if self.normalize else (feature1, warped2)
        flow = self.correction(level, feature1, matched1, matched2, start)
        return flow if upsampled is None else flow + upsampled

    def correction(self, level: int, feature1: Tensor, matched1: Tensor, matched2: Tensor, start: Tensor) -> Tensor:
        """What the level's decoder adds to the flow `start`, along which the matched maps lie on each other."""
        cost = self.correlate(matched1, matched2)
        if self.activate_costs:
            cost = activated_cost(cost)
        decoder = getattr(self, f"decoder{level}")
        return decoder(joined(cost, chained(feature1, getattr(self, f"rconv{level}")), start)).float()

    def in_pixels(self, level: int, flow: Tensor) -> Tensor:
        """A level's flow in pixels of its own grid, from units of div_flow."""
        return flow * (self.div_flow / 2**level)
