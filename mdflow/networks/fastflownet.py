"""FastFlowNet (Kong, Shen & Yang, ICRA 2021): the light network that mdflow deploys."""

import copy
import math
import warnings
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any, ClassVar, cast

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.errors import InputError
from mdflow.kernels.warp import Warp, has_warp
from mdflow.networks.convolution import Convolution
from mdflow.networks.head import HEAD, Head, shipped_head, trend_of
from mdflow.networks.layers import (
    PLACES,
    activated_cost,
    chained,
    check_choice,
    convolution,
    fine_stages,
    initialize,
    joined,
    normalize_features,
    rounded,
    scaled,
    scaled_frames,
    start_as_bilinear,
    start_near_zero,
    subtract_mean,
)
from mdflow.networks.network import Features, FlowNetwork
from mdflow.networks.pooling import binned, on_grid, pooled
from mdflow.networks.scale import BINNINGS, FULL, LARGE, STRIDES, Scale
from mdflow.networks.upsampling import BORDERS
from mdflow.ops.camera_step import BINNED_CELL, CELL
from mdflow.ops.correlation import LocalCorrelation
from mdflow.ops.geometry import enlarge, interpolated, is_any_size, resize_flow, warp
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
    """FastFlowNet: 1.37 M parameters, head-enhanced pooling pyramid, centre-dense cost volume.

    `normalize`: costs are cosines (see `normalize_features`), needed to train from scratch; off in the released
    weights. `coarse_passes`: as often the whole network looks at smaller frames first, each time of half the size (0 as
    published), so that the coarsest decoder starts from motion of twice the reach; None: as the frame's size asks for
    (see passes_for). `fine_iterations`: as often the finest decoder goes on from the flow on the frames enlarged to
    twice the size, so at 1/2 of the frame (0 as published); `finest_iterations`: then to four times, so at each pixel.
    In evaluation alone, since it learns as much without, and only if the enlarged frames have up to 8 million pixels.
    `activate_costs`: a LeakyReLU follows the cost volume; off in the released weights. `preprocessing`: "centred" is
    RGB minus one mean of the pair, as in MDFlow; "bgr" is BGR minus each channel's, as in FastFlowNet's own repository;
    "each" is RGB minus each frame's own mean, so that a frame's features serve both of its pairs in a video.
    `shrink`: in evaluation it looks at frames of 1/shrink of the size, and fine iterations at twice that, which are
    then real pixels. `border`: "constant" upsamples flows by the published transposed convolutions, whose zero padding
    takes a quarter off each border cell; "replicate" interpolates. `head`: in evaluation a refinement head goes on from
    the last flow, on the frames at their own size (mdflow.networks.head). It has shipped weights until others are
    loaded, and a FastFlowNet without a head passes over a head's weights. At full scale and without fine iterations the
    head replaces the finest decoder. `binning`: in evaluation, each so many pixels a side are averaged into one before
    all of this, the head included; the last flow still has the frames' size. `stride` grows with it. Frames that fit
    only the stride without binning are first stretched to fit. `seen_side`: in evaluation, and without a `shrink` or
    `binning`, both follow the frames, which are halved until their shorter side has at most so many pixels; 0: never.
    """

    stride = 64
    _needs_float32 = True
    div_flow = 20.0  # the decoders work in units of 20 pixels of the full image
    shrink, border, head, binning, seen_side = 1, "constant", False, 1, 0
    parameter_groups: ClassVar[dict[str, tuple[str, ...]]] = {
        "encoder": ("pconv",),
        "head": (HEAD,),
    }

    def __init__(
        self,
        normalize: bool = True,
        coarse_passes: int | None = None,
        fine_iterations: int = 0,
        finest_iterations: int = 0,
        activate_costs: bool = True,
        preprocessing: str = "centred",
        shrink: int = 1,
        border: str = "constant",
        head: bool = False,
        binning: int = 1,
        seen_side: int = 0,
    ) -> None:
        super().__init__()
        check_choice("border", border, BORDERS)
        if shrink not in STRIDES:
            raise InputError(f"FastFlowNet needs a shrink of 1, 2 or 4, got {shrink}.")
        if binning not in BINNINGS:
            raise InputError(f"FastFlowNet needs a binning of 1, 2, 4 or 8, got {binning}.")
        if seen_side < 0 or seen_side % self.stride:
            raise InputError(f"FastFlowNet needs a seen_side of 0 or a multiple of {self.stride}, got {seen_side}.")
        self.shrink, self.binning, self.seen_side, self.border = shrink, binning, seen_side, border
        self.stride = self.input_scale.stride
        check_choice("preprocessing", preprocessing, PREPROCESSINGS)
        if min(coarse_passes or 0, fine_iterations, finest_iterations) < 0:
            raise InputError(
                "fine_iterations, finest_iterations and coarse_passes must be 0 or more, got "
                f"{fine_iterations}, {finest_iterations} and {coarse_passes}."
            )
        self.normalize, self.coarse_passes = normalize, coarse_passes
        self.fine_iterations, self.finest_iterations = fine_iterations, finest_iterations
        self.activate_costs, self.preprocessing = activate_costs, preprocessing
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
        self._set_head(head)

    def _set_head(self, wanted: bool, head: Head | None = None) -> None:
        """Add a `head`, by default the shipped one, unless there is one; or remove the head."""
        self.head = wanted
        self._modules = dict(self._modules)  # a shallow copy of the network shares them, and must keep its own head
        if not wanted:
            self._modules.pop(HEAD, None)
        elif HEAD not in self._modules:
            # Frozen, because training goes without the head: mdflow.training.head trains it apart.
            head = (head or shipped_head()).requires_grad_(False).train(self.training)
            like = self.get_parameter("up3.weight")
            self.add_module(
                HEAD, head if like.is_cpu and like.dtype == torch.float32 else head.to(like.device, like.dtype)
            )

    def _load_from_state_dict(self, state_dict: dict[str, Tensor], prefix: str, *more: Any, **named: Any) -> None:
        """Weights with a head and weights without one fit alike; PyTorch has copied `state_dict` already."""
        keys = [key for key in state_dict if key.startswith(f"{prefix}{HEAD}.")]
        if self.head and not keys:
            state_dict.update(self.get_submodule(HEAD).state_dict(prefix=f"{prefix}{HEAD}."))
        if keys and not self.head:
            warnings.warn(
                "These weights have a refinement head, which this FastFlowNet leaves out, so its flow is less "
                "accurate. Make the network with head=True and the weights' shrink, or open them by teachers.load.",
                stacklevel=2,
            )
        for key in [] if self.head else keys:
            del state_dict[key]
        super()._load_from_state_dict(state_dict, prefix, *more, **named)

    @property
    def input_scale(self) -> Scale:
        """Its options `binning` and `shrink`."""
        return Scale(self.binning, self.shrink)

    def follows_frames(self) -> bool:
        """Whether `seen_side` sets its input scale."""
        return self.seen_side > 0 and self.input_scale == FULL

    def scale_for(self, size: Sequence[int]) -> Scale:
        """The input scale at which it evaluates frames of this size (height, width)."""
        return Scale.for_side(min(map(int, size)), self.seen_side) if self.follows_frames() else self.input_scale

    def stride_for(self, size: Sequence[int]) -> int:
        """With a `seen_side`, large frames are binned, and so have a larger stride."""
        return max(self.stride, self.scale_for(size).stride)

    def _for_frames(self, image: Tensor) -> FastFlowNet:
        """The network with the input scale for such frames; both share their weights.

        A file that is exported for frames of any size sees them whole.
        """
        if self.training or not self.follows_frames() or image.dim() != 4 or is_any_size(image):
            return self
        scale = self.scale_for(image.shape[2:])
        vars(sized := copy.copy(self)).update(scale._asdict(), seen_side=0, stride=scale.stride)
        return sized

    def forward(self, image1: Tensor, image2: Tensor, last_only: bool = False) -> list[Tensor]:
        """Flows from image1 to image2, the last at full resolution; `last_only`: a list of that one."""
        return FlowNetwork.forward(self._for_frames(image1), image1, image2, last_only)

    def both_directions(
        self, image1: Tensor, image2: Tensor, last_only: bool = False
    ) -> tuple[list[Tensor], list[Tensor]]:
        """Flows of both temporal directions (flows12, flows21), each image encoded once."""
        return FlowNetwork.both_directions(self._for_frames(image1), image1, image2, last_only)

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """Feature maps of levels 2 to 6.

        For coarse passes those of the smaller images too, the smallest last, and for fine iterations behind them all
        level 2 of the enlarged images. Then, for the head, the images themselves. If the images had to be stretched,
        last of all a map without channels that has their size.
        """
        sides = image1.shape[-2:]
        is_stretched = self._scale().binning > 1 and any(side % self.stride for side in sides)
        if is_stretched:
            fitting = [side + -side % self.stride for side in sides]
            image1, image2 = (interpolated(image, fitting, antialias=False) for image in (image1, image2))
        image1, image2 = (binned(image, self._scale().binning) for image in (image1, image2))
        images, real = torch.cat(self._centred(image1, image2)), {}
        for size in (size for size in (4, 2) if size <= self._scale().shrink):
            real[size], images = images, F.interpolate(images, scale_factor=0.5, mode="bilinear")
        levels, smaller = self.pyramid(images), images
        for _ in range(self.passes_for(*images.shape[-2:])):
            smaller = scaled(smaller, 0.5, 2**COARSEST)
            levels += self.pyramid(smaller)
        for size, _ in self.fine_stages():
            nearest = min(size, self._scale().shrink)
            levels += map(
                self.finest_features, scaled_frames(real.get(nearest, images), [size // nearest], self.stride)
            )
        halves = [level.chunk(2) for level in levels]
        halves += [(image1, image2)] * self._runs_head()
        if is_stretched:
            halves.append((image1.new_empty(image1.shape[0], 0, *sides),) * 2)
        return [half[0] for half in halves], [half[1] for half in halves]

    def _runs_head(self) -> bool:
        return self.head and not self.training

    def _head_cell(self) -> int | None:
        """The pixels a side of the cells from which the head goes on; None without a head or with fine iterations.

        At full scale the head is about as accurate from level 3 as from level 2, in 0.7 of the time.
        """
        if not self.head or self.fine_iterations or self.finest_iterations:
            return None
        is_old = cast(Head, self.get_submodule(HEAD)).limits() is None
        return 2**FINEST * max(self.shrink, 1 if is_old else 2)

    def _camera_cell(self) -> int:
        """The cell on which the camera step compares frames. In a run on binned video `options` has the binning."""
        return BINNED_CELL if max(self.binning, getattr(self, "options", {}).get("binning", 1)) > 1 else CELL

    def _head_replaces_decoder(self) -> bool:
        return self._runs_head() and self.shrink == 1 and self._head_cell() == 2 ** (FINEST + 1)

    def _scale(self) -> Scale:
        """The input scale that runs. A training's loader has shrunk the frames already."""
        return FULL if self.training else self.input_scale

    def _least_stride(self) -> int:
        return self.stride // self.binning

    def _centred(self, image1: Tensor, image2: Tensor) -> tuple[Tensor, Tensor]:
        if self.preprocessing == "bgr":
            return subtract_mean(image1.flip(1), image2.flip(1), over=PLACES)
        if self.preprocessing == "each":
            return subtract_mean(image1, image1)[0], subtract_mean(image2, image2)[0]
        return subtract_mean(image1, image2)

    def pyramid(self, images: Tensor) -> list[Tensor]:
        """Features of centred images at levels 2 to 6."""
        levels = [self.finest_features(images)]
        levels.append(chained(levels[0], self.pconv3_1, self.pconv3_2, self.pconv3_3))
        while len(levels) < LEVELS:
            levels.append(pooled(levels[-1]) if self._may_be_odd(len(levels) + 1) else F.avg_pool2d(levels[-1], 2))
        return levels

    def _may_be_odd(self, level: int) -> bool:
        return self.shrink > 1 and level >= COARSEST - 2

    def passes_for(self, height: int, width: int) -> int:
        """How often smaller frames are looked at first, where the network's own look has this size.

        What a camera that pans moves by grows with the frame, what the network was taught to see does not. So frames
        of LARGE pixels or more, before any shrinking, are halved until they have less than half as many; by the plain
        network at full scale, until they have less. In training there is no such pass, nor in a file that is exported
        for frames of any size.
        """
        if self.coarse_passes is not None:
            return self.coarse_passes
        if self.training or not (isinstance(height, int) and isinstance(width, int)):
            return 0
        pixels, times = height * width, self.input_scale.factor
        limit = LARGE // 2 if self.head or times > 1 else LARGE
        return 1 + int(math.log2(pixels / limit) / 2) if pixels >= limit and pixels * times**2 >= LARGE else 0

    def fine_stages(self) -> list[tuple[int, int]]:
        """The size of each more look at the frames, and its iterations: training goes without."""
        return [] if self.training else fine_stages(self.fine_iterations, self.finest_iterations)

    def _skips_fine_iterations(self) -> bool:
        return self.fine_iterations > 0

    def coarsen(self) -> None:
        """No fine iterations: a quarter of the time."""
        self.fine_iterations = self.finest_iterations = 0

    def finest_features(self, images: Tensor) -> Tensor:
        """Features at 1/4 of centred images."""
        layers = self.pconv1_1, self.pconv1_2, self.pconv2_1, self.pconv2_2, self.pconv2_3
        return chained(rounded(images), *layers)

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """Flows at 1/64, 1/32, 1/16, 1/8, 1/4, of fine iterations at 1/2, of finest at 1/1, and full resolution.

        Before them those of the coarse passes, from 1/64 to 1/4 of the smaller frames. The head's flow at 1/2 takes no
        place of its own: the last flow is made of it. Where the head replaces the finest decoder, the flow at 1/4 is
        the head's.
        """
        flows, cell = self._decoded(features1, features2)
        height, width = (side * 2**FINEST * self._scale().factor for side in features1[0].shape[-2:])
        if _was_stretched(features1):
            (height, width), features1, features2 = features1[-1].shape[-2:], features1[:-1], features2[:-1]
        last = flows[-1]
        if self._runs_head():
            given = features1[-1], features2[-1], last, trend_of(last, cell), cell
            steps = self.get_submodule(HEAD)(*given, whole=True, compared=self._camera_cell())
            flows += steps[-2:-1] if self._head_replaces_decoder() else []
            last = [last, *steps][-1]
            if self._head_replaces_decoder() and torch.is_grad_enabled():
                # DistributedDataParallel and autograd.grad expect a gradient for each weight that asks for one.
                idle = (one for name in ("decoder2", "rconv2", "up3") for one in getattr(self, name).parameters())
                last = last + 0 * sum(one.sum() for one in idle if one.requires_grad)
        return [*flows, resize_flow(last, (height, width))]

    def _decoded(self, features1: Features, features2: Features) -> tuple[list[Tensor], int]:
        """The decoders' flows, each in pixels of its own grid, and the pixels a side of the last one's cells."""
        pyramids1, enlarged1 = self.by_frame_size(features1)
        pyramids2, enlarged2 = self.by_frame_size(features2)
        count = LEVELS * len(pyramids1) - (1 if self._head_replaces_decoder() else 0)
        found = list(islice(self.decode_passes(pyramids1, pyramids2), count))
        found += [(FINEST, finer) for finer in self.refine(enlarged1, enlarged2, found[-1][1])]
        enlarged_by = max([1, *(size for size, _ in self.fine_stages()[: len(enlarged1)])])
        cell = 2 ** found[-1][0] * self._scale().shrink // enlarged_by
        return [flow * (self.div_flow / 2**level) for level, flow in found], cell

    def sketch(self, image1: Tensor, image2: Tensor) -> Tensor:
        """The flow at 1/8, in half of the time; where fine iterations are asked for, theirs. The head does not run."""
        if (sized := self._for_frames(image1)) is not self:
            return sized.sketch(image1, image2)
        (pyramids1, enlarged1), (pyramids2, enlarged2) = map(self.by_frame_size, self.encode_pair(image1, image2))
        if self.fine_stages():
            *_, (_, flow) = self.decode_passes(pyramids1, pyramids2)
            *_, flow = flow, *self.refine(enlarged1, enlarged2, flow)
            return resize_flow(flow * (self.div_flow / 2**FINEST), (image1.shape[-2], image1.shape[-1]))
        count = LEVELS * len(pyramids1) - (self._scale().shrink == 1)
        *_, (level, flow) = islice(self.decode_passes(pyramids1, pyramids2), count)
        return flow * (self.div_flow / 2**level)

    def decode_passes(self, pyramids1: list[Features], pyramids2: list[Features]) -> Iterator[tuple[int, Tensor]]:
        """`decode` of each pass, the smallest frames first."""
        flow: Tensor | None = None
        for pyramid1, pyramid2 in zip(pyramids1[::-1], pyramids2[::-1], strict=True):
            start = None if flow is None else from_smaller_frames(flow, pyramid1[-1])
            for level, flow in self.decode(pyramid1, pyramid2, start):
                yield level, flow

    def by_frame_size(self, features: Features) -> tuple[list[Features], Features]:
        """What `encode` put into one list: a pyramid for each pass, the frames' own first; maps of enlarged frames."""
        features = features[: len(features) - self._runs_head() - _was_stretched(features)]
        passes = len(features) // LEVELS  # the fine stages are fewer than its levels
        pyramids = [features[LEVELS * number : LEVELS * (number + 1)] for number in range(passes)]
        return pyramids, features[LEVELS * passes :]

    def decode(self, features1: Features, features2: Features, start: Tensor | None) -> Iterator[tuple[int, Tensor]]:
        """Each level, the coarsest first, and its flow in units of div_flow; the coarsest goes on from `start`."""
        for level in range(COARSEST, FINEST - 1, -1):
            flow = self.estimate_level(level, features1[level - FINEST], features2[level - FINEST], start)
            yield level, flow
            if level > FINEST:
                start = self.upsampled(level - 1, flow)
                if self._may_be_odd(level - 1):
                    start = on_grid(flow.detach() if self.stepwise else flow, start, features1[level - 1 - FINEST])

    def refine(self, enlarged1: Features, enlarged2: Features, flow: Tensor) -> Iterator[Tensor]:
        """The flow of each fine iteration, in units of div_flow; frames too large to be enlarged have no maps here."""
        reached = 1
        for (size, iterations), feature1, feature2 in zip(self.fine_stages(), enlarged1, enlarged2, strict=False):
            while reached < size:
                # A flow is as many times larger on larger frames.
                flow, reached = 2 * self.upsampled(FINEST, flow), 2 * reached
            for _ in range(iterations):
                flow = self.estimate_level(FINEST, feature1, feature2, flow)
                yield flow

    def upsampled(self, level: int, coarser: Tensor) -> Tensor:
        """The flow of the next coarser level at this one's size."""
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
            start, moved = upsampled, upsampled * (self.div_flow / 2**level)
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


def _was_stretched(features: Features) -> bool:
    """Whether these features of `FastFlowNet.encode` end in the map that holds the frames' size."""
    return bool(features[-1].shape[1] == 0)


def from_smaller_frames(flow: Tensor, coarsest: Tensor) -> Tensor:
    """The finest flow on frames of half the size, as a start for the coarsest level of these frames.

    In units of div_flow pixels it is twice as large here. resize_flow makes it smaller with the grid, which goes from
    1/8 of these frames to 1/64.
    """
    height, width = coarsest.shape[-2:]
    return 2 ** (COARSEST - FINEST) * resize_flow(flow, (height, width))
