"""How far a large video's frames are binned, chosen without ground truth.

A reference flow cannot tell, since it errs as the size does at which it was made. The forward-backward error can: on
soft or noisy video it falls with the size, and on sharp video it rises. But it overlooks small things that both
directions lose, so before a fixed camera these must also match as well as before.
"""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.data._large_frames import binned, windowed
from mdflow.data.sample import Sample, spread
from mdflow.evaluation._by_reference import photometric_error
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.fastflownet import _BINNINGS, LARGE
from mdflow.ops._arrays import chained, length, stays_inside
from mdflow.ops._motion_weights import is_mostly_still, motion_weights
from teachers import load

PAIRS = 4
SHORTEST = 256  # pixels that the shorter side keeps
FLOOR = 0.01  # pixels of forward-backward error that do not count, so that a still background decides nothing
SHARPER = 1.1  # times the photometric error of small moving things, from which halved frames are taken to lose them


def best_binning(pairs: Sequence[Sample], classical: bool) -> int:
    """Halve frames of 720p or more for as long as that costs nothing; `classical`: by DIS, without shipped weights."""
    if min(pair.image1[..., 0].size for pair in pairs) < LARGE:
        return 1
    if classical:
        judge = Predictor(create("dis"), refine=2)
    else:
        judge = Predictor(load("fastflownet", shrink=2, fine_iterations=0, head=True))
    binning, pairs = 1, [Sample(one.name, one.image1, one.image2) for one in spread(pairs, PAIRS)]
    while 2 * binning in _BINNINGS and min(min(pair.image1.shape[:2]) for pair in pairs) >= 2 * SHORTEST:
        ratios, whole, halved = np.array([cost_of_halving(judge, windowed(pair, 4)) for pair in pairs]).T
        if ratios.prod() > 1 or halved.sum() > SHARPER * whole.sum():
            break
        binning, pairs = 2 * binning, [binned(pair, 2) for pair in pairs]
    return binning


def cost_of_halving(judge: Predictor, pair: Sample) -> tuple[float, float, float]:
    """The factor on the forward-backward error, and the summed photometric error of small things before and after."""
    (flow, error), (small, small_error) = (checked_flow(judge, one) for one in (pair, binned(pair, 2)))
    ratio = max(2 * small_error, FLOOR) / (error + FLOOR)
    if not is_mostly_still(flow, inside := stays_inside(flow)):  # then most such "things" are errors that fit the noise
        return ratio, 0, 0
    moving = (motion_weights(flow) > 1) & inside
    flows = flow, cv2.resize(2 * small, flow.shape[1::-1])
    before, after = (photometric_error(pair, one, moving) * moving.sum() for one in flows)
    return ratio, before, after


def checked_flow(judge: Predictor, pair: Sample) -> tuple[np.ndarray, float]:
    """A pair's flow, and the mean distance in pixels by which the backward flow misses its start."""
    forth, back = map(np.asarray, judge.both(pair.image1, pair.image2)[:2])
    return forth, cv2.mean(length(chained(forth, back)), stays_inside(forth).view(np.uint8))[0]
