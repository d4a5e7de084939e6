"""Curation's rules for one pair at a time: between blank frames, or across a cut, there is no flow to find."""

import cv2
import numpy as np

from mdflow.data.curation.curate import Rules
from mdflow.data.curation.small_things import contrast_of
from mdflow.data.curation.survey import Survey, compare, shrink
from mdflow.data.sample import Dataset, Sample

RULES = Rules()
AROUND = -2, -1, 1, 2  # the pairs that say what is usual at a place: noise and fast motion leave much unexplained too


def small_grays(pair: Sample) -> list[np.ndarray]:
    """Both frames as curation compares them."""
    return [shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)) for image in (pair.image1, pair.image2)]


def surveyed(pair: Sample) -> Survey:
    """Curation's figures of a pair. The contrast is that of blurred frames, or a covered lens's noise would count."""
    one, two = small_grays(pair)
    survey = Survey(*np.zeros((5, 1)))
    survey.spread[0] = min(contrast_of(cv2.blur(gray, (3, 3))) for gray in (one, two))
    flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_FAST).calc(one, two, None)  # type: ignore[call-overload]
    compare(survey, 0, one, two, flow)
    return survey


def has_flow(pair: Sample, video: Dataset, place: int, moving: bool = False) -> bool:
    """Whether the pair at a place of a video has no blank frame and no cut; `moving`: nor one frame twice."""
    survey = surveyed(pair)
    if survey.spread[0] < RULES.blank or (moving and survey.change[0] < RULES.same):
        return False
    if survey.residual[0] <= RULES.cut:
        return True
    around = [surveyed(video[place + away]).residual[0] for away in AROUND if 0 <= place + away < len(video)]
    return not around or bool(survey.residual[0] <= RULES.cut_ratio * np.median(around))
