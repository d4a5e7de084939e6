"""The line by which `predict` says that its video is a drive, whose road no preset sees."""

from collections import deque
from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np
from tqdm import tqdm

if TYPE_CHECKING:
    from mdflow.distillation.drives.road_network import RoadNetwork

LOOKS, NEEDED = 6, 2  # pairs of a command that are looked at, and those in which the camera must travel
APART, APART_IN_PIPE = 3, 100  # pairs between two looks: at least, and in a video of unknown length
NOTICE = (
    "This video is a drive, and a preset reads its road as standing: give --network fastflownet=roads instead, or "
    "train on it by `mdflow distill`."
)


class DriveNotice:
    """Sees the pairs as they are predicted, and looks at a few that are spread over the first clip or clips."""

    def __init__(self) -> None:
        self.frames: deque[np.ndarray] = deque(maxlen=3)
        self.found: list[bool] = []

    @cached_property
    def network(self) -> "RoadNetwork":
        """Opened at the first look."""
        from mdflow.distillation.drives.road_network import RoadNetwork

        return RoadNetwork()

    def __call__(self, image1: np.ndarray, image2: np.ndarray, number: int, count: int | None) -> None:
        """Take the pair of a number, from 1 on, of a clip with so many."""
        if len(self.found) == LOOKS or sum(self.found) == NEEDED:
            return
        if not (self.frames and np.array_equal(self.frames[-1], image1)):
            self.frames = deque([image1], 3)
        self.frames.append(image2)
        if number % (max(count // LOOKS, APART) if count else APART_IN_PIPE) == 0:
            self.look()

    def look(self) -> None:
        """Look at the last pair. Only this needs PyTorch, so a single pair never imports it."""
        from mdflow.distillation.drives.road_network import is_large_enough
        from mdflow.distillation.drives.travel import seen_in

        if is_large_enough(self.frames[-1]):
            self.found.append(seen_in(self.network, list(self.frames), len(self.frames) - 2).travels())
            if sum(self.found) == NEEDED:
                tqdm.write(NOTICE)
