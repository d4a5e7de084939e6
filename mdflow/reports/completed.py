"""The picture that shows which pseudo-labels the whole video has completed."""

from collections.abc import Iterable

import cv2
import numpy as np

from mdflow.evaluation.examine import shrunk
from mdflow.inference.outputs.visualize import flow_to_colour, panel, typical_speed
from mdflow.labels.labels import FORWARD, LabelledPair, Origin

TITLES = ["frame", "from the pair alone", "added by the video", "completed"]
TINTS = {
    Origin.GROUND: (255, 140, 0),
    Origin.FRAME_BEFORE: (0, 110, 255),
    Origin.CAMERA: (0, 200, 80),
    Origin.PRESET: (200, 0, 200),
}


def completed_picture(examples: Iterable[LabelledPair]) -> np.ndarray:
    """A row for each labelled pair with its completed labels. These are black where the video does not decide."""
    rows = []
    for pair in examples:
        image, labels = pair.images[1], pair.labels[FORWARD]
        tinted, scale = image.copy(), typical_speed(labels.flow)
        for origin, colour in TINTS.items():
            tinted[labels.origin == origin] = colour
        own = flow_to_colour(pair.flows[FORWARD], scale)
        completed = flow_to_colour(labels.flow, scale, labels.valid())
        rows.append([shrunk(image), own, cv2.addWeighted(image, 0.5, tinted, 0.5, 0), completed])
    return panel(rows, [TITLES] * len(rows))
