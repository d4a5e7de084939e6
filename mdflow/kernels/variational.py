"""The core's two variational steps, for arrays: the plain one (variational.h), and the learned one, whose weights a
small network gives (learned_variational.h)."""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.errors import InputError
from mdflow.kernels.core_library import call, checked

# Of the plain step. Chosen on the mean error of all labelled sets at hand, relative to that of DIS.
SMOOTHNESS = 1.2  # of a step of the flow from pixel to pixel, against a gradient that changes along the flow
SOFTNESS = 0.02  # pixels: smaller steps of the flow count by their square, larger ones by their length
EDGE = 10.0  # gray levels: where the image has a larger step, so may the flow
FLAT = 1.0  # gray levels: weaker gradients say less
BEYOND = 1.8  # below 2: a sweep moves a pixel so many times as far as its neighbours ask

# Of the learned step, as in its kernels. CLUES and VERDICTS count the inputs and the outputs of its network.
CLUES, VERDICTS, BOLDEST, WIDTHS = 18, 8, 14, (8, 16, 32)
STAY, RIM, TAIL = 1 / 32, 2, 40
EVIDENCE = CLUES, 20, 2, 2  # channels: the network's inputs, four terms of five, the way to the camera's flow, two ties
LARGEST = 2**28  # pixels: the kernels count them in 32 bits


def refine_flow(gray1: np.ndarray, gray2: np.ndarray, flow: np.ndarray, points: int, sweeps: int) -> np.ndarray:
    """The flow (2,H,W) in pixels after the plain step, on gray images (H,W) of 0 to 255.

    `points`: how often the equations are made anew from the flow so far; `sweeps` over the image solve them each time.
    The gradients of image 2 are those around the flow that was given, so what is farther off than a gradient reaches
    is not found. Raises InputError for other shapes, or images of a single row or column.
    """
    height, width = gray1.shape
    if gray2.shape != gray1.shape or flow.shape != (2, height, width) or min(height, width) < 2:
        shapes = ", ".join(str(one.shape) for one in (gray1, gray2, flow))
        raise InputError(f"Expected two images (H,W) of 2x2 pixels or more and a flow (2,H,W), got {shapes}.")
    maps = [np.ascontiguousarray(one, np.float32) for one in (gray1, gray2, flow)]
    result = np.empty_like(maps[-1])
    call("solve", [*maps, result], [height, width, points, sweeps], SMOOTHNESS, SOFTNESS, EDGE, FLAT, BEYOND)
    return result


def rimmed(image: np.ndarray) -> np.ndarray:
    """An image (H,W,4) in gray, its border repeated as far as the kernel reads."""
    below, right = (RIM + side % 2 for side in image.shape[:2])
    gray = cv2.cvtColor(image, cv2.COLOR_RGBA2GRAY)
    return cv2.copyMakeBorder(gray, RIM, below, RIM, right + TAIL, cv2.BORDER_REPLICATE)


class Overlay:
    """What a learned step works on: two images (H,W,4) uint8 and a flow (2,H,W) between them.

    camera: its affine flow (3,2), as the factors of 1, x and y.
    finer: what `rimmed` makes of both images at twice the size. planar: the flow (2,H,W) of local planes; it
    replaces the camera's, and smoothness is asked of the difference from it.
    """

    def __init__(
        self,
        images: Sequence[np.ndarray],
        finer: Sequence[np.ndarray],
        flow: np.ndarray,
        camera: np.ndarray,
        planar: np.ndarray | None = None,
    ) -> None:
        self.size = height, width = images[0].shape[:2]
        if min(self.size) < 2 or height * width > LARGEST:
            raise InputError(f"Expected images of 2x2 to {LARGEST} pixels, got {height}x{width}; resize them.")
        self.maps = [checked("an image", images[which], (*self.size, 4), np.uint8) for which in range(2)]
        shape = 2 * (height + RIM), 2 * (width + RIM) + TAIL
        self.maps += [checked("a finer image", finer[which], shape, np.uint8) for which in range(2)]
        self.maps += [checked("a flow", flow, (2, *self.size)), checked("a camera", camera, (3, 2))]
        self.planar = None if planar is None else checked("planes", planar, (2, *self.size))

    def settled(self, hidden: int, depth: int, sweeps: int, weights: np.ndarray) -> np.ndarray:
        """The flow after so many sweeps, by a network with `depth` layers between its first and its last."""
        if hidden not in WIDTHS or depth < 0 or sweeps < 1:
            raise InputError(f"Expected a width of {WIDTHS}, a depth and sweeps, got {hidden}, {depth} and {sweeps}.")
        count = 2 * sweeps + (1 + CLUES) * hidden + (1 + 2 * hidden) * (depth * hidden + VERDICTS)
        result = np.empty((2, *self.size), np.float32)
        maps = [*self.maps, self.planar, checked("weights", weights, (count,)), result]
        call("settle", maps, [*self.size, hidden, depth, sweeps])
        return result

    def evidence(self) -> np.ndarray:
        """What `settled` sees, (C,H,W) with the channels of EVIDENCE."""
        result = np.empty((sum(EVIDENCE), *self.size), np.float32)
        call("settle_evidence", [*self.maps, self.planar, result], self.size)
        return result
