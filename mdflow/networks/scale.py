"""FastFlowNet's input scale: how much smaller than the video's frames are those that its encoder sees.

A file of weights stores the scale as two numbers, or else a `seen_side`, from which `Scale.for_side` gives them. A
distillation takes that of the preset which it trains for.
"""

from typing import NamedTuple, Self

LARGE = 720 * 1280  # pixels: in frames of so many a motion of 100 px was not found any more
BINNINGS = 1, 2, 4, 8
STRIDES = {1: 64, 2: 32, 4: 64}  # for each shrink; so the coarse levels of shrunk frames may be odd


class Scale(NamedTuple):
    """The frames are first binned for the whole network. Its encoder then sees them shrunk, and its head does not."""

    binning: int = 1
    shrink: int = 1

    @classmethod
    def for_side(cls, shorter_side: int, seen_side: int) -> Self:
        """The scale at which the encoder sees at most `seen_side` pixels of a frame's shorter side."""
        binning = next((one for one in BINNINGS if shorter_side <= 2 * one * seen_side), BINNINGS[-1])
        return cls(binning, 1 if shorter_side <= seen_side else 2)

    @property
    def factor(self) -> int:
        """How many of the video's pixels a side become one for the encoder."""
        return self.binning * self.shrink

    @property
    def stride(self) -> int:
        """What the frames' sides must be multiples of."""
        return self.binning * STRIDES[self.shrink]


FULL = Scale()
