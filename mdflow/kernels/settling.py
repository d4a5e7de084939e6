"""A variational step whose weights a small network gives, on a CPU, by the core's learned_variational.h."""

from collections.abc import Sequence

import cv2
import numpy as np
import torch

from mdflow.errors import InputError
from mdflow.kernels.core_library import call
from mdflow.kernels.review import LARGEST, checked

CLUES, VERDICTS, BOLDEST, WIDTHS = 18, 8, 14, (8, 16, 32)  # as in the kernels
STAY, RIM, TAIL = 1 / 32, 2, 40  # these too
EVIDENCE = CLUES, 20, 2, 2  # channels: the clues, four terms of five, the way to the camera's motion, two ties


def rimmed(image: np.ndarray) -> np.ndarray:
    """An image (H,W,4) in gray, its border repeated as far as the kernel reads."""
    below, right = (RIM + side % 2 for side in image.shape[:2])
    gray = cv2.cvtColor(image, cv2.COLOR_RGBA2GRAY)
    return cv2.copyMakeBorder(gray, RIM, below, RIM, right + TAIL, cv2.BORDER_REPLICATE)


class Overlay:
    """Two images (H,W,4) uint8, a flow (2,H,W) between them, and the camera's affine flow (3,2): of 1, x and y.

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
        self.maps = [checked("an image", images[which], (*self.size, 4), torch.uint8) for which in range(2)]
        shape = 2 * (height + RIM), 2 * (width + RIM) + TAIL
        self.maps += [checked("a finer image", finer[which], shape, torch.uint8) for which in range(2)]
        self.maps += [checked("a flow", flow, (2, *self.size)), checked("a camera", camera, (3, 2))]
        # The kernel gets a null pointer for an empty tensor.
        self.maps += [self.maps[-1].new_empty(0) if planar is None else checked("planes", planar, (2, *self.size))]

    def settled(self, hidden: int, depth: int, sweeps: int, weights: np.ndarray) -> np.ndarray:
        """The flow after so many sweeps, by a network with `depth` layers between its first and its last."""
        if hidden not in WIDTHS or depth < 0 or sweeps < 1:
            raise InputError(f"Expected a width of {WIDTHS}, a depth and sweeps, got {hidden}, {depth} and {sweeps}.")
        count = 2 * sweeps + (1 + CLUES) * hidden + (1 + 2 * hidden) * (depth * hidden + VERDICTS)
        result = torch.empty(2, *self.size, dtype=torch.float32)
        maps = [*self.maps, checked("weights", weights, (count,)), result]
        call("settle", maps, [*self.size, hidden, depth, sweeps])
        return result.numpy()

    def evidence(self) -> np.ndarray:
        """What `settled` sees, (C,H,W) with the channels of EVIDENCE."""
        result = torch.empty(sum(EVIDENCE), *self.size, dtype=torch.float32)
        call("settle_evidence", [*self.maps, result], self.size)
        return result.numpy()
