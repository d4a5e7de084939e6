"""Curation's rules for one pair at a time: between blank frames, or across a cut, there is no flow to find."""

from collections.abc import Iterator
from itertools import takewhile
from operator import not_

import cv2
import numpy as np

from mdflow.data.curation._small_things import contrast_of
from mdflow.data.curation.curate import Rules
from mdflow.data.curation.survey import Survey, _change, compare, shrink
from mdflow.data.previous import before
from mdflow.data.sample import Dataset, Sample

RULES = Rules()
AROUND = -2, -1, 1, 2  # the pairs that say what is usual at a place: noise and fast motion leave much unexplained too
SHOWN = 16  # times that a frame is shown at most; a picture that stays for longer is of a scene that stands still
JUMP = 4  # times the change of a repeat, and of `Rules.same`, by which a new frame differs at least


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


def is_repeat(pair: Sample, video: Dataset, place: int, changes: dict[int, float]) -> bool:
    """Whether the pair at a place is one frame twice. `changes` keeps what has been measured, by place.

    The picture then stays for a few frames, jumps once, and stays again; or it stays for one pair between two jumps. A
    camera that stands still does neither. A lossy encoder changes a repeat a little.
    """
    changes[place] = _change(*small_grays(pair))
    if changes[place] >= 2 * RULES.same:
        return False

    def jumps(way: int) -> Iterator[bool]:
        for other in range(place + way, place + way * (SHOWN + 1), way):
            if not 0 <= other < len(video) or before(video, max(other, other - way)) is None:
                return
            if other not in changes:
                changes[other] = _change(*small_grays(video[other]))
            yield changes[other] >= JUMP * max(changes[place], RULES.same)

    if all(next(jumps(way), False) for way in (1, -1)):
        return True
    shown, stays_again = 2, False
    for later in map(jumps, (1, -1)):
        shown += sum(1 for _ in takewhile(not_, later))
        if shown > SHOWN:
            return False
        stays_again |= not next(later, True)
    return stays_again
