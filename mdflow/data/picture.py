"""The part of a frame that has a picture. Black bars, as beside upright video, neither move nor have noise."""

import numpy as np

from mdflow.data.sample import Sample

BLACK, EVEN = 24, 4  # levels: a bar is at most so bright, and varies by at most so much along a row or a column


def picture_of(pair: Sample) -> tuple[slice, slice]:
    """The rows and the columns between a pair's black bars; all, if the frames are black throughout."""

    def between_bars(along: int) -> slice:
        most = np.maximum(pair.image1.max(along), pair.image2.max(along))
        least = np.minimum(pair.image1.min(along), pair.image2.min(along))
        lit = np.flatnonzero(((most > BLACK) | (most - least > EVEN)).any(1))
        return slice(int(lit[0]), int(lit[-1]) + 1) if lit.size else slice(0, len(most))

    return between_bars(1), between_bars(0)
