"""How the errors of two networks are compared: geometric means over pairs, and their ratio."""

from collections.abc import Sequence

import numpy as np

from mdflow.data.sample import Sample
from mdflow.ops.arrays import length

REFERENCE = "reference"  # the name of a figure
GAIN, LOSS = 0.95, 1.02  # times the start's figure: between these it says little of the true error on other frames
FLOOR = 0.05  # pixels added to an error, so that a pair which is nearly exact does not decide a geometric mean


def mean_distance(flows: Sequence[np.ndarray], pairs: Sequence[Sample]) -> float:
    """The EPE of each flow on the valid pixels of its labelled pair, in the geometric mean over the pairs."""
    both = zip(flows, pairs, strict=True)
    return geometric_mean([length(flow - pair.flow12)[pair.known1].mean() for flow, pair in both])


def ratio_of(own: float, its: float) -> float:
    """One error as a share of another; 1 if both are 0."""
    return 1 if own == its else own / max(its, 1e-9)


def geometric_mean(errors: Sequence[float] | np.ndarray) -> float:
    """The geometric mean of errors in pixels; infinite if one is not a number."""
    return finite(np.exp(np.log(np.add(errors, FLOOR)).mean()) - FLOOR)


def finite(error: float) -> float:
    """The error, or infinity in place of NaN, so that broken weights lose every comparison."""
    return float(error) if np.isfinite(error) else np.inf
