"""The flows of a pair in both temporal directions, and where they agree: in NumPy, for machines without PyTorch."""

from collections.abc import Sequence
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple, Self

import numpy as np

from mdflow.errors import InputError

if TYPE_CHECKING:
    from torch import Tensor

RELATIVE, ABSOLUTE = 0.01, 0.5  # those of mdflow.ops.occlusion, which PyTorch comes with
# Outputs of the core.
BOTH_WAYS, CONFIDENCES = (
    ["flow", "backward_flow", "occlusion", "backward_occlusion"],
    ["confidence", "backward_confidence"],
)


class BothDirections(NamedTuple):
    """The flows of a pair in both temporal directions, and where each frame is visible in the other one.

    For arrays: flows (H,W,2) float32, masks (H,W) bool. For tensors: flows (B,2,H,W), masks (B,1,H,W) float.
    """

    flow12: np.ndarray | Tensor
    flow21: np.ndarray | Tensor
    visible1: np.ndarray | Tensor
    visible2: np.ndarray | Tensor


class JudgedDirections(BothDirections):
    """Both directions, with how likely each vector is right; the frames are looked at when that is asked for."""

    frames: tuple[np.ndarray, np.ndarray] | tuple[Tensor, Tensor]

    @classmethod
    def of(
        cls, both: BothDirections, image1: np.ndarray | Tensor, image2: np.ndarray | Tensor, *known: np.ndarray | Tensor
    ) -> Self:
        """The same flows and masks, of frames as mdflow.ops.confidence.confidence_of takes them.

        `known`: both confidences, if they came with the flows.
        """
        judged = cls(*both)
        judged.frames = image1, image2
        vars(judged).update(zip(("confidence1", "confidence2"), known, strict=False))
        return judged

    @classmethod
    def of_core(cls, outputs: Sequence[np.ndarray], image1: np.ndarray | Tensor, image2: np.ndarray | Tensor) -> Self:
        """Of the core's outputs BOTH_WAYS, which its CONFIDENCES may follow."""
        flow12, flow21, hidden1, hidden2, *known = outputs
        return cls.of(BothDirections(flow12, flow21, hidden1 == 0, hidden2 == 0), image1, image2, *known)

    def as_core(self, wanted: Sequence[str]) -> list[np.ndarray]:
        """The `wanted` ones of the core's outputs, of arrays."""
        fields = dict(zip(BOTH_WAYS + CONFIDENCES, (*self._fields, "confidence1", "confidence2"), strict=True))
        found = (getattr(self, fields[name]) for name in wanted)
        return [np.uint8(255) * ~one if one.dtype == bool else one for one in found]

    @cached_property
    def confidence1(self) -> np.ndarray | Tensor:
        """The chance that flow12 is right within a pixel, in [0,1]: (H,W) for arrays, (B,1,H,W) for tensors."""
        return likely_right(*self.frames, self.flow12, self.flow21)

    @cached_property
    def confidence2(self) -> np.ndarray | Tensor:
        """The same of flow21."""
        return likely_right(*self.frames[::-1], self.flow21, self.flow12)


def likely_right(*pair: np.ndarray | Tensor) -> np.ndarray | Tensor:
    """mdflow.ops.confidence.confidence_of; InputError without PyTorch, which the rest of this file does not need."""
    try:
        from mdflow.ops.confidence import confidence_of
    except ImportError as error:
        raise InputError("The confidence of a flow needs PyTorch; install it, or leave the confidence out.") from error
    return confidence_of(*pair)


def checked(flow12: np.ndarray, flow21: np.ndarray) -> BothDirections:
    """Two flows (H,W,2) with the visibility by their forward-backward check."""
    return BothDirections(flow12, flow21, forward_backward(flow12, flow21), forward_backward(flow21, flow12))


def forward_backward(flow12: np.ndarray, flow21: np.ndarray) -> np.ndarray:
    """Pixels of frame 1 (H,W) bool whose flow and the backward flow found at its end cancel.

    As mdflow.ops.occlusion.forward_backward.
    """
    backward = warp(flow21, flow12)
    squared = (flow12**2).sum(-1) + (backward**2).sum(-1)
    return ((flow12 + backward) ** 2).sum(-1) < RELATIVE * squared + ABSOLUTE


def warp(image2: np.ndarray, flow12: np.ndarray) -> np.ndarray:
    """Bilinear values of image 2 (H,W,C) at x + flow12(x), zero outside, as mdflow.ops.geometry.warp.

    OpenCV's remap rounds the places to a 32nd of a pixel.
    """
    height, width = image2.shape[:2]
    rows, columns = np.indices(flow12.shape[:2], np.float32)
    x = np.nan_to_num(columns + flow12[..., 0], nan=-1).clip(-1, width)
    y = np.nan_to_num(rows + flow12[..., 1], nan=-1).clip(-1, height)
    left, top = np.floor(x), np.floor(y)
    dx, dy = (x - left)[..., None], (y - top)[..., None]
    around = np.pad(image2, ((1, 2), (1, 2), (0, 0)))  # what lies outside, up to the pixel after the last place
    table = around.reshape(-1, image2.shape[-1])
    first = (top.astype(int) + 1) * around.shape[1] + left.astype(int) + 1
    upper = (1 - dx) * table.take(first, 0) + dx * table.take(first + 1, 0)
    below = first + around.shape[1]
    return (1 - dy) * upper + dy * ((1 - dx) * table.take(below, 0) + dx * table.take(below + 1, 0))
