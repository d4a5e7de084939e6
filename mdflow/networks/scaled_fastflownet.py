"""FastFlowNet as mdflow runs it: at an input scale, with further passes, and with a refinement head.

    frames -> binning -> shrink -> coarse passes -> FastFlowNet -> fine iterations -> head -> flow

The parameters keep the names that they have in the paper's network, and those of the head begin with `HEAD`.
"""

import math
import warnings
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice
from typing import Any, ClassVar, cast

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.errors import InputError
from mdflow.networks.fastflownet import LEVELS, FastFlowNet
from mdflow.networks.head import HEAD, Head, shipped_head, trend_of
from mdflow.networks.layers import fine_stages, scaled, scaled_frames
from mdflow.networks.network import Estimate, Features, check_images
from mdflow.networks.pooling import binned, on_grid, pooled
from mdflow.networks.scale import BINNINGS, FULL, LARGE, STRIDES, Scale
from mdflow.ops.camera_step import BINNED_CELL, CELL
from mdflow.ops.geometry import interpolated, is_any_size, resize_flow
from mdflow.ops.layout import in_fast_layout
from mdflow.stored.fastflownet import COARSEST, FINEST


class ScaledFastFlowNet(FastFlowNet):
    """The network "fastflownet". With the default options and frames below 720p it is the paper's.

    `FastFlowNet` explains `normalize`, `activate_costs`, `preprocessing` and `border`. Of the other options only
    `coarse_passes` acts in training mode.

    Args:
        coarse_passes: so many times the whole network first runs on frames of half the size, each of which doubles
            the motion that it reaches. None: as `passes_for` says for the frames' size.
        fine_iterations: so many times the finest decoder goes on from the flow, on frames of twice the size. Frames
            are enlarged to at most 8 million pixels.
        finest_iterations: the same after those, on frames of four times the size.
        shrink: the network sees frames of 1/shrink of the size, and the fine iterations twice that.
        head: a refinement head goes on from the last flow, on the unshrunk frames. It has shipped weights until others
            are loaded. At full scale and without fine iterations it replaces the finest decoder.
        binning: so many pixels a side are averaged into one before all else, for the head too. `stride` grows with it,
            and frames that fit only the stride without binning are stretched. The last flow has the frames' size.
        seen_side: without a `shrink` or `binning`, frames are halved until their shorter side has at most so many
            pixels; 0: never.
    """

    shrink, head, binning, seen_side = 1, False, 1, 0
    parameter_groups: ClassVar[dict[str, tuple[str, ...]]] = FastFlowNet.parameter_groups | {"head": (HEAD,)}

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
        super().__init__(normalize, activate_costs, preprocessing, border)
        if shrink not in STRIDES:
            raise InputError(f"FastFlowNet needs a shrink of 1, 2 or 4, got {shrink}.")
        if binning not in BINNINGS:
            raise InputError(f"FastFlowNet needs a binning of 1, 2, 4 or 8, got {binning}.")
        if seen_side < 0 or seen_side % self.stride:
            raise InputError(f"FastFlowNet needs a seen_side of 0 or a multiple of {self.stride}, got {seen_side}.")
        if min(coarse_passes or 0, fine_iterations, finest_iterations) < 0:
            raise InputError(
                "fine_iterations, finest_iterations and coarse_passes must be 0 or more, got "
                f"{fine_iterations}, {finest_iterations} and {coarse_passes}."
            )
        self.shrink, self.binning, self.seen_side, self.coarse_passes = shrink, binning, seen_side, coarse_passes
        self.fine_iterations, self.finest_iterations = fine_iterations, finest_iterations
        self.stride = self.input_scale.stride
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

    def _least_stride(self) -> int:
        return self.stride // self.binning

    def _running_scale(self, image: Tensor | None = None) -> Scale:
        """The input scale for such frames.

        A training's loader has shrunk them already, and a file that is exported for any size ignores `seen_side`.
        """
        if self.training:
            return FULL
        if image is None or not self.follows_frames() or image.dim() != 4 or is_any_size(image):
            return self.input_scale
        return self.scale_for(image.shape[2:])

    def _prepare(self, image1: Tensor, image2: Tensor, last_only: bool) -> tuple[Features, Features, Estimate]:
        scale, size = self._running_scale(image1), image1.shape[-2:]
        estimate = partial(self._estimate, scale=scale, size=size, last_only=last_only)
        return *self._encode(*self._fit_to_stride(image1, image2, scale), scale), estimate

    def _fit_to_stride(self, image1: Tensor, image2: Tensor, scale: Scale) -> tuple[Tensor, Tensor]:
        """Checked images with their channels last, stretched if the binning needs that."""
        check_images(image1, image2, self._least_stride() if self.training else STRIDES[scale.shrink])
        image1, image2, sides = in_fast_layout(image1), in_fast_layout(image2), image1.shape[-2:]
        if scale.binning == 1 or not any(side % scale.stride for side in sides):
            return image1, image2
        fitting = [side + -side % scale.stride for side in sides]
        return interpolated(image1, fitting, antialias=False), interpolated(image2, fitting, antialias=False)

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """The pyramid of each pass, the largest first; level 2 of each fine stage; and for the head the images.

        The images' sides must be multiples of `stride`, and `seen_side` is ignored.
        """
        return self._encode(image1, image2, self._running_scale())

    def _encode(self, image1: Tensor, image2: Tensor, scale: Scale) -> tuple[Features, Features]:
        image1, image2 = binned(image1, scale.binning), binned(image2, scale.binning)
        images, larger = self.centre(image1, image2), {}
        for size in (size for size in (4, 2) if size <= scale.shrink):
            larger[size], images = images, F.interpolate(images, scale_factor=0.5, mode="bilinear")
        levels, smaller = self.pyramid(images), images
        for _ in range(self.passes_for(images.shape[2], images.shape[3], scale)):
            smaller = scaled(smaller, 0.5, 2**COARSEST)
            levels += self.pyramid(smaller)
        for size, _ in self.fine_stages():
            nearest = min(size, scale.shrink)
            frames = scaled_frames(larger.get(nearest, images), [size // nearest], scale.stride)
            levels += map(self.finest_features, frames)
        halves = [level.chunk(2) for level in levels] + [(image1, image2)] * self._runs_head()
        return [half[0] for half in halves], [half[1] for half in halves]

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """The flows from 1/64 to 1/4 of each pass, the smallest frames first; of fine iterations; at full resolution.

        The last flow is the head's, and so is that at 1/4 where the head replaces the finest decoder.
        """
        scale = self._running_scale()
        size = [side * 2**FINEST * scale.factor for side in features1[0].shape[-2:]]
        return self._estimate(features1, features2, scale, size)

    def _estimate(
        self, features1: Features, features2: Features, scale: Scale, size: Sequence[int], last_only: bool = False
    ) -> list[Tensor]:
        flows, cell = self._decode_all(features1, features2, scale)
        last, replaces = flows[-1], self._head_replaces_decoder(scale)
        if self._runs_head():
            given = features1[-1], features2[-1], last, trend_of(last, cell), cell
            steps = self.get_submodule(HEAD)(*given, whole=True, compared=self._camera_cell(scale))
            flows += steps[-2:-1] if replaces else []
            last = [last, *steps][-1]
        if replaces and torch.is_grad_enabled():
            # DistributedDataParallel and autograd.grad expect a gradient for each weight that asks for one.
            idle = (one for name in ("decoder2", "rconv2", "up3") for one in getattr(self, name).parameters())
            last = last + 0 * sum(one.sum() for one in idle if one.requires_grad)
        return [*([] if last_only else flows), resize_flow(last, (size[0], size[1]))]

    def flow_before_head(self, image1: Tensor, image2: Tensor) -> tuple[Tensor, int]:
        """The flow from which the head starts, in pixels of its own grid, and the pixels a side of its cells."""
        flows, cell = self._decode_all(*self.encode_pair(image1, image2), self._running_scale())
        return flows[-1], cell

    def sketch(self, image1: Tensor, image2: Tensor) -> Tensor:
        """The flow at 1/8, in half of the time; where fine iterations are asked for, theirs. The head does not run."""
        scale = self._running_scale(image1)
        features = self._encode(*self._fit_to_stride(image1, image2, scale), scale)
        flows, _ = self._decode_all(*features, scale, finest=bool(self.fine_stages()) or scale.shrink > 1)
        return resize_flow(flows[-1], (image1.shape[-2], image1.shape[-1])) if self.fine_stages() else flows[-1]

    def _decode_all(
        self, features1: Features, features2: Features, scale: Scale, finest: bool = True
    ) -> tuple[list[Tensor], int]:
        """The decoders' flows, each in pixels of its own grid, and the pixels a side of the last one's cells.

        Without `finest`, or if the head replaces it, the finest decoder is left out of the last pass.
        """
        (pyramids1, enlarged1), (pyramids2, enlarged2) = self._split(features1), self._split(features2)
        count = LEVELS * len(pyramids1) - (0 if finest and not self._head_replaces_decoder(scale) else 1)
        found = list(islice(self._decode_passes(pyramids1, pyramids2), count))
        found += [(FINEST, finer) for finer in self._iterate(enlarged1, enlarged2, found[-1][1])]
        enlarged_by = max([1, *(size for size, _ in self.fine_stages()[: len(enlarged1)])])
        return [self.in_pixels(*one) for one in found], 2 ** found[-1][0] * scale.shrink // enlarged_by

    def _split(self, features: Features) -> tuple[list[Features], Features]:
        """What `encode` put into one list: the pyramid of each pass, and the maps of the enlarged frames."""
        features = features[: len(features) - self._runs_head()]
        passes = len(features) // LEVELS  # the fine stages are fewer than a pyramid's levels
        pyramids = [features[LEVELS * number : LEVELS * (number + 1)] for number in range(passes)]
        return pyramids, features[LEVELS * passes :]

    def _decode_passes(self, pyramids1: list[Features], pyramids2: list[Features]) -> Iterator[tuple[int, Tensor]]:
        """`decode` of each pass, the smallest frames first."""
        flow: Tensor | None = None
        for pyramid1, pyramid2 in zip(pyramids1[::-1], pyramids2[::-1], strict=True):
            start = None if flow is None else from_smaller_frames(flow, pyramid1[-1])
            for level, flow in self.decode(pyramid1, pyramid2, start):
                yield level, flow

    def _iterate(self, enlarged1: Features, enlarged2: Features, flow: Tensor) -> Iterator[Tensor]:
        """The flow of each fine iteration, in units of div_flow; frames too large to be enlarged have no maps here."""
        reached = 1
        for (size, iterations), feature1, feature2 in zip(self.fine_stages(), enlarged1, enlarged2, strict=False):
            while reached < size:
                # A flow is as many times larger on larger frames.
                flow, reached = 2 * self.upsample(FINEST, flow, feature1), 2 * reached
            for _ in range(iterations):
                flow = self.estimate_level(FINEST, feature1, feature2, flow)
                yield flow

    def pool(self, level: int, features: Tensor) -> Tensor:
        """The next coarser level of a level's features, whose sides may be odd."""
        return pooled(features) if self._may_be_odd(level, features) else super().pool(level, features)

    def upsample(self, level: int, coarser: Tensor, features: Tensor) -> Tensor:
        """The flow of the next coarser level on the grid of this level's `features`, whose sides may be odd."""
        doubled = super().upsample(level, coarser, features)
        return on_grid(coarser, doubled, features) if self._may_be_odd(level, features) else doubled

    def _may_be_odd(self, level: int, features: Tensor) -> bool:
        may_shrink = self.shrink > 1 or (self.seen_side > 0 and not is_any_size(features))
        return may_shrink and level >= COARSEST - 2

    def passes_for(self, height: int, width: int, scale: Scale | None = None) -> int:
        """The number of coarse passes where the encoder sees frames of this size, by default at its `input_scale`.

        A pan's motion grows with the frame, and the network's reach does not. So frames of LARGE pixels or more, before
        any shrinking, are halved until they have less than half as many; by the plain network at full scale, until
        they have less. In training there is no such pass, nor in a file that is exported for frames of any size.
        """
        if self.coarse_passes is not None:
            return self.coarse_passes
        if self.training or not (isinstance(height, int) and isinstance(width, int)):
            return 0
        pixels, times = height * width, (scale or self.input_scale).factor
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

    def _runs_head(self) -> bool:
        return self.head and not self.training

    def _head_cell(self, scale: Scale | None = None) -> int | None:
        """The pixels a side of the cells from which the head goes on; None without a head or with fine iterations.

        At full scale the head is about as accurate from level 3 as from level 2, in 0.7 of the time.
        """
        if not self.head or self.fine_iterations or self.finest_iterations:
            return None
        is_old = cast(Head, self.get_submodule(HEAD)).limits() is None
        return 2**FINEST * max((scale or self.input_scale).shrink, 1 if is_old else 2)

    def _head_replaces_decoder(self, scale: Scale) -> bool:
        return self._runs_head() and scale.shrink == 1 and self._head_cell(scale) == 2 ** (FINEST + 1)

    def _camera_cell(self, scale: Scale) -> int:
        """The cell on which the camera step compares frames. In a run on binned video `options` has the binning."""
        return BINNED_CELL if max(scale.binning, getattr(self, "options", {}).get("binning", 1)) > 1 else CELL


def from_smaller_frames(flow: Tensor, coarsest: Tensor) -> Tensor:
    """The finest flow on frames of half the size, as a start for the coarsest level of these frames.

    In units of div_flow pixels it is twice as large here. resize_flow makes it smaller with the grid, which goes from
    1/8 of these frames to 1/64.
    """
    height, width = coarsest.shape[-2:]
    return 2 ** (COARSEST - FINEST) * resize_flow(flow, (height, width))
