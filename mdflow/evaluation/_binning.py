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
from mdflow.networks._sizes import NEAR
from mdflow.networks.fastflownet import _BINNINGS, LARGE
from mdflow.ops._arrays import chained, length, stays_inside
from mdflow.ops._motion_weights import is_mostly_still, motion_weights
from teachers import load

PAIRS = 4  # and half as many of frames beyond 1080p
SHORTEST = 256  # pixels that the shorter side keeps
FLOOR = 0.02  # pixels added to each forward-backward error, so that a still background decides nothing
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

    def mismatch_of_things(self) -> list[float]:
        """The summed photometric error of small moving things, by this flow and by the halved one."""
        flow = self.checked[0]
        moving = (motion_weights(flow) > 1) & stays_inside(flow)
        flows = flow, cv2.resize(2 * self.halved.checked[0], flow.shape[1::-1])
        return [photometric_error(self.pair, one, moving) * moving.sum() for one in flows]


def best_binning(pairs: Sequence[Sample], classical: bool) -> int:
    """The binning for frames of 720p or more; `classical`: judged by DIS, without shipped weights."""
    if min(pair.image1[..., 0].size for pair in pairs) < LARGE:
        return 1
    if classical:
        judge = Predictor(create("dis"), refine=2)
    else:
        judge = Predictor(load("fastflownet", shrink=2, fine_iterations=0, head=True))
    frames = (Sample(pair.name, pair.image1, pair.image2) for pair in spread(pairs, PAIRS))
    levels = [[Trial(judge, bounded(pair, AS_IT_IS, 4 * LARGEST)) for pair in frames]]
    while len(levels) < len(_BINNINGS) and min(min(one.pair.image1.shape[:2]) for one in levels[-1]) >= 2 * SHORTEST:
        levels.append([one.halved for one in levels[-1]])
    if len(levels) == 1 or levels[0][0].pair.image1[..., 0].size <= LARGEST:
        return best_of(levels)
    # Whole frames of 4K take seconds each, and matter only if halved ones are best or the camera is fixed.
    binning = best_of(levels[1:])
    is_open = binning == 2 or is_fixed_camera(levels[1])
    return 1 if is_open and best_of([trials[::2] for trials in levels]) == 1 else binning


def is_fixed_camera(trials: Sequence[Trial]) -> bool:
    """Whether most of the frame stands still in most pairs."""
    return 2 * sum(is_mostly_still(one.checked[0], stays_inside(one.checked[0])) for one in trials) > len(trials)


def best_of(levels: Sequence[Sequence[Trial]]) -> int:
    """The largest binning with about the least error, of those that keep small things. Each level halves the last."""
    errors = {}
    for trials in levels:
        errors[trials[0].binning] = np.exp(np.log([one.checked[1] for one in trials]).mean())
        # Before a camera that moves, most such "things" would be errors that fit the noise.
        if trials is not levels[-1] and is_fixed_camera(trials):
            whole, halved = np.sum([one.mismatch_of_things() for one in trials], 0)
            if halved > SHARPER * whole:
                break
    return max(binning for binning, error in errors.items() if error <= NEAR * min(errors.values()))
