"""Which pairs of a footage are wanted: from one moment to another, how far apart, and how often."""

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from itertools import accumulate

from mdflow.errors import InputError


@dataclass(frozen=True)
class Choice:
    """A pair begins at each `every`th frame of those from `first` to before `end`, and has its second `step` later."""

    first: int = 0
    end: int | None = None
    step: int = 1
    every: int = 1

    def begins(self, number: int) -> bool:
        """Whether a pair begins at a frame, if there are enough after it."""
        before_end = self.end is None or number < self.end - self.step
        return self.first <= number and before_end and (number - self.first) % self.every == 0

    def firsts(self, count: int, starts: Collection[int]) -> list[bool]:
        """Whether a pair begins there, for each of `count` frames; none leads into the films that `starts` begin."""
        films = list(accumulate(number in starts for number in range(count)))
        return [
            self.begins(number) and number + self.step < count and films[number] == films[number + self.step]
            for number in range(count)
        ]


def parse_moment(text: str) -> int | float:
    """The number of a frame, or seconds as a float: 120, or 4.8s, 0:04.8, 1:02:30."""
    if text.isdecimal():
        return int(text)
    match = re.fullmatch(r"(?:(?:(\d+):)?(\d+):)?(\d+(?:\.\d*)?)s?", text)
    if not match or not (":" in text or text.endswith("s")):
        raise InputError(f"'{text}' is not a frame number or a time; expected for example 120, 4.8s or 1:30.")
    hours, minutes, seconds = (float(part or 0) for part in match.groups())
    return 3600 * hours + 60 * minutes + seconds


def frames_before(
    moment: int | float, names: Sequence[str], seconds: Sequence[float] | None, source: str, at_it_too: bool = False
) -> int:
    """How many frames come before a moment, or before and at it; frames are numbered as their names are.

    Raises InputError for a time where frames have none.
    """
    if isinstance(moment, float):
        if seconds is None:
            raise InputError(
                f"The images of {source} have no times; give the number of a frame in place of {moment:g} s."
            )
        passed = [time - seconds[0] for time in seconds]
    else:
        ends = [re.findall(r"\d+", name)[-1:] for name in names]
        passed = [int(end[0]) for end in ends] if all(ends) else range(len(names))
    end = moment + (1e-6 if at_it_too else -1e-6)
    return next((place for place, time in enumerate(passed) if time > end), len(names))
