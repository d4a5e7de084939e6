"""Pauses in a recording whose frames are named by the clock."""

import datetime
from collections.abc import Sequence
from itertools import accumulate, pairwise
from statistics import median_low

JITTER = 0.25  # intervals that differ by less than this share are of one rate
# A pause is longer than so many usual intervals: at a steady rate, at an uneven one, and where the unit is unknown.
STEADY, UNEVEN, UNKNOWN = 1.5, 4, 10
MOST = 1000  # places that a pause takes


def seconds_of(stamps: Sequence[Sequence[str]]) -> list[int] | None:
    """The times of names whose numbers begin with year, month and day; None if they do not tell the frames apart.

    What follows the date is hours, minutes and seconds as far as it can be in all names; else it is a counter.
    """
    digits = ["".join(number.zfill(2) for number in numbers) for numbers in stamps]
    ends = set(accumulate(max(len(number), 2) for number in stamps[0]))
    for length in (14, 12, 10, 8):
        if min(map(len, digits)) < length or (length < 14 and length not in ends):
            continue
        try:
            times = [datetime.datetime.fromisoformat(f"{one[:8]}T{one[8:length]:0<6}") for one in digits]
        except ValueError:
            continue
        seconds = [int((time - times[0]).total_seconds()) for time in times]
        distinct = len(set(seconds))
        return seconds if distinct == len(seconds) or (length == 14 and distinct > 1) else None
    return None


def places_at(times: Sequence[int], in_seconds: bool) -> list[int]:
    """Where frames of these times stand, counted from 0: a pause leaves places free."""
    intervals = [abs(after - before) for before, after in pairwise(times)]
    usual = median_low(intervals or [0])
    steady = 2 * sum(abs(one - usual) <= JITTER * usual for one in intervals) > len(intervals)
    longest = 1 + usual * (UNKNOWN if not in_seconds else STEADY if steady else UNEVEN)  # 1: the names are rounded
    steps = [max(round(one / max(usual, 1)), 2) if one > longest else 1 for one in intervals]
    for first in range(len(intervals) - 2):
        three = intervals[first : first + 3]
        if max(three) <= (1 + JITTER) * min(three):  # no pauses, but a lower rate
            steps[first : first + 3] = 1, 1, 1
    return [0, *accumulate(min(step, MOST) for step in steps)]
