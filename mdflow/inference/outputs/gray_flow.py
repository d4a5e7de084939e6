"""Flow as two gray JPEGs a frame, which programs for action recognition learn from.

The encoding and the names are those of dense_flow (Wang et al., ECCV 2016), which TSN, TSM and MMAction2 read.
"""

from collections.abc import Callable
from pathlib import Path

import numpy as np

from mdflow.data.io import write_image
from mdflow.errors import InputError

BOUND = 20.0
"""The displacement in pixels that is white, by common use."""

STRAY = 64  # pixels of a frame that may lie beyond it, which is one block of a JPEG


def require_within_bound(name: str, flow: np.ndarray, has_begun: bool) -> None:
    """Raise InputError if BOUND would clip the flow (H,W,2) of a pair; `has_begun`: whether files were written."""
    sizes = np.abs(flow).max(axis=2)
    if np.count_nonzero(sizes > BOUND + 0.5) > STRAY:
        raise InputError(
            f"The flow of pair {name} reaches {sizes.max():.0f} px, but --format jpg holds {BOUND:g}. Give a larger "
            f"--bound, or --bound {BOUND:g} to clip faster motion as dense_flow does{', and --overwrite' * has_begun}."
        )


def gray_levels(component: np.ndarray, bound: float) -> np.ndarray:
    """Displacements (H,W) from -bound to bound as gray levels 0 to 255; what is beyond has the last one."""
    return np.rint(np.clip((component + bound) * (255 / (2 * bound)), 0, 255)).astype(np.uint8)


class GrayFlow:
    """FOLDER/flow_x_00001.jpg and flow_y_00001.jpg, in place of inference.results.Results.

    Pairs are counted from 1 without a gap, whatever their frames are called, as the programs ask for each number.
    `place` gives the number, from 0, of the pair that is being written; skipped pairs before it get its flow too.
    """

    def __init__(self, folder: Path, bound: float = BOUND, place: Callable[[], int] = int) -> None:
        self.folder, self.bound = folder, bound
        self.count, self.place = 0, place

    def write_forward(self, name: str, flow12: np.ndarray) -> None:
        """Write the flow (H,W,2) of the next pair."""
        for number in range(self.count + 1, max(self.place(), self.count) + 2):
            for axis, letter in enumerate("xy"):
                write_image(self.folder / f"flow_{letter}_{number:05d}.jpg", gray_levels(flow12[..., axis], self.bound))
            self.count = number
