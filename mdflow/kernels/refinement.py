"""A flow brought nearer to what two gray images show, on a CPU, by the core's variational.h."""

import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.kernels.core_library import available, call
from mdflow.kernels.native import EITHER

# Chosen on the mean error of all labelled sets at hand, relative to that of DIS (docs/presets.md).
SMOOTHNESS = 1.2  # of a step of the flow from pixel to pixel, against a gradient that changes along the flow
SOFTNESS = 0.02  # pixels: smaller steps of the flow count by their square, larger ones by their length
EDGE = 10.0  # gray levels: where the image has a larger step, so may the flow
FLAT = 1.0  # gray levels: weaker gradients say less
BEYOND = 1.8  # below 2: a sweep moves a pixel so many times as far as its neighbours ask


def has_refinement(*images: Tensor) -> bool:
    """Whether there is a kernel for such images."""
    return all(image.is_cpu and image.dtype in EITHER for image in images) and available()


def refine_flow(
    gray1: Tensor,
    gray2: Tensor,
    flow: Tensor,
    points: int,
    sweeps: int,
    softness: float = SOFTNESS,
    flat: float = FLAT,
    beyond: float = BEYOND,
) -> Tensor:
    """The flow (2,H,W) float32 in pixels, refined on images (H,W) float32 of 0 to 255, all on the CPU.

    `points`: how often the equations are made anew from the flow so far; `sweeps` over the image solve them each time.
    The gradients of image 2 are those around the flow that was given, so what is farther off than a gradient reaches
    is not found. Raises InputError for other shapes, or images of a single row or column.
    """
    height, width = gray1.shape
    if gray2.shape != gray1.shape or flow.shape != (2, height, width) or min(height, width) < 2:
        shapes = ", ".join(str(tuple(each.shape)) for each in (gray1, gray2, flow))
        raise InputError(f"Expected two images (H,W) of 2x2 pixels or more and a flow (2,H,W), got {shapes}.")
    maps = [each.float().contiguous() for each in (gray1, gray2, flow)]
    result = torch.empty_like(maps[-1])
    settings = map(float, (SMOOTHNESS, softness, EDGE, flat, beyond))
    call("solve", [*maps, result], [height, width, points, sweeps], *settings)
    return result
