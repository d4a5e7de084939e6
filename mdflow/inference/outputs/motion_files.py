"""Motion as programs for film and effects read it: OpenEXR files with the layers of Nuke.

Nuke counts y from the bottom, and a frame's file has the motion to the next frame and to the one before
(learn.foundry.com: VectorGenerator, STMap).
"""

from collections.abc import Sequence
from importlib.util import find_spec
from itertools import pairwise
from pathlib import Path

import numpy as np

from mdflow.data.decoding.exr import openexr, write_exr
from mdflow.ops.directions import BothDirections, JudgedDirections
from mdflow.system.storage import new_file


class MotionFiles:
    """FOLDER/NAME.exr for every frame: forward.u/v and backward.u/v in pixels, occlusion.forward and .backward,
    and how likely the motion is right, confidence.forward and .backward.

    `names`: of all frames, in order. `half`: floats of 16 bits, exact to a 16th of a pixel up to 128. Occlusion is 1
    where the other frame hides a pixel. The first frame of a sequence has no motion backward, the last one none
    forward: those are 0, and occluded.
    """

    def __init__(self, folder: Path, names: Sequence[str], half: bool = False) -> None:
        openexr()  # before the work, not after
        self.folder, self.kind = folder, np.float16 if half else np.float32
        self.following = dict(pairwise(names))
        self.waiting: tuple[str, dict[str, np.ndarray]] | None = None

    def write(self, name: str, both: BothDirections) -> None:
        """Take the motion between a frame and the next."""
        if self.waiting and self.waiting[0] != name:
            self.close()
        forward, backward = layers("forward", both), layers("backward", both)
        self._write(name, forward | (self.waiting[1] if self.waiting else without_motion(backward)))
        self.waiting = self.following[name], backward

    def close(self) -> None:
        """Write the last frame of a sequence."""
        if self.waiting:
            name, backward = self.waiting
            self.waiting = None
            forward = {key.replace("backward", "forward"): one for key, one in backward.items()}
            self._write(name, without_motion(forward) | backward)

    def _write(self, name: str, channels: dict[str, np.ndarray]) -> None:
        write_exr(new_file(self.folder / name, ".exr"), {key: one.astype(self.kind) for key, one in channels.items()})


def layers(direction: str, both: BothDirections) -> dict[str, np.ndarray]:
    """The channels of the motion forward from frame 1, or backward from frame 2; y is counted from the bottom."""
    forward = direction == "forward"
    flow, visible = (both.flow12, both.visible1) if forward else (both.flow21, both.visible2)
    found = {f"{direction}.u": flow[..., 0], f"{direction}.v": -flow[..., 1], f"occlusion.{direction}": 1.0 - visible}
    if isinstance(both, JudgedDirections) and find_spec("torch"):
        found[f"confidence.{direction}"] = both.confidence1 if forward else both.confidence2
    return found


def without_motion(channels: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
    """The same channels where there is no frame to move to: all is hidden, and nothing sure."""
    return {key: np.full_like(one, key.startswith("occlusion")) for key, one in channels.items()}


def write_stmap(folder: Path, name: str, flow12: np.ndarray) -> None:
    """Write FOLDER/NAME.exr: where each pixel of frame 1 lies in frame 2, for Nuke's STMap.

    R and G are x and y from 0 to 1, from the lower left corner: the node warps frame 2 onto frame 1 by them.
    """
    height, width = flow12.shape[:2]
    rows, columns = np.indices((height, width), np.float32)
    x = (columns + flow12[..., 0] + 0.5) / width
    y = 1 - (rows + flow12[..., 1] + 0.5) / height
    write_exr(new_file(folder / name, ".exr"), {"R": x, "G": y, "B": np.zeros_like(x)})
