"""How long the pairs of a film last where its frames are not evenly spaced: a camera drops some, a phone slows down."""

import numpy as np

JITTER = 0.12  # of the usual gap: what the clocks of containers round away
SECONDS_IN = {
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), 1.0),
    **dict.fromkeys(("ms", "msec", "millisecond", "milliseconds"), 1e-3),
    **dict.fromkeys(("us", "usec", "µs", "μs", "µsec", "microsecond", "microseconds"), 1e-6),
    **dict.fromkeys(("ns", "nsec"), 1e-9),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), 60.0),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), 3600.0),
    **dict.fromkeys(("d", "day", "days"), 86400.0),
}


def rounding(gap: float) -> float:
    """The seconds by which even frames may seem to be off; Matroska counts milliseconds."""
    return max(JITTER * gap, min(1.01e-3, 0.4 * gap))


def differ(gaps: np.ndarray, usual: float) -> np.ndarray:
    """Which times between frames are not the usual one; a gap of 0 says nothing."""
    return (np.abs(gaps - usual) > rounding(usual)) & (gaps > 0)


def usual_gap(gaps: np.ndarray) -> float:
    """The time between most frames; 0 where none is known."""
    known = np.sort(gaps[gaps > 0])
    return float(known[~differ(known, known[(len(known) - 1) // 2])].mean()) if len(known) else 0.0


def shortest_gap(gaps: np.ndarray) -> float:
    """The time between frames at their highest steady rate; 0 where none is known."""
    known = gaps[gaps > 0]
    if not differ(known, usual_gap(known)).any():
        return usual_gap(known)
    return float(known[~differ(known, np.quantile(known, 0.1, method="lower"))].mean())


def gap_meant(gaps: np.ndarray, interval: float) -> float:
    """The time in a file that a person's `interval` between frames stands for, both in seconds.

    It is that very time where the file's clock is the camera's, and the usual gap in slow motion and time lapse.
    """
    known, usual = gaps[gaps > 0], usual_gap(gaps)
    if not differ(known, usual).any():
        return usual
    among = (1 - JITTER) * known.min() <= interval <= (1 + JITTER) * max(known.mean(), usual)
    return interval if among or differ(known, interval).mean() < 0.8 else usual


def unevenness(gaps: np.ndarray) -> list[str]:
    """A sentence if the frames are not evenly spaced."""
    usual = usual_gap(gaps)
    others = gaps[differ(gaps, usual)]
    if not len(others):
        return []
    span = " to ".join(dict.fromkeys(f"{gap:.3g}" for gap in (others.min(), others.max())))
    return [
        f"The frame times are uneven: {len(others)} of {len(gaps)} gaps last {span} s, the others {usual:.3g} s. "
        "Flow is the motion from one frame to the next, however long that took."
    ]
