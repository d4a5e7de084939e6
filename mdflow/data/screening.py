"""Curation's rules for one pair at a time: between blank frames, or across a cut, there is no flow to find."""

import cv2
import numpy as np

from mdflow.data.curation.curate import Rules
from mdflow.data.curation.small_things import contrast_of
from mdflow.data.curation.survey import largest_change, shrink
from mdflow.data.cuts import compare_frames
from mdflow.data.sample import Sample

RULES = Rules()


def small_grays(pair: Sample) -> list[np.ndarray]:
    """Both frames as curation compares them."""
    return [shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)) for image in (pair.image1, pair.image2)]


def has_flow(pair: Sample, moving: bool = False) -> bool:
    """Whether a pair has no blank frame and no cut; `moving`: nor one frame twice."""
    grays = small_grays(pair)
    contrast = min(contrast_of(cv2.blur(gray, (3, 3))) for gray in grays)  # blurred, or a covered lens's noise counts
    if contrast < RULES.blank or (moving and largest_change(*grays) < RULES.same):
        return False
    return not compare_frames(pair.image1, pair.image2).is_cut
