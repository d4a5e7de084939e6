"""What is said where a network with a binning meets frames, which may be smaller than those it learned from."""

import os
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from mdflow.kernels.building import CORE

SHORTEST = 256  # pixels of the shorter side, below which no run bins its video
IN_PYTHON = "open the weights by teachers.load('fastflownet', FILE, binning=1)"
BY_OPTION = "give --option binning=1"
BY_EXPORT = "export the weights with --option binning=1"

_pauses: list[None] = []  # of the whole process, since validation runs in several threads


def meant_for(binning: int) -> str:
    """The sentence that names a binning."""
    least = binning * SHORTEST
    return f"The network has a binning of {binning}, for frames whose shorter side has {least} pixels or more."


def too_few_pixels(binning: int, size: Sequence[int], remedy: str) -> str | None:
    """The warning for frames of a size (height, width), if the binning leaves too little of them."""
    if binning == 1 or min(size) >= binning * SHORTEST:
        return None
    height, width = size
    return (
        f"A binning of {binning} leaves {height // binning}x{width // binning} pixels of frames of {height}x{width}, "
        f"so the flow may be far less accurate. It is meant for a shorter side of {binning * SHORTEST} pixels or more; "
        f"for smaller frames {remedy}."
    )


def _to_caller(sentence: str) -> None:
    warnings.warn(sentence, skip_file_prefixes=(str(Path(__file__).parents[1]) + os.sep, str(CORE / "python")))


@dataclass
class Watch:
    """Says the first thing that is wrong with a predictor's binning, and then nothing more.

    `unused`: the warning that the weights have a binning which does not run.
    """

    remedy: str = IN_PYTHON
    unused: str | None = None
    say: Callable[[str], object] = _to_caller
    has_said: bool = False

    def __call__(self, binning: int, size: Sequence[int]) -> None:
        """Look at the frames that the network is about to get."""
        if not (self.has_said or _pauses) and (sentence := self.unused or too_few_pixels(binning, size, self.remedy)):
            self.has_said = True
            self.say(sentence)


@contextmanager
def unwatched() -> Iterator[None]:
    """Within, no predictor warns of its binning: the frames are not the user's, or the caller has warned already."""
    _pauses.append(None)
    try:
        yield
    finally:
        _pauses.pop()
