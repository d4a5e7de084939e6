"""How far a large video's frames are binned, chosen without ground truth.

A reference flow cannot tell, since it errs as the size does at which it was made. The forward-backward error can: on
soft or noisy video it falls with the size, and on sharp video it rises. But it overlooks small things that both
directions lose, so before a fixed camera these must also match as well as before.
"""

from collections.abc import Sequence
from functools import cached_property

import cv2
import numpy as np

from mdflow.data._division import AS_IT_IS, LARGEST, bounded
from mdflow.data._large_frames import binned
from mdflow.data.sample import Sample, spread
from mdflow.evaluation._by_reference import photometric_error
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.fastflownet import _BINNINGS, LARGE
from mdflow.ops._arrays import chained, length, stays_inside
from mdflow.ops._motion_weights import is_mostly_still, motion_weights
from teachers import load

PAIRS = 4  # and half as many of frames beyond 1080p
SHORTEST = 256  # pixels that the shorter side keeps
FLOOR = 0.02  # pixels added to each forward-backward error, so that a still background decides nothing
AS_GOOD = 1.02  # times the forward-backward error, up to which halved frames are taken
SHARPER = 1.1  # times the photometric error of small moving things, from which halved frames are taken to lose them


class Trial:
    """A pair at one binning. Its flow is computed when it is first needed."""

    def __init__(self, judge: Predictor, pair: Sample, binning: int = 1) -> None:
        self.judge, self.pair, self.binning = judge, pair, binning

    @cached_property
    def halved(self) -> "Trial":
        """The pair at twice the binning."""
        return Trial(self.judge, binned(self.pair, 2), 2 * self.binning)

    @cached_property
    def checked(self) -> tuple[np.ndarray, float]:
        """The flow, and its forward-backward error in whole frames' pixels: by roots, or occlusions would decide."""
        forth, back = map(np.asarray, self.judge.both(self.pair.image1, self.pair.image2)[:2])
        roots = np.sqrt(self.binning * length(chained(forth, back)) + FLOOR)[stays_inside(forth)]
        return forth, float(roots.mean() if roots.size else len(forth)) ** 2

    def cost_of_halving(self) -> tuple[float, float, float]:
        """The factor on the forward-backward error, and small things' summed photometric error before and after."""
        (flow, error), (small, small_error) = self.checked, self.halved.checked
        if not is_mostly_still(flow, inside := stays_inside(flow)):  # most "things" would be errors that fit the noise
            return small_error / error, 0, 0
        moving, flows = (motion_weights(flow) > 1) & inside, (flow, cv2.resize(2 * small, flow.shape[1::-1]))
        before, after = (photometric_error(self.pair, one, moving) * moving.sum() for one in flows)
        return small_error / error, before, after


def best_binning(pairs: Sequence[Sample], classical: bool) -> int:
    """Halve frames of 720p or more for as long as that costs nothing; `classical`: by DIS, without shipped weights."""
    if min(pair.image1[..., 0].size for pair in pairs) < LARGE:
        return 1
    if classical:
        judge = Predictor(create("dis"), refine=2)
    else:
        judge = Predictor(load("fastflownet", shrink=2, fine_iterations=0, head=True))
    frames = (Sample(pair.name, pair.image1, pair.image2) for pair in spread(pairs, PAIRS))
    trials = [Trial(judge, bounded(pair, AS_IT_IS, 4 * LARGEST)) for pair in frames]
    while 2 * trials[0].binning in _BINNINGS and min(min(one.pair.image1.shape[:2]) for one in trials) >= 2 * SHORTEST:
        taken = trials[::2] if trials[0].pair.image1[..., 0].size > LARGEST else trials
        ratios, whole, halved = np.array([one.cost_of_halving() for one in taken]).T
        if ratios.prod() > AS_GOOD ** len(taken) or halved.sum() > SHARPER * whole.sum():
            break
        trials = [one.halved for one in trials]
    return trials[0].binning
