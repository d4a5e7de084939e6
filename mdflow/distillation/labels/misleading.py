"""The stage that takes the default preset's flow where its last step has learned that the frames mislead.

Compressed asphalt matches best where it stands. Pseudo-labels from matching alone would so teach a network to lose a
road that it sees, in a drive that the run has not recognised as one.
"""

import cv2
import numpy as np

from mdflow.distillation.labels.labels import LabelledPair, Origin
from mdflow.inference.core.contexts import Contexts
from mdflow.inference.core.preset import built_in_plan
from mdflow.inference.presets import DEFAULT
from mdflow.ops.arrays import length

APART, APART_SHARE = 1.0, 0.2  # two flows differ from so many pixels on, plus this share of the preset's length
NARROWEST = 17  # pixels a side of an area in which they differ; along motion boundaries any two flows do
LEAST = 0.02  # share of a frame, below which such areas count as none


class FromPreset:
    """Replaces labels in large areas where the preset's flow differs from them, and from its own before the last step.

    The second condition leaves the labels alone wherever matching decides, since they may be better than the preset's.
    """

    def __init__(self) -> None:
        self.whole, self.matching = Contexts("still"), Contexts("still")

    def __call__(self, pair: LabelledPair) -> LabelledPair:
        for (start, end), labels in pair.labels.items():
            images = pair.images[start], pair.images[end]
            (preset,) = self.whole(built_in_plan(DEFAULT), images, ["flow"])
            taken = differs(preset, labels.flow)
            if taken.any():
                taken &= differs(preset, *self.matching(built_in_plan(DEFAULT, last=False), images, ["flow"]))
            if taken.mean() >= LEAST:
                pair = pair.with_labels((start, end), labels.replaced(taken, preset, Origin.PRESET))
        return pair


def differs(preset: np.ndarray, other: np.ndarray) -> np.ndarray:
    """The mask (H,W) of the wide areas in which another flow (H,W,2) differs from the preset's."""
    apart = length(preset - other) > APART + APART_SHARE * length(preset)
    return cv2.morphologyEx(apart.view(np.uint8), cv2.MORPH_OPEN, np.ones((NARROWEST, NARROWEST), np.uint8)) > 0
