"""The images and flows that a Predictor takes and gives, as arrays and as tensors."""

import cv2
import numpy as np
import torch
from torch import Tensor

from mdflow.data.limits import check_pixels
from mdflow.errors import InputError
from mdflow.inference.refiner.refinement import gray_levels
from mdflow.networks.calling import HIGHEST, LOWEST, remedy_for
from mdflow.ops.geometry import interpolated
from mdflow.ops.padding import Fit, Size, resize

Image = np.ndarray | Tensor


def image_tensor(image: Image) -> Tensor:
    """An image as (B,3,H,W) float32 in [0,1], from the kinds that Predictor takes; InputError for others."""
    if isinstance(image, np.ndarray):
        if image.dtype != np.uint8 or image.ndim != 3 or image.shape[-1] != 3:
            raise InputError(f"Expected an (H,W,3) uint8 RGB array, got {image.shape} {image.dtype}.")
        image = torch.from_numpy(np.ascontiguousarray(image)).permute(2, 0, 1)[None]
    if not isinstance(image, Tensor) or image.dim() != 4 or image.shape[1] != 3:
        found = tuple(image.shape) if isinstance(image, Tensor) else type(image).__name__
        raise InputError(f"Expected an (H,W,3) uint8 array or a (B,3,H,W) tensor, got {found}.")
    if not image.numel():
        raise InputError(f"Expected images with at least one pixel, got {tuple(image.shape)}.")
    check_pixels(image.shape[3], image.shape[2], "The image")
    if image.dtype == torch.uint8:
        return image.float().div_(255)
    if not image.is_floating_point():
        raise InputError(f"Expected a tensor of uint8, or of floats in [0,1]; got {image.dtype}.")
    low, high = image.aminmax()
    if not (low >= LOWEST) & (high <= HIGHEST):  # true for NaN
        raise InputError(_out_of_range(low.item(), high.item()))
    return image.float()


def _out_of_range(low: float, high: float) -> str:
    if not np.isfinite([low, high]).all():
        return "The image has NaN or infinite pixels; fill them first, for example by torch.nan_to_num."
    remedy = remedy_for(low, high)
    return f"Expected a tensor of uint8, or of floats in [0,1]; this one has {low:.3g} to {high:.3g}: {remedy}."


def as_array(tensor: Tensor) -> np.ndarray:
    """The first of (B,C,H,W) as (H,W,C), C-contiguous as OpenCV needs it."""
    planes = tensor[0].float().cpu().numpy()
    if len(planes) > 1 and planes.flags.c_contiguous:
        return cv2.merge(list(planes))  # several times as fast as NumPy
    return np.ascontiguousarray(planes.transpose(1, 2, 0))


def shrunk_to(image: np.ndarray, size: Size) -> np.ndarray:
    """An array at a size (height, width) of up to half of its own: by halves OpenCV is several times as fast."""
    half = cv2.resize(image, [-(-side // 2) for side in image.shape[1::-1]])
    if len(half) > 3 * size[0]:
        return shrunk_to(cv2.GaussianBlur(half, (3, 3), 0, borderType=cv2.BORDER_REPLICATE), size)
    if len(half) > 1.5 * size[0]:  # or fine patterns would turn into coarse ones
        half = cv2.GaussianBlur(half, (3, 3), 0, borderType=cv2.BORDER_REPLICATE)
    return cv2.resize(half, size[::-1])


class Stretch(Fit):
    """The fit "resize" as MDFlow's evaluation has it: frames and flow are resized bilinearly, without antialiasing."""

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


def size_of(image: Image) -> Size:
    """(height, width) of an array (H,W,3) or a tensor (B,3,H,W)."""
    height, width = image.shape[-2:] if isinstance(image, Tensor) else image.shape[:2]
    return height, width


def rgb_batch(image: Image) -> list[np.ndarray]:
    """An array, or each image of a tensor, as (H,W,3) uint8."""
    if isinstance(image, Tensor):
        return list((255 * image).round().clamp(0, 255).byte().permute(0, 2, 3, 1).contiguous().cpu().numpy())
    return [image]


def gray_batch(image: Image) -> list[np.ndarray]:
    """An array, or each image of a tensor, as gray levels (H,W)."""
    if isinstance(image, Tensor):
        return [gray_levels(as_array(one[None])) for one in image]
    return [gray_levels(image)]
