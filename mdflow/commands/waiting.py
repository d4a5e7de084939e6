"""The clips that `mdflow predict` has still to do, for an early refusal if their results will not fit the disk."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from mdflow.data.reading.footage import Footage, open_footage
from mdflow.data.sample import evenly
from mdflow.errors import InputError

OPENED = 100  # clips that are measured before the first pair; the others count as their mean


class Waiting:
    """`pixels`: of all pairs of the clips that are not taken yet. `choose` selects the pairs of a footage."""

    def __init__(self, choose: Callable[[Footage], object]) -> None:
        self.choose, self.pixels, self.is_checked = choose, 0.0, False
        self.opened: dict[Path, Footage] = {}
        self.shares: dict[Path, float] = {}

    def measure(self, clips: Sequence[Path]) -> None:
        """Take these as the clips to do. What is wrong with one is said when its turn comes."""
        measured = {clips[place]: self.pixels_of(clips[place]) for place in evenly(len(clips), OPENED)}
        mean = sum(measured.values()) / max(len(measured), 1)
        self.shares = dict.fromkeys(clips, mean) | measured
        self.pixels = sum(self.shares.values())

    def pixels_of(self, clip: Path) -> int:
        """Of all its pairs, judged by its first frame."""
        with suppress(InputError):
            footage = self.opened[clip] = open_footage([clip])
            try:
                self.choose(footage)
                return footage.pair_count * int(footage.frames[0][..., 0].size)
            finally:
                getattr(footage.frames, "close", lambda: None)()  # a decoder keeps many frames
        return 0

    def take(self, clip: Path) -> Footage:
        """The footage of a clip whose turn has come, with its pairs chosen."""
        self.pixels -= self.shares.pop(clip, 0)
        footage = self.opened.pop(clip, None) or open_footage([clip])
        self.choose(footage)
        return footage

    def later(self) -> float:
        """The pixels of the waiting clips, once: a later clip's first pair need not be like the others."""
        pixels, self.is_checked = 0 if self.is_checked else self.pixels, True
        return pixels
