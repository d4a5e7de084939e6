"""The ratio of two methods' errors on the same pairs, and how sure it is."""

import numpy as np
from scipy.special import stdtrit


def paired_ratio(errors: np.ndarray, others: np.ndarray) -> tuple[float, float, float]:
    """The geometric mean of the ratios of errors (seeds, pairs), and the ends of its 95 % interval.

    Student's intervals over the seeds' means and over the pairs' means are added in quadrature. Seeds are paired too
    if both have as many. Pairs count as independent, so the interval is too narrow for frames of one scene. With one
    pair and one seed it reaches from 0 to infinity.
    """
    logs, base = np.log(errors), np.log(others)
    of_pairs = logs.mean(0) - base.mean(0)
    of_seeds = [(logs - base).mean(1)] if len(logs) == len(base) else [logs.mean(1), base.mean(1)]
    means = [one for one in (of_pairs, *of_seeds) if len(one) > 1]
    reaches = [stdtrit(len(one) - 1, 0.975) * one.std(ddof=1) / np.sqrt(len(one)) for one in means]
    ratio, factor = np.exp([of_pairs.mean(), np.linalg.norm(reaches) if reaches else np.inf]).tolist()
    return ratio, ratio / factor, ratio * factor
