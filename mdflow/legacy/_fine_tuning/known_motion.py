"""Frames of one's own moved by a known motion: an exact measure where there are no labels.

What the frames look like and how fast they move is the footage's; only its edges of motion are missing. So it says
whether a network still finds what it found before.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property

import cv2
import numpy as np

from mdflow.data.augment.camera_motion import CameraMotions
from mdflow.data.sample import Dataset, Sample, spread
from mdflow.evaluation.examine import Examination, errors_of
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side

SMOOTH = 1 / 16  # of the width, the standard deviation with which a flow is evened out
KNOWN, CAMERA = "known", "camera"  # the figures' names


def moved(pair: Sample) -> tuple[Sample, np.ndarray]:
    """Frame 2 moved back by the pair's flow, evened out, and frame 2 itself; that flow, which is exact."""
    assert pair.flow12 is not None  # a labelled pair
    height, width = pair.image2.shape[:2]
    flow = cv2.GaussianBlur(pair.flow12, (0, 0), SMOOTH * width)
    rows, columns = np.indices((height, width), np.float32)
    x, y = columns + flow[..., 0], rows + flow[..., 1]
    image = cv2.remap(pair.image2, x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
    inside = (x >= 0) & (x <= width - 1) & (y >= 0) & (y <= height - 1)
    return Sample(pair.name, image, pair.image2, flow12=flow, valid1=inside), flow


class MovedFrames:
    """A labelled dataset's second frames, moved so: their labels are exact, and can be learned from."""

    name = "moved"

    def __init__(self, labelled: Dataset) -> None:
        self.labelled = labelled

    def __len__(self) -> int:
        return len(self.labelled)

    def __getitem__(self, index: int) -> Sample:
        pair, _ = moved(self.labelled[index])
        return replace(pair, visible1=pair.valid1)


@dataclass(frozen=True)
class KnownMotion:
    """An examination that says too how far off a network is, in pixels, on up to `pairs` frames moved so."""

    examine: Callable[[FlowNetwork], Examination]
    labelled: Dataset
    pairs: int
    figure: str = KNOWN

    @cached_property
    def tests(self) -> list[tuple[Sample, np.ndarray]]:
        """The moved pairs and their flow, made once: that takes longer than a light network does."""
        return list(side_by_side(moved, spread(self.labelled, self.pairs)))

    def __call__(self, network: FlowNetwork) -> Examination:
        """The examination, with one more figure."""
        pairs = (pair for pair, _ in self.tests if pair.known1.any())
        errors = [error[pair.known1].mean() for pair, error in errors_of(network, pairs)]
        found = self.examine(network)
        return replace(found, figures=found.figures | {self.figure: float(np.mean(errors))}) if errors else found


def with_camera(examine: Callable[[FlowNetwork], Examination], film: Dataset, pairs: int, seed: int = 0) -> KnownMotion:
    """The same for a camera's motion, which no labels had: it shows a network that has learned them by heart."""
    return KnownMotion(examine, CameraMotions(film, seed), pairs, CAMERA)
