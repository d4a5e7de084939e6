"""The fit "resize" as MDFlow's evaluation has it: bilinear, without antialiasing."""

from torch import Tensor

from mdflow.ops.geometry import interpolated
from mdflow.ops.padding import Fit, Size, resize


class Stretch(Fit):
    """Frames and flow are resized by plain bilinear interpolation."""

    def apply(self, image: Tensor) -> Tensor:
        """Image (B,3,H,W) at the size `inner`."""
        return interpolated(image, self.inner, antialias=False)

    def undo(self, flow: Tensor) -> Tensor:
        """The network's flow (B,2,h,w) on the original frames, in their pixels."""
        scale = flow.new_tensor([self.original[1] / self.inner[1], self.original[0] / self.inner[0]])
        return interpolated((flow * scale.view(1, 2, 1, 1)).contiguous(), self.original, antialias=False)


def stretch(original: Size, stride: int, size: Size | None = None) -> Fit:
    """As `resize`, whose antialiasing stays only from a factor of two on: beyond it pixels would be skipped."""
    fit = resize(original, stride, size)
    factor = max(max(sides) / min(sides) for sides in zip(original, fit.inner, strict=True))
    return Stretch(original, fit.inner) if 1 < factor < 2 else fit
