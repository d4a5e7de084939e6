"""Pseudo-labels with the origin of each pixel's label, and the pair of frames that carries them through the stages."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from enum import IntEnum
from typing import NamedTuple, Self

import numpy as np

from mdflow.data.sample import CompletedSample, Sample
from mdflow.labels.drives.ego_motion import Motion
from mdflow.labels.drives.road_network import View

BothWays = Callable[[np.ndarray, np.ndarray], tuple[np.ndarray, np.ndarray]]  # two frames' flow, and the backward one
Direction = tuple[int, int]  # the numbers of the frames from which and to which a flow leads
FORWARD, BACKWARD = (1, 2), (2, 1)


class Origin(IntEnum):
    """Where a pixel's label comes from.

    CAMERA: it is fixed to the camera, as a bonnet is. PRESET: the default preset's last step. NONE: it has no label.
    UNCHECKED: a strong network's flow that leaves the frame.
    """

    PAIR, FRAME_BEFORE, GROUND, CAMERA, PRESET, NONE, UNCHECKED = range(7)


class Labels(NamedTuple):
    """A frame's flow (H,W,2), and the `Origin` (H,W) of each of its vectors."""

    flow: np.ndarray
    origin: np.ndarray

    def valid(self) -> np.ndarray:
        """The mask of the pixels that have a label."""
        return np.asarray(self.origin != Origin.NONE)

    def own(self) -> np.ndarray:
        """The mask of the labels that come from the pair's own two frames."""
        return np.asarray(self.origin == Origin.PAIR)

    def added(self) -> np.ndarray:
        """The mask of the labels that a stage has added."""
        return self.valid() & ~self.own()

    def replaced(self, mask: np.ndarray, flow: np.ndarray | float, origin: Origin) -> Labels:
        """The labels with another flow and origin within a mask (H,W)."""
        mixed = np.where(mask[..., None], flow, self.flow).astype(np.float32)
        return Labels(mixed, np.where(mask, np.uint8(origin), self.origin))

    def without(self, mask: np.ndarray) -> Labels:
        """The labels without those within a mask (H,W)."""
        return Labels(self.flow, np.where(mask, np.uint8(Origin.NONE), self.origin))


@dataclass(frozen=True)
class LabelledPair:
    """What a source makes and a stage changes. The pair's frames have the numbers 1 and 2.

    `images`: (H,W,3) uint8, with the frames 0 and 3 around the pair if they are known.
    `flows`: (H,W,2), as they were estimated; no stage changes one. `both_ways` estimates those between other frames.
    `labels`: FORWARD, and BACKWARD if the source has that direction.
    Unless a travelling camera stands, a stage adds the road network's `views`, the probability (h,w) that a cell is
    `fixed` to the camera, and the camera's `motion` from frame 1 to frame 2 if that is known.
    """

    name: str
    images: Mapping[int, np.ndarray]
    flows: Mapping[Direction, np.ndarray]
    labels: Mapping[Direction, Labels]
    both_ways: BothWays | None = None
    views: Mapping[Direction, View] = field(default_factory=dict)
    fixed: np.ndarray | None = None
    motion: Motion | None = None

    @classmethod
    def of(cls, pair: Sample, image3: np.ndarray | None = None, both_ways: BothWays | None = None) -> Self:
        """A sample's flows as its labels. Its `image0` and `image3` count if they have the pair's size."""
        given = enumerate([pair.image0, pair.image1, pair.image2, image3])
        images = {number: one for number, one in given if one is not None and one.shape == pair.image1.shape}
        flows, labels = {}, {}
        for direction, flow, valid in (FORWARD, pair.flow12, pair.valid1), (BACKWARD, pair.flow21, pair.valid2):
            if flow is not None:
                own = Labels(flow, np.full(flow.shape[:2], Origin.PAIR, np.uint8))
                flows[direction], labels[direction] = flow, own if valid is None else own.without(~valid)
        return cls(pair.name, images, flows, labels, both_ways)

    @property
    def clip(self) -> str:
        """The name of the video file or folder of frames that the pair comes from."""
        return self.name.rpartition("/")[0]

    def with_labels(self, direction: Direction, labels: Labels) -> Self:
        """The pair with other labels in one direction."""
        return replace(self, labels={**self.labels, direction: labels})

    def sample(self) -> Sample:
        """The pair as a dataset would give it. It also marks the added labels, if there are any."""
        forward, backward = self.labels[FORWARD], self.labels.get(BACKWARD)
        pair = Sample(self.name, self.images[1], self.images[2], forward.flow, forward.valid())
        pair = replace(pair, flow21=backward.flow, valid2=backward.valid()) if backward else pair
        if not any(labels.added().any() for labels in self.labels.values()):
            return pair
        return CompletedSample(**vars(pair), added1=forward.added(), added2=backward.added() if backward else None)


Stage = Callable[[LabelledPair], LabelledPair]
