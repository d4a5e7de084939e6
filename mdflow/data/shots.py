"""The clips of a video, and the shots into which cuts divide them."""

from itertools import pairwise

from mdflow.data.cuts import compare_frames
from mdflow.data.previous import before
from mdflow.data.sample import Dataset

SEARCHED, SEARCHED_PIXELS = 1500, 4e8  # the most pairs, and their pixels, that are read to find cuts; seconds of a core
FEWEST = 3  # pairs of a shot


def shots_of(video: Dataset) -> list[range]:
    """The places of each shot. Cuts are looked for only in a short video, whose training would see most shots."""
    starts = {place for place in range(len(video)) if before(video, place) is None}
    if len(video) < FEWEST * len(starts):  # loose pairs
        return []
    if len(video) <= min(SEARCHED, SEARCHED_PIXELS / video[0].image1[..., 0].size):
        pairs = map(video.__getitem__, range(len(video)))
        starts |= {end for end, pair in enumerate(pairs, 1) if compare_frames(pair.image1, pair.image2).is_cut}
    return [range(*ends) for ends in pairwise(sorted({*starts, len(video)})) if ends[1] - ends[0] >= FEWEST]
