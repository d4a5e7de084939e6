"""The clips of a video, and the shots into which cuts divide them."""

from collections.abc import Callable
from itertools import pairwise

import cv2

from mdflow.data.previous import before
from mdflow.data.sample import Dataset, Sample

SEARCHED, SEARCHED_PIXELS = 1500, 4e8  # the most pairs, and their pixels, that are read to find cuts; seconds of a core
THUMBNAIL = 32, 18  # width and height
ALIKE = 0.8  # the correlation of two thumbnails from which no cut lies between them
FEWEST = 3  # pairs of a shot


def shots_of(video: Dataset, has_flow: Callable[[int], bool]) -> list[range]:
    """The places of each shot. Cuts are looked for only in a short video, whose training would see most shots.

    `has_flow` says whether the pair at a place has no cut. It is slow, and so is asked only where the frames differ.
    """
    starts = {place for place in range(len(video)) if before(video, place) is None}
    if len(video) < FEWEST * len(starts):  # loose pairs
        return []
    if len(video) <= min(SEARCHED, SEARCHED_PIXELS / video[0].image1[..., 0].size):
        starts |= {place + 1 for place in range(len(video)) if not is_alike(video[place]) and not has_flow(place)}
    return [range(*ends) for ends in pairwise(sorted({*starts, len(video)})) if ends[1] - ends[0] >= FEWEST]


def is_alike(pair: Sample) -> bool:
    """Whether the two frames show about the same."""
    step = max(len(pair.image1) // (4 * THUMBNAIL[1]), 1)
    one, two = (
        cv2.resize(image[::step, ::step], THUMBNAIL, interpolation=cv2.INTER_AREA)
        for image in (pair.image1, pair.image2)
    )
    return bool(cv2.matchTemplate(one, two, cv2.TM_CCOEFF_NORMED)[0, 0] >= ALIKE)
