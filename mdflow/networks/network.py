"""The contract of every network: two images in, a list of flows out."""

import json
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar, Self

import numpy as np
import torch
from torch import Tensor, nn

from mdflow.errors import InputError
from mdflow.networks.calling import called
from mdflow.networks.modes import MEANT
from mdflow.networks.scale import Scale
from mdflow.ops.layout import in_fast_layout
from mdflow.stored.trained_for import TrainedFor

Features = list[Tensor]
Estimate = Callable[[Features, Features], list[Tensor]]

NOTE = "mdflow"  # the key of a network's description in the metadata of its state dict


class FlowNetwork(nn.Module, ABC):
    """A network that estimates the flow from image1 to image2.

    Images are (B,3,H,W) float32 RGB in [0,1], H and W multiples of `stride`. The result is a list of
    (B,2,h,w) flows, coarse to fine or first to last iteration, each in pixels of its own grid; the last
    one has the images' resolution. Training and evaluation give the same type. What a release did to its
    images (mean subtraction, BGR, div_flow) happens inside. `stepwise`: no gradient passes from one flow of the list to
    those before it, so each has to be judged. `name` and `options` say how
    mdflow.networks.create made it; a state dict carries them in its metadata, which torch.save keeps and
    load_state_dict passes over. A network whose weights are all frozen computes as in evaluation mode, in either mode.

    `parameter_groups` says how the names of a group's parameters begin; a network names those that it has. In `distill`
    the "encoder" and the "head" have rates of their own.
    """

    stride: int
    stepwise: bool = False
    parameter_groups: ClassVar[dict[str, tuple[str, ...]]] = {}
    name: str
    options: dict[str, object]
    # The refiner's weights that `adapt` trained behind this network, by preset and step. They are saved in its file.
    _refiners: Mapping[str, Mapping[str, np.ndarray]] = {}
    # How the names of the benchmarks begin whose ground truth published weights have learned.
    _trained_on: tuple[str, ...] = ()
    # Whether its weights are shipped or published ones, or were fine-tuned from well-trained ones. Its file says so.
    _fine_tuned = False
    _trained_for: TrainedFor | None = None  # the preset in which a Predictor runs it unasked. Its file says so.
    _needs_float32 = False  # whether it computes in float32 even if it was cast, as by .half()
    _is_static = False  # whether the shapes alone decide what it computes, so that a CUDA graph can record it
    _matches_all_pairs = False  # whether its costs compare all cells of the first maps that `encode` gives

    @property
    def input_scale(self) -> Scale | None:
        """How much it shrinks the frames itself, if a run may choose that."""
        return None

    def train(self, mode: bool = True) -> Self:
        """Set the mode, as of any module."""
        setattr(self, MEANT, False)
        return super().train(mode)

    def description(self) -> dict[str, str]:
        """The name and all options in text, as every file of weights has them."""
        # A program's own network, which mdflow.networks.create did not make, may have neither.
        name, options = getattr(self, "name", type(self).__name__), getattr(self, "options", {})
        return {"network": name, "options": json.dumps(options)}

    def _save_to_state_dict(self, destination: dict[str, Any], prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        metadata = getattr(destination, "_metadata", None)  # a caller's own mapping has none
        if metadata is not None and hasattr(self, "options"):
            metadata[prefix.removesuffix(".")][NOTE] = self.description()

    @abstractmethod
    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """Per-image tensors, in the same layout for both images, the batch dimension first."""

    @abstractmethod
    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """Flows from the image of features1 to the image of features2."""

    def estimate_last(self, features1: Features, features2: Features) -> list[Tensor]:
        """The last flow of `estimate` alone; a network that saves work by it overrides this."""
        return self.estimate(features1, features2)[-1:]

    def sketch(self, image1: Tensor, image2: Tensor) -> Tensor:
        """A flow (B,2,h,w) in pixels of its own grid, for what adds the detail itself (mdflow.inference.refiner).

        A network that saves work by stopping at a coarser one overrides this.
        """
        return self.forward(image1, image2, last_only=True)[-1]

    def coarsen(self) -> None:
        """From now on leave out costly iterations that only add detail; a network that can overrides this."""

    def _skips_fine_iterations(self) -> bool:
        """Whether it needs enlarged crops, because it ends on enlarged frames in use but never in training."""
        return False

    def stride_for(self, size: Sequence[int]) -> int:
        """The stride to which frames of this size (height, width) are padded."""
        return self.stride

    def _least_stride(self) -> int:
        """What the sides of images must be multiples of. Only multiples of `stride` are never stretched."""
        return self.stride

    def grown(self, state: dict[str, Tensor]) -> dict[str, Tensor]:
        """The weights that training starts from where `state` is of this network with other options.

        A network that is trained in stages overrides this.
        """
        return state

    def forward(self, image1: Tensor, image2: Tensor, last_only: bool = False) -> list[Tensor]:
        """Flows from image1 to image2, the last at full resolution; `last_only`: a list of that one."""
        return called(self, lambda one, two: self._one_direction(one, two, last_only), image1, image2)

    def both_directions(
        self, image1: Tensor, image2: Tensor, last_only: bool = False
    ) -> tuple[list[Tensor], list[Tensor]]:
        """Flows of both temporal directions (flows12, flows21), each image encoded once."""
        return called(self, lambda one, two: self._both_directions(one, two, last_only), image1, image2)

    def _prepare(self, image1: Tensor, image2: Tensor, last_only: bool) -> tuple[Features, Features, Estimate]:
        """The features of both images, and the function that makes flows of them."""
        return *self.encode_pair(image1, image2), self.estimate_last if last_only else self.estimate

    def _one_direction(self, image1: Tensor, image2: Tensor, last_only: bool) -> list[Tensor]:
        features1, features2, estimate = self._prepare(image1, image2, last_only)
        return estimate(features1, features2)

    def _both_directions(self, image1: Tensor, image2: Tensor, last_only: bool) -> tuple[list[Tensor], list[Tensor]]:
        features1, features2, estimate = self._prepare(image1, image2, last_only)
        forward = [torch.cat([a, b]) for a, b in zip(features1, features2, strict=True)]
        backward = [torch.cat([b, a]) for a, b in zip(features1, features2, strict=True)]
        halves = [flow.chunk(2) for flow in estimate(forward, backward)]
        return [half[0] for half in halves], [half[1] for half in halves]

    def encode_pair(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """`encode` of images that were checked and have their channels last in memory, except on Apple's GPUs.

        Measured on a CPU: training and inference of FastFlowNet 5 to 14 % faster, of PWC-Net 11 to 16 %.
        """
        check_images(image1, image2, self._least_stride())
        return self.encode(in_fast_layout(image1), in_fast_layout(image2))


def check_images(image1: Tensor, image2: Tensor, stride: int) -> None:
    """Raise InputError unless both are (B,3,H,W) of one size that is a multiple of stride."""
    if image1.shape != image2.shape or image1.dim() != 4 or image1.shape[1] != 3:
        raise InputError(
            f"Expected two images of the same shape (B,3,H,W), got {tuple(image1.shape)} and {tuple(image2.shape)}."
        )
    height, width = image1.shape[-2:]
    if height % stride or width % stride:
        raise InputError(
            f"The network needs height and width to be multiples of {stride}, got {height}x{width}; "
            "use mdflow.Predictor, which pads or resizes and undoes it."
        )
