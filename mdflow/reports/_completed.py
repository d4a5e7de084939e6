"""The picture that shows which pseudo-labels the whole video has completed."""

from collections.abc import Iterable

import cv2
import numpy as np

from mdflow.data._completion.labels import Completed, Source
from mdflow.data.sample import Sample
from mdflow.evaluation.examine import shrunk
from mdflow.inference.outputs.visualize import flow_to_colour, panel, typical_speed

TITLES = ["frame", "from the pair alone", "added by the video", "completed"]
TINTS = {Source.GROUND: (255, 140, 0), Source.FRAME_BEFORE: (0, 110, 255), Source.BONNET: (0, 200, 80)}


def completed_picture(examples: Iterable[tuple[Sample, Completed]]) -> np.ndarray:
    """A row for each labelled pair with its completed labels. These are black where the video does not decide."""
    rows = []
    for pair, labels in examples:
        tinted, scale = pair.image1.copy(), typical_speed(labels.flow)
        for source, colour in TINTS.items():
            tinted[labels.source == source] = colour
        own = flow_to_colour(np.asarray(pair.flow12), scale)
        completed = flow_to_colour(labels.flow, scale, labels.source != Source.NONE)
        rows.append([shrunk(pair.image1), own, cv2.addWeighted(pair.image1, 0.5, tinted, 0.5, 0), completed])
    return panel(rows, [TITLES] * len(rows))
