"""Whole stretches of a video that training does not see: a pair between two trained ones would flatter it."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from mdflow.data.previous import before
from mdflow.data.sample import Dataset

SHARE = 10  # one in so many pairs is held out
STRETCHES, LONGEST = 4, 64  # at most, and the pairs of each
PAIRS_A_STRETCH = 25  # a video gets one for each so many pairs: a single one may hold only its calmest second
FEWEST_SHOTS, SHOTS_A_SHOT = 3, 3.5  # from so many shots on, one in so many is held out whole
MIDDLES = 8, 6, 10, 4, 12, 2, 14, 1, 15  # where a stretch is tried, in sixteenths of its part of the video


class Split(NamedTuple):
    """The places of the pairs to learn from, and of those to validate on."""

    training: Sequence[int]
    held_out: Sequence[int]


def split(video: Dataset, is_fit: Callable[[int], bool] = lambda _: True, longest: int = LONGEST) -> Split:
    """Stretches at equal distances, and what shares no frame with them; all pairs twice if they are few.

    A stretch moves aside from places that are not fit to validate on.
    """
    count = min(max(len(video) // PAIRS_A_STRETCH, 1), STRETCHES)
    length = min(max(len(video) // (SHARE * count), 1), longest)
    starts, probes = [], sorted({0, length // 2, length - 1})
    for number in range(count):
        tried = [max(((16 * number + middle) * len(video) // (8 * count) - length) // 2, 0) for middle in MIDDLES]
        starts.append(next((start for start in tried if all(is_fit(start + one) for one in probes)), tried[0]))
    held_out = [start + step for start in starts for step in range(length)]
    training = apart_from(video, held_out)
    return Split(training, held_out) if 2 * len(training) >= len(video) else Split(*[range(len(video))] * 2)


def split_by_shots(video: Dataset, shots: Sequence[range], longest: int = LONGEST) -> Split | None:
    """The middles of a few whole shots, and all other shots to learn from; None if there are too few for that.

    Other frames of a trained shot would not show what a network has forgotten of other scenes.
    """
    if len(shots) < FEWEST_SHOTS:
        return None
    count = min(round(len(shots) / SHOTS_A_SHOT), STRETCHES)
    chosen = [shots[(2 * number + 1) * len(shots) // (2 * count)] for number in range(count)]
    training = apart_from(video, [place for shot in chosen for place in shot])
    held_out = [place for shot in chosen for place in shot[max(len(shot) - longest, 0) // 2 :][:longest]]
    return Split(training, held_out) if 2 * len(training) >= len(video) else None


def apart_from(video: Dataset, held_out: Sequence[int]) -> list[int]:
    """The places of the pairs that share no frame with these, at any frame step."""
    step = max((place - found for place in held_out if (found := before(video, place)) is not None), default=1)
    near = {place + way * away for place in held_out for way in (-1, 1) for away in (0, 1, step)}
    return [place for place in range(len(video)) if place not in near]
