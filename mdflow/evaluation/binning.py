"""The binning and the input scale for a large video, chosen together and without ground truth.

The shipped FastFlowNet runs with its head at each size. A reference flow errs as the size does at which it was made, so
this one is the median of two flows on whole frames and two on binned ones. It blurs small things, so before a fixed
camera these must also match about as well as at any other size.
"""

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from itertools import product

import cv2
import numpy as np

from mdflow.data.large_frames import binned
from mdflow.data.sample import Sample, spread
from mdflow.data.split import LARGEST, bounded
from mdflow.evaluation.reference import FlowOf, geometric_mean
from mdflow.evaluation.video import is_fixed_camera
from mdflow.inference.binned import SHORTEST
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.scale import BINNINGS, STRIDES, Scale
from mdflow.networks.sizes import WITH_HEAD, at_size, best_trade, most_shrink, work_at
from mdflow.ops.arrays import length, sampled, stays_inside
from mdflow.ops.motion_weights import motion_weights
from teachers import load

PAIRS = 3
# Times the least photometric error on small moving things, and on the clear ones, from which a size loses them.
SHARPER = 1.1, 1.05
AGREED = 0.25  # pixels by which the reference may differ from two equal flows of whole frames
THINNED = np.s_[1::3, 1::3]  # the pixels at which flows are compared

Way = Callable[[Sample], np.ndarray]  # gives a pair's flow (H,W,2)


HALF = Scale(shrink=2)


def work_with_head(scale: Scale) -> float:
    """Roughly FastFlowNet's time at a scale and with its head, in the units of `work_at`."""
    return work_at({**WITH_HEAD[0], "shrink": scale.shrink}, scale.binning)


def best_scale(errors: Mapping[Scale, float]) -> Scale:
    """The size with the best trade of its error, in the video's pixels, against its time."""
    return list(errors)[best_trade(list(errors.values()), list(map(work_with_head, errors)))]


class Judge:
    """What computes the flows of a trial. If it is `classical`, that is DIS, which has no input scale to try."""

    def __init__(self, classical: bool) -> None:
        self.classical = classical
        self.network = create("dis") if classical else load("fastflownet", shrink=2, fine_iterations=0, head=True)

    def scales(self, shorter_side: int) -> list[Scale]:
        """The sizes that suit such frames."""
        every = map(Scale._make, product(BINNINGS, [HALF.shrink] if self.classical else STRIDES))
        wide = (one for one in every if one.binning == 1 or shorter_side // one.binning >= SHORTEST)
        return [one for one in wide if one.shrink <= max(most_shrink(shorter_side // one.binning, one.binning), 2)]

    def at(self, scale: Scale) -> Way:
        """What gives a pair's flow at a size."""
        if self.classical:
            return partial(on_binned, Predictor(self.network, refine=2), scale.binning)
        return partial(on_binned, Predictor(at_size(self.network, scale._asdict())), 1)

    def voters(self) -> list[Way]:
        """The four estimates of the reference: two on whole frames, then on frames that are binned by 2 and by 4.

        The judge's own are of mirrored frames, so that no size is compared with itself.
        """
        own = self.at(HALF)
        if self.classical:
            others = [partial(mirrored, self.at(Scale(binning, 2)), False) for binning in (1, 2, 4)]
        else:
            fast, balanced = behind_ladderflow("fast"), behind_ladderflow("balanced")
            others = [partial(on_binned, *one) for one in ((fast, 1), (balanced, 2), (balanced, 4))]
        return [partial(mirrored, own, True), *others]


def on_binned(flow_of: FlowOf, binning: int, pair: Sample) -> np.ndarray:
    """A pair's flow (H,W,2), as it is found on binned frames."""
    small = binned(pair, binning)
    flow = np.asarray(flow_of(small.image1, small.image2))
    return cv2.resize(binning * flow, pair.image1.shape[1::-1]) if binning > 1 else flow


def mirrored(way: Way, upside_down: bool, pair: Sample) -> np.ndarray:
    """A pair's flow (H,W,2), as it is found on frames that are mirrored left to right, and perhaps `upside_down`."""
    code = -1 if upside_down else 1
    flow = way(Sample(pair.name, cv2.flip(pair.image1, code), cv2.flip(pair.image2, code)))
    flow = cv2.flip(flow, code)
    flow[..., : 1 + upside_down] *= -1
    return flow


def reference_of(flows: np.ndarray) -> np.ndarray:
    """The median of the voters' flows (4,H,W,2), kept near the two of whole frames as far as those agree.

    On binned frames both may match like windows a period off, and the median would then lie halfway.
    """
    median = (flows.sum(0) - flows.min(0) - flows.max(0)) / 2
    low, high = flows[:2].min(0), flows[:2].max(0)
    room = high - low + AGREED
    return median.clip(low - room, high + room)


class Trial:
    """A pair with its reference flow, made of the voters' flows."""

    def __init__(self, pair: Sample, flows: Sequence[np.ndarray], is_fixed: bool) -> None:
        self.pair, inside = pair, stays_inside(flows[0])
        self.reference = reference_of(np.array([flow[THINNED] for flow in flows]))
        self.inside = inside[THINNED]
        # Before a camera that moves, most such "things" would be errors that fit the noise.
        self.things = inside & (motion_weights(flows[0]) > 1) if is_fixed else np.zeros_like(inside)
        # Noise hides a loss less on those things that both flows of whole frames have.
        self.clear_things = self.things & (motion_weights(flows[1]) > 1) if is_fixed else self.things
        self.first_error = self.error(flows[0])

    def error(self, flow: np.ndarray) -> float:
        """A flow's distance from the reference in pixels. That on small things is added, or they would hardly count."""
        apart = length(flow[THINNED] - self.reference)
        return sum(float(apart[mask].mean()) for mask in (self.inside, self.things[THINNED]) if mask.any())

    def figures(self, flow: np.ndarray) -> list[float]:
        """A flow's `error`, and its summed photometric errors on the small things and on the clear ones."""
        if not self.things.any():
            return [self.error(flow), 0, 0]
        apart = cv2.absdiff(self.pair.image1, sampled(self.pair.image2, flow))
        sums = (max(apart[one].sum() / 3, one.sum()) for one in (self.things, self.clear_things))  # less is rounding
        return [self.error(flow), *sums]


class Trials:
    """The sizes of some pairs, which are binned by `base` before all else to save time."""

    def __init__(self, judge: Judge, pairs: Sequence[Sample], base: int = 1) -> None:
        self.judge, self.base, pairs = judge, base, [binned(pair, base) for pair in pairs]
        first, *others = judge.voters()
        flows = list(map(first, pairs))
        self.is_fixed = is_fixed_camera(pairs, flows)
        both = zip(pairs, flows, strict=True)
        self.each = [Trial(pair, [flow, *(way(pair) for way in others)], self.is_fixed) for pair, flow in both]
        suitable = judge.scales(min(min(pair.image1.shape[:2]) for pair in pairs))
        self.scales = [one for one in suitable if base * one.binning in BINNINGS]
        self.found: dict[Scale, np.ndarray] = {}

    def tried(self, tries_full_scale: bool = True) -> dict[Scale, float]:
        """The `errors` of the sizes. Slow ones are tried only where they have a chance."""
        least = self.measure(one for one in self.scales if one.binning > 1 and one.shrink > 1)
        # The first voter is a part of the reference, so its error flatters whole frames.
        if self.is_fixed or geometric_mean([one.first_error for one in self.each]) < least:
            self.measure(one for one in self.scales if one.shrink > 1)
        if (taken := best_scale(self.errors())).shrink == 2 and tries_full_scale:
            self.measure({Scale(taken.binning // self.base, 1)} & {*self.scales})
        return self.errors()

    def measure(self, scales: Iterable[Scale]) -> float:
        """Try more sizes; the least error of all so far."""
        for scale in (one for one in scales if one not in self.found):
            way = self.judge.at(scale)
            self.found[scale] = np.array([one.figures(way(one.pair)) for one in self.each])
        return min((geometric_mean(one[:, 0]) for one in self.found.values()), default=math.inf)

    def errors(self) -> dict[Scale, float]:
        """Of the sizes so far, for whole frames; each raised as much as it matches small things worse than others."""
        scales = [Scale(self.base * one.binning, one.shrink) for one in self.found]
        errors = np.array([self.base * geometric_mean(one[:, 0]) for one in self.found.values()])
        mismatches = np.array([one[:, 1:].sum(0) for one in self.found.values()]).clip(1)
        worse = mismatches / mismatches.min(0)
        beyond = (worse / SHARPER).max(1)
        errors = np.where(beyond <= max(beyond.min(), 1), errors * worse.max(1), math.inf)
        return dict(zip(scales, errors.tolist(), strict=True))


def try_scales(pairs: Sequence[Sample], classical: bool) -> dict[Scale, float]:
    """The errors of the sizes for 720p or more; `classical`: judged by DIS, so only those of the binnings."""
    frames = (Sample(pair.name, pair.image1, pair.image2) for pair in spread(pairs, PAIRS))
    pairs, judge = [bounded(pair, 4 * LARGEST) for pair in frames], Judge(classical)
    if min(min(pair.image1.shape[:2]) for pair in pairs) < 2 * SHORTEST or pairs[0].image1[..., 0].size <= LARGEST:
        return Trials(judge, pairs).tried()
    # Whole frames of 4K take seconds each, and matter only if halved ones are best or the camera is fixed.
    halved = Trials(judge, pairs, base=2)
    if best_scale(found := halved.tried()).binning > 2 and not halved.is_fixed:
        return found
    busiest = pairs[np.argmax([one.things.sum() for one in halved.each])]
    whole = Trials(judge, [busiest]).tried(tries_full_scale=False)
    return whole if best_scale(whole).binning == 1 else found
