"""Curation's rules for one pair at a time: between blank frames, or across a cut, there is no flow to find."""

import cv2
import numpy as np

from mdflow.data.curation.curate import Rules
from mdflow.data.curation.small_things import contrast_of
from mdflow.data.curation.survey import largest_change, residual_of, shrink
from mdflow.data.sample import Dataset, Sample

RULES = Rules()
AROUND = -2, -1, 1, 2  # the pairs that say what is usual at a place: noise and fast motion leave much unexplained too


def small_grays(pair: Sample) -> list[np.ndarray]:
    """Both frames as curation compares them."""
    return [shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)) for image in (pair.image1, pair.image2)]


def residual(one: np.ndarray, two: np.ndarray) -> float:
    """What DIS cannot explain between two small frames, as curation measures it."""
    flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_FAST).calc(one, two, None)  # type: ignore[call-overload]
    return residual_of(one, two, flow)


def has_flow(pair: Sample, video: Dataset, place: int, moving: bool = False) -> bool:
    """Whether the pair at a place of a video has no blank frame and no cut; `moving`: nor one frame twice."""
    grays = small_grays(pair)
    contrast = min(contrast_of(cv2.blur(gray, (3, 3))) for gray in grays)  # blurred, or a covered lens's noise counts
    if contrast < RULES.blank or (moving and largest_change(*grays) < RULES.same):
        return False
    if (own := residual(*grays)) <= RULES.cut:
        return True
    around = [residual(*small_grays(video[place + away])) for away in AROUND if 0 <= place + away < len(video)]
    return not around or bool(own <= RULES.cut_ratio * np.median(around))
