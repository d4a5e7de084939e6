"""The frames of FastFlowNet's head at each size that its steps need: as tensors, or as the core's kernel reads them.

Both forms hold the same bytes: each halving blurs, rounds, averages 2×2 pixels and rounds again, as OpenCV does.
"""

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.kernels import core_library
from mdflow.kernels.variational import Overlay, rimmed
from mdflow.ops.camera_step import CELL, corrected, unchanged_share, with_camera_motion
from mdflow.ops.evidence import evidence_of, with_margin
from mdflow.ops.fixed import Fixed, Mix
from mdflow.ops.geometry import is_exporting

GRAY = 9798 / 2**15, 19235 / 2**15, 3735 / 2**15  # OpenCV's shares of red, green and blue
NO_CAMERA = np.zeros((3, 2), np.float32)  # the kernel reads the trend in place of a camera's motion
TAPS = np.array([[1, 2, 1, 0], [0, 1, 2, 1]]) / 4  # the blur at two pixels of a line
# From 4×4 pixels, the blurred colours of the 2×2 in their middle. Each bias of a half makes a floor round.
BLUR, HALVES = Fixed(np.einsum("cd,ay,bx->cabdyx", np.eye(3), TAPS, TAPS).reshape(12, 3, 4, 4)), Fixed([0.5] * 12)
mean_of_four, gray = Mix(np.eye(3).repeat(4, 1) / 4, 0.5), Mix([GRAY], 0.5)


def frames_for(image1: Tensor, image2: Tensor) -> TensorFrames | KernelFrames:
    """Two batches (B,3,H,W) in [0,1], in the form for the kernel wherever that can run."""
    is_plain = type(image1) is Tensor and not (is_exporting() or torch.compiler.is_compiling())
    has_kernel = is_plain and image1.is_cpu and image1.dtype == torch.float32 and core_library.has_core()
    return (KernelFrames if has_kernel else TensorFrames)(image1, image2)


class TensorFrames:
    """For GPUs, exported files and machines without a compiler."""

    def __init__(self, image1: Tensor, image2: Tensor) -> None:
        self.pairs = {1: rounded(255 * torch.cat([image1, image2]).detach().contiguous()).clamp(0, 255)}

    def at(self, cell: int) -> Tensor:
        """Both batches (2B,3,h,w) on cells of so many pixels a side."""
        if cell not in self.pairs:
            image = with_margin(self.at(cell // 2), 1)
            blurred = F.conv2d(image, BLUR.like(image), HALVES.like(image), stride=2).floor()
            self.pairs[cell] = mean_of_four(blurred.flatten(2)).floor().unflatten(2, blurred.shape[2:])
        return self.pairs[cell]

    def grays(self, cell: int) -> Tensor:
        """The gray levels (2B,1,h,w) of both batches on such cells."""
        return gray(self.at(cell).flatten(2)).floor().unflatten(2, self.at(cell).shape[2:])

    def with_camera_motion(self, flow: Tensor, cell: int, compared: int = CELL) -> Tensor:
        """A flow (B,2,h,w) on such cells after a camera step that compares the frames on cells of `compared` pixels."""
        (gray1, gray2), (image1, image2) = self.grays(compared).chunk(2), self.at(1).chunk(2)
        return with_camera_motion(flow, compared // cell, gray1, gray2, unchanged_share(image1, image2, compared))

    def evidence(self, cell: int, flow: Tensor, trend: Tensor) -> Tensor:
        """What a step on such cells sees, (42,B,h,w)."""
        finer = self.at(cell // 2)
        grays = gray(finer.flatten(2)).floor().view(2, -1, *finer.shape[2:])
        return evidence_of(self.at(cell).unflatten(0, (2, -1)), grays, flow.detach(), trend.detach())


class KernelFrames:
    """For a CPU with the core."""

    def __init__(self, image1: Tensor, image2: Tensor) -> None:
        self.pairs = {1: [list(map(as_bytes, pair)) for pair in zip(image1, image2, strict=True)]}

    def at(self, cell: int) -> list[list[np.ndarray]]:
        """Each pair's two images (h,w,4) on cells of so many pixels a side."""
        if cell not in self.pairs:
            self.pairs[cell] = [list(map(halved, pair)) for pair in self.at(cell // 2)]
        return self.pairs[cell]

    def with_camera_motion(self, flow: Tensor, cell: int, compared: int = CELL) -> Tensor:
        """A flow (B,2,h,w) on such cells after a camera step that compares the frames on cells of `compared` pixels."""
        result = torch.empty(flow.shape, dtype=flow.dtype)
        for pair, own, found in zip(self.at(1), flow.detach().contiguous(), result, strict=True):
            height, width = pair[0].shape[:2]
            if cell > compared or own.shape != (2, height / cell, width / cell) or own.dtype != torch.float32:
                raise ValueError(
                    f"Expected a float32 flow on the frames' cells of up to {compared} pixels, got {own.shape}."
                )
            core_library.call("camera", [*pair, own, found], (height, width, cell, compared))
        return corrected(flow, result - flow)

    def overlays(self, cell: int, flow: Tensor, trend: Tensor) -> list[Overlay]:
        """Each pair as the kernel takes it for a step on such cells."""
        parts = zip(self.at(cell), self.at(cell // 2), flow.detach().numpy(), trend.detach().numpy(), strict=True)
        return [Overlay(pair, list(map(rimmed, finer)), own, NO_CAMERA, its) for pair, finer, own, its in parts]

    def evidence(self, cell: int, flow: Tensor, trend: Tensor) -> Tensor:
        """What a step on such cells sees, (42,B,h,w)."""
        return torch.from_numpy(np.stack([one.evidence() for one in self.overlays(cell, flow, trend)], 1))


def rounded(values: Tensor) -> Tensor:
    """To whole numbers, a half upwards."""
    return (values + 0.5).floor()


def as_bytes(image: Tensor) -> np.ndarray:
    """An image (3,H,W) in [0,1] as (H,W,4) uint8; the kernel does not read the fourth byte."""
    scaled = cv2.convertScaleAbs(image.detach().permute(1, 2, 0).clamp(min=0).contiguous().numpy(), alpha=255)
    return cv2.cvtColor(scaled, cv2.COLOR_RGB2RGBA)


def halved(image: np.ndarray) -> np.ndarray:
    """An image with even sides at half its size."""
    blurred = cv2.GaussianBlur(image, (3, 3), 0, borderType=cv2.BORDER_REPLICATE)
    return cv2.resize(blurred, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
