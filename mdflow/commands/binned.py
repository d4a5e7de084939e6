"""How the commands name a network's binning, and warn where it leaves too few pixels."""

import sys
from collections.abc import Iterable, Sequence
from typing import Any

from tqdm import tqdm

from mdflow.inference.binned import BY_OPTION, IN_PYTHON, meant_for, too_few_pixels

BY_WEIGHTS = "take weights without a binning"  # for the commands that have no --option


def warn(sentence: str) -> None:
    """Print a warning, above any progress bar."""
    tqdm.write(f"Warning: {sentence}", sys.stderr)


def announce(predictor: Any, remedy: str = BY_OPTION, name: str = "") -> None:
    """Name the binning of a predictor or an exported file, and let its later warning be a printed line.

    `name` tells one of several networks from the others.
    """
    watch, prefix = predictor._watch, f"{name}: " * bool(name)
    watch.say = lambda sentence: warn(prefix + sentence)
    watch.remedy = remedy if watch.remedy == IN_PYTHON else watch.remedy
    if predictor._binning > 1:
        print(prefix + meant_for(predictor._binning), file=sys.stderr if name else sys.stdout, flush=True)


def say_binning(binning: int, sizes: Iterable[Sequence[int]], remedy: str = BY_OPTION) -> None:
    """Name a binning, and warn if it leaves too little of the smallest of the frames' sizes (height, width)."""
    if binning > 1:
        print(meant_for(binning), flush=True)
        if (smallest := min(sizes, key=min, default=None)) and (sentence := too_few_pixels(binning, smallest, remedy)):
            warn(sentence)
