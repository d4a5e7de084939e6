"""The picture that shows which pseudo-labels the whole video has completed."""

from collections.abc import Iterable

import cv2
import numpy as np

from mdflow.distillation.labels.labels import FORWARD, LabelledPair, Origin
from mdflow.evaluation.by_reference import THINNED, ByReference
from mdflow.evaluation.examine import shrunk
from mdflow.inference.outputs.visualize import flow_to_colour, panel, typical_speed
from mdflow.ops.arrays import length
from mdflow.reports.conclusion import ROAD_MISSED
from mdflow.reports.last_table import Learned

MISSED = 0.5  # share of the ground's flow from which the road counts as not learned
LABELLED = 0.08  # share of a frame with the plane's flow; less is the odd pixels of a road that the frames show well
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


def missed_road(validation: ByReference | None, learned: Learned) -> list[str]:
    """A closing remark if the result misses much of the ground's flow on the held-out pairs."""
    if not (validation and validation.completed):
        return []
    flows = validation.measured(learned.result, learned.fit).flows
    missed = moved = 0.0
    for labels, flow in zip(
        validation.completed[slice(None) if learned.fit == "pad" else validation.few], flows, strict=True
    ):
        plane, ground = labels.flow[THINNED], labels.origin[THINNED] == Origin.GROUND
        ground |= ground.any() & (labels.origin[THINNED] == Origin.PRESET)  # which has found most of a road
        if ground.mean() >= LABELLED:
            missed, moved = missed + length(flow - plane)[ground].sum(), moved + length(plane)[ground].sum()
    if missed <= MISSED * moved:
        return []
    return [f"{ROAD_MISSED}: on held-out pairs the result is off by {missed / moved:.0%} of the ground plane's flow."]
