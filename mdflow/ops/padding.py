"""How frames of any size meet a network's stride, and how its flow comes back to the frames' own pixels."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import torch.nn.functional as F
from torch import Tensor

from mdflow.errors import InputError
from mdflow.ops.geometry import interpolated, resize_flow
from mdflow.ops.layout import in_safe_layout

Size = tuple[int, int]


@dataclass(frozen=True)
class Fit:
    """Frames of size `original` are resized to `inner` and then padded; sizes are (height, width).

    by_area: arrays of pixels may be shrunk by OpenCV before they become tensors, which is ten times as fast and differs
    a little.
    """

    original: Size
    inner: Size
    left: int = 0
    right: int = 0
    top: int = 0
    bottom: int = 0
    by_area: bool = False

    def apply(self, image: Tensor) -> Tensor:
        """Image (B,3,H,W) float, ready for the network; the padding repeats the border."""
        image = in_safe_layout(image)
        if self.inner != self.original:
            shrinks = self.inner[0] < self.original[0] or self.inner[1] < self.original[1]
            image = interpolated(image, self.inner, antialias=shrinks)
        return self.pad(image)

    def pad(self, image: Tensor) -> Tensor:
        """An image of the size `inner` with its border repeated around it."""
        border = (self.left, self.right, self.top, self.bottom)
        return F.pad(image, border, mode="replicate") if any(border) else image  # by nothing, it would copy

    def undo(self, flow: Tensor) -> Tensor:
        """The network's flow (B,2,h,w) on the original frames, (B,2,H,W) in their pixels."""
        return resize_flow(self.crop(flow), self.original)

    def crop(self, padded: Tensor) -> Tensor:
        """What lies on the frame of size `inner`, (B,C,h,w) without the padding."""
        height, width = self.inner
        return padded[..., self.top : self.top + height, self.left : self.left + width]


def pad(original: Size, stride: int) -> Fit:
    """RAFT's way for Sintel (Teed & Deng 2020): padded on all sides to the next multiples of the stride."""
    return _centred(original, original, stride)


def pad_bottom(original: Size, stride: int) -> Fit:
    """RAFT's way for KITTI: as `pad`, but all missing rows are added below, none above."""
    height, width = _missing(original, stride)
    return Fit(original, original, width // 2, width - width // 2, 0, height)


def resize(original: Size, stride: int, size: Size | None = None) -> Fit:
    """MDFlow's way: the frame is stretched to `size`, by default the nearest multiples of the stride."""
    height, width = size or tuple(max(round(length / stride), 1) * stride for length in original)
    if min(height, width) < 1 or height % stride or width % stride:
        raise InputError(
            f"The size {height}x{width} is not a multiple of the network's stride {stride}; "
            f"give for example {max(-(-height // stride), 1) * stride}x{max(-(-width // stride), 1) * stride}."
        )
    return Fit(original, (height, width))


def own(original: Size, stride: int) -> Fit:
    """This project's way: `pad`, but a frame under four strides is first enlarged, up to four times.

    A small frame would otherwise be mostly padding, and the coarsest level of a pyramid a single pixel.
    """
    enlarge = min(max(4 * stride / min(original), 1), 4)
    return _centred(original, (round(original[0] * enlarge), round(original[1] * enlarge)), stride)


def shrunk(original: Size, stride: int, share: float) -> Fit:
    """`pad`, of frames at a share of their size, for a flow that is refined behind the network."""
    height, width = (max(round(share * length), 1) for length in original)
    return _centred(original, (height, width), stride, by_area=True)


FITS: dict[str, Callable[..., Fit]] = {
    "pad": pad,
    "pad-bottom": pad_bottom,
    "resize": resize,
    "own": own,
    "half": partial(shrunk, share=0.5),
    "small": partial(shrunk, share=0.4),
    "quarter": partial(shrunk, share=0.25),
    "eighth": partial(shrunk, share=0.125),
}


def _centred(original: Size, inner: Size, stride: int, by_area: bool = False) -> Fit:
    height, width = _missing(inner, stride)
    return Fit(original, inner, width // 2, width - width // 2, height // 2, height - height // 2, by_area)


def _missing(original: Size, stride: int) -> Size:
    height, width = original
    return -height % stride, -width % stride
