"""The stage that keeps pseudo-labels from falling behind the default preset, with which a training starts.

The refiner's flow has sharper edges than the default's, and sees through rain and snow. But it goes by matching alone:
compressed asphalt matches best where it stands, noise matches anywhere, and small things are lost. So the default's
flow stays wherever it is sure and the two differ, and its last step then weighs what is left against it.
"""

import cv2
import numpy as np

from mdflow.inference.core.contexts import Contexts
from mdflow.inference.core.preset import built_in_plan, shipped
from mdflow.inference.presets import DEFAULT
from mdflow.kernels import core_library
from mdflow.labels.labels import LabelledPair, Labels, Origin
from mdflow.networks.head import HEAD
from mdflow.ops.arrays import length
from mdflow.ops.last_step_evidence import CELL
from mdflow.stored.shipped import PRESET_NETWORK

SURE, DIFFERENT = 0.25, 0.5  # the default's flow stays from this confidence on, where the other is so many pixels off
APART, APART_SHARE = 1.0, 0.2  # a label was replaced if it moved by so many pixels, plus this share of its new length
NARROWEST = 17  # pixels a side of a replaced area; along motion boundaries any two flows differ
LEAST = 0.02  # share of a frame, below which such areas count as none


class WithDefault:
    """Corrects labels by the default's flow. Wide areas that change count as added, since there the frames mislead.

    The ground of a drive whose motion is not known gets the default's flow, so that training leaves it as it is.
    """

    def __init__(self) -> None:
        self.contexts = Contexts("still")
        self.last_step = shipped(PRESET_NETWORK).get_submodule(HEAD).last().packed()

    def __call__(self, pair: LabelledPair) -> LabelledPair:
        for (start, end), labels in pair.labels.items():
            default, flow = self.both_flows(pair.images[start], pair.images[end], labels.flow)
            if pair.views and not pair.motion:
                labels = labels.replaced(~labels.valid(), default, Origin.PRESET)
            flow = np.where(labels.own()[..., None], flow, labels.flow)
            taken = differs(flow, labels.flow)
            origin = np.where(taken & (taken.mean() >= LEAST), np.uint8(Origin.PRESET), labels.origin)
            pair = pair.with_labels((start, end), Labels(flow, origin))
        return pair

    def both_flows(self, image1: np.ndarray, image2: np.ndarray, flow: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """The default's flow (H,W,2) between two frames (H,W,3), and the given flow as that corrects it."""
        default, confidence = self.contexts(built_in_plan(DEFAULT), [image1, image2], ["flow", "confidence"])
        frames = [cv2.cvtColor(image, cv2.COLOR_RGB2RGBA) for image in (image1, image2)]
        padded = np.pad(default, [(0, -side % CELL) for side in confidence.shape] + [(0, 0)], "edge")
        coarse = cv2.resize(padded, None, fx=1 / CELL, fy=1 / CELL, interpolation=cv2.INTER_AREA) / CELL
        stays = (confidence > SURE) & (length(flow - default) > DIFFERENT)
        planes = [np.moveaxis(one, 2, 0).copy() for one in (np.where(stays[..., None], default, flow), coarse)]
        result = np.empty_like(planes[0])
        core_library.call("last", [*frames, *planes, self.last_step, result], [*confidence.shape, 1, CELL, True])
        return default, np.moveaxis(result, 0, 2).copy()


def differs(flow: np.ndarray, other: np.ndarray) -> np.ndarray:
    """The mask (H,W) of the wide areas in which two flows (H,W,2) differ."""
    apart = length(flow - other) > APART + APART_SHARE * length(flow)
    return cv2.morphologyEx(apart.view(np.uint8), cv2.MORPH_OPEN, np.ones((NARROWEST, NARROWEST), np.uint8)) > 0
