"""How `pretrain` and `distill` validate networks: by their distance from a reference flow on held-out pairs.

The reference is the median of a network's pseudo-labels and of two refined flows of LadderFlow, which shares no weights
with the default or a result. On blank surfaces it errs as the shipped weights do, and so takes a gain there for a loss.
Trained weights are therefore judged where it is reliable, and in close cases also by the distance from their own flow
on mirrored frames.

All three go by matching alone, so the reference is completed as the pseudo-labels are, and its small moving things are
the default's. Elsewhere the default has no say, or each change of its flow would count as a loss. On a drive, completed
pixels and the others count equally by their relative errors, so a road hides no harm beside it.
"""

import time
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.config import OLDER
from mdflow.data.large_frames import WHOLE
from mdflow.data.sample import Sample
from mdflow.distillation.validation import reference
from mdflow.distillation.validation.reference import FlowOf, is_clearly_worse
from mdflow.evaluation.ratios import finite, geometric_mean, mean_distance, ratio_of
from mdflow.evaluation.validation import digest_of, predictor_of
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.predictor import Predictor
from mdflow.labels.default_flow import WithDefault
from mdflow.labels.labels import FORWARD, LabelledPair, Labels, Origin, Stage
from mdflow.labels.scale import FITS, labelling_shrink
from mdflow.labels.sources import RefinedFlow, both_ways
from mdflow.labels.stages import through
from mdflow.networks import create
from mdflow.networks.dis import DISFlow
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import Size, at_size, size_of, sizes_for
from mdflow.ops.arrays import length, sampled
from mdflow.ops.motion_weights import motion_weights
from mdflow.system import ranks
from mdflow.system.memory import release_pages
from teachers import load

CLOSE = 0.9, 1.25  # ratios of two networks' errors, between which their flows on mirrored frames count too
FEW = 4  # of more pairs than these, every second one judges pseudo-labels and a student, which is slow
SHARPER = 1.25  # times the least photometric error on small moving things, from which a size is taken to lose them
THINNED = np.s_[2::4, 2::4]  # the pixels of a flow that are kept in memory
BESIDE_ROAD = 1.0  # pixels added to both errors of a completed pair, or a tenth beside the road would outweigh it
USEFUL = 0.8  # times the error of zero flow, below which a network has begun to find motion
REMEMBERED = 32  # sets of weights


class Measured(NamedTuple):
    """A network's distances from the reference in pixels. In those of each pair, small moving things weigh more."""

    error: float  # the plain mean over all pairs
    on_valid: np.ndarray  # for each pair
    on_reliable: np.ndarray  # for each pair
    photometric: np.ndarray  # for each pair, in gray levels, on the small moving things alone
    flows: Sequence[np.ndarray]  # THINNED
    on_moving: float | None = None  # the mean over all pixels of small moving things, if there are any


class ByReference:
    """The errors and times of networks on held-out pairs. All ranks measure together, and the same weights only once.

    `labeller` is the first of `labellers` whose pseudo-labels are not clearly worse than the others' or the flow of
    `balanced`. If there is none, the reference has the shipped FastFlowNet's pseudo-labels.
    `stages` complete the reference as they complete pseudo-labels; `completed` is empty if they changed no pair.
    """

    def __init__(
        self,
        pairs: Sequence[Sample],
        labellers: Iterable[FlowNetwork] = (),
        refiner: bool = True,
        stages: Sequence[Stage] = (),
    ) -> None:
        self.pairs, self.refiner = pairs, refiner
        self.preset = self.estimator()
        self.few = slice(None, None, 2 if len(pairs) > FEW else 1)
        self.errors: dict[tuple[bytes, str], Measured] = {}
        self.mirrored: dict[bytes, list[float]] = {}
        self.times: dict[tuple[str, str], float] = {}

        balanced, visible = zip(*ranks.divided_among(partial(with_visible, self.preset), pairs), strict=True)
        whole = ranks.divided_among(partial(completed, self.preset, stages), pairs) if stages else []
        self.completed = [] if all(one.own().all() for one in whole) else whole
        labels = {one: self.flows(RefinedFlow(one, refiner)) for one in labellers}
        self.label_errors = {digest_of(one): mean_distance(labels[one][self.few], self.views) for one in labels}
        least = min(*self.label_errors.values(), mean_distance(balanced[self.few], self.views)) if labels else 0
        self.labeller = next((one for one in labels if not is_clearly_worse(self.label_error(one), least)), None)
        good = labels[self.labeller] if self.labeller is not None else None
        flows = list(zip(*self.voters(balanced, good), strict=True))
        self.references, self.reliable = self.vote(flows, visible)
        for default in (one for one in stages if isinstance(one, WithDefault)):
            self.references = ranks.divided_among(partial(with_small_things, default), self.references)
        for place, one in enumerate(self.completed):
            self.references[place] = reference.with_added(self.references[place], one)
            self.reliable[place] = self.reliable[place] & one.own()
        self.weights = [motion_weights(np.asarray(one.flow12)) for one in self.references]

    def estimator(self) -> Predictor:
        """What gives the first estimate of the flow, and finds the occluded pixels."""
        return behind_ladderflow("balanced")

    def voters(self, own: Sequence[np.ndarray], labels: Sequence[np.ndarray] | None) -> list[Sequence[np.ndarray]]:
        """Three estimates of all pairs' flows: that of `fast`, the estimator's `own`, and pseudo-labels."""
        labels = labels or self.flows(RefinedFlow(load("fastflownet", OLDER), refiner=True))
        return [self.flows(behind_ladderflow("fast")), own, labels]

    def vote(
        self, flows: Sequence[Sequence[np.ndarray]], visible: Sequence[np.ndarray]
    ) -> tuple[list[Sample], list[np.ndarray]]:
        """For each pair the median of its voters' `flows`, and the mask of its reliable pixels."""
        references = list(map(reference.inside_frame, map(reference.with_median, self.pairs, flows, strict=False)))
        return references, list(map(reference.reliable, references, visible, flows, strict=False))

    def flows(self, flow_of: FlowOf, part: slice = slice(None)) -> list[np.ndarray]:
        """The flow (H,W,2) of each held-out pair, or of a part of them."""
        return ranks.divided_among(lambda pair: flow_of(pair.image1, pair.image2), self.pairs[part])

    @cached_property
    def views(self) -> list[Sample]:
        """The preset's median over mirrored and shrunk frames. It judges pseudo-labels, which have no part in it."""
        views = ranks.divided_among(partial(reference.over_views, self.preset), self.pairs[self.few])
        return list(map(reference.only_own, views, self.completed[self.few], strict=False)) or views

    def label_error(self, network: FlowNetwork) -> float:
        """The estimated EPE of a network's pseudo-labels. It finds poor ones, but does not rank good ones."""
        if ranks.any_of((digest := digest_of(network)) not in self.label_errors):
            flows = self.flows(RefinedFlow(network, self.refiner), self.few)
            self.label_errors[digest] = mean_distance(flows, self.views)
        return self.label_errors[digest]

    def fit(self, halved: bool) -> str:
        """The `fit` of a Predictor for these frames; `halved`: one that shrinks them as for pseudo-labels."""
        return FITS[labelling_shrink(self.pairs[0].image1) if halved else 1]

    def knows(self, network: FlowNetwork, fit: str = "pad") -> bool:
        """Whether the network's present weights have been measured."""
        return not ranks.any_of((digest_of(network), fit) not in self.errors)

    def measured(self, network: FlowNetwork, fit: str = "pad") -> Measured:
        """The distances of the network's present weights from the reference."""
        if not self.knows(network, fit):
            self.measure([network], fit)
        return self.errors[digest_of(network), fit]

    def error(self, network: FlowNetwork, fit: str = "pad") -> float:
        """The mean distance in pixels of the network's flow from the reference."""
        return self.measured(network, fit).error

    def compared(self, network: FlowNetwork, other: FlowNetwork, fit: str = "pad") -> tuple[float, float]:
        """The figures that decide between two networks; less is better. On shrunk frames none is mirrored."""
        both = [self.measured(one, fit).on_reliable for one in (network, other)]
        has_road = any(Origin.GROUND in one.origin for one in self.completed)  # which no network learns upside down
        may_mirror = fit == "pad" and not has_road
        if may_mirror and CLOSE[0] < geometric_mean(both[0]) / max(geometric_mean(both[1]), 1e-9) < CLOSE[1]:
            both = [both[0] + self.from_mirrored(network), both[1] + self.from_mirrored(other)]
        return geometric_mean(both[0]), geometric_mean(both[1])

    def ratio(self, network: FlowNetwork, other: FlowNetwork, fit: str = "pad") -> float:
        """The first network's deciding figure as a share of the other's."""
        return ratio_of(*self.compared(network, other, fit))

    def finds_motion(self, network: FlowNetwork, fit: str = "pad") -> bool:
        """Whether a network is clearly ahead of zero flow. To be ahead of its own random start says little."""
        return self.ratio(network, create("zero"), fit) < USEFUL

    def from_mirrored(self, network: FlowNetwork) -> list[float]:
        """For each pair the distance of the network's flow from its flow on frames that are mirrored both ways."""
        flows, flow_of = self.measured(network).flows, predictor_of(network)

        def on(place: int) -> float:
            mirrored = reference.flow_in_view(flow_of, self.pairs[place], reference.VIEWS[0])
            apart = length(mirrored[THINNED] - flows[place])
            counted = self.references[place].known1 & (self.completed[place].own() if self.completed else True)
            return mean_over(apart, counted[THINNED], self.weights[place][THINNED])

        if ranks.any_of((digest := digest_of(network)) not in self.mirrored):
            self.mirrored[digest] = ranks.divided_among(on, range(len(flows)))
        return self.mirrored[digest]

    def seconds(self, network: FlowNetwork, fit: str = "pad") -> float:
        """The network's median time for a pair, when it was last measured with any weights."""
        if (kind_of(network), fit) not in self.times:
            self.measure([network], fit)
        return self.times[kind_of(network), fit]

    def measure(self, networks: Sequence[FlowNetwork], fit: str = "pad") -> None:
        """Run networks by turns, so that what disturbs the machine disturbs all alike."""
        ways = [as_users_call(one, fit, self.pairs[0]) for one in networks]

        def on(place: int, flow_of: FlowOf) -> tuple[float, float, float, float, float, np.ndarray, float]:
            pair, began = self.references[place], time.perf_counter()
            flow = flow_of(pair.image1, pair.image2)
            seconds, error = time.perf_counter() - began, length(flow - pair.flow12)
            means = self.figure(place, error, pair.known1), self.figure(place, error, self.reliable[place])
            photometric = photometric_error(pair, flow, moving := self.moving(place))
            return seconds, error[pair.known1].mean(), *means, photometric, flow[THINNED].copy(), error[moving].sum()

        def by_turns(place: int) -> list[tuple[float, float, float, float, float, np.ndarray, float]]:
            found = [on(place, way) for way in ways]
            if self.weights[place].size > WHOLE:  # such maps leave holes of hundreds of megabytes
                release_pages()
            return found

        places = range(len(self.pairs))[slice(None) if fit == "pad" else self.few]
        found = ranks.divided_among(by_turns, places)
        self.errors = dict(list(self.errors.items())[-REMEMBERED:])
        pixels = sum(self.moving(place).sum() for place in places)
        for network, own in zip(networks, zip(*found, strict=True), strict=True):
            seconds, errors, valid, reliable, photometric, flows, moving = zip(*own, strict=True)
            of_pairs = np.array(valid), np.array(reliable), np.array(photometric)
            on_moving = finite(sum(moving) / pixels) if pixels else None
            self.errors[digest_of(network), fit] = Measured(finite(np.mean(errors)), *of_pairs, flows, on_moving)
            self.times[kind_of(network), fit] = float(np.quantile(seconds, 0.5, method="lower"))

    def figure(self, place: int, errors: np.ndarray, mask: np.ndarray) -> float:
        """A pair's weighted error on a mask and the completed pixels; on a drive, the geometric mean of the two."""
        if not self.completed:
            return mean_over(errors, mask, self.weights[place])
        added = self.completed[place].added()
        if Origin.GROUND not in self.completed[place].origin:
            return mean_over(errors, mask | added, self.weights[place])
        both = mean_over(errors, mask & ~added, self.weights[place]), errors[added].mean()
        return geometric_mean(np.add(both, BESIDE_ROAD)) - BESIDE_ROAD

    def moving(self, place: int) -> np.ndarray:
        """The mask of a pair's small things that move against their surroundings."""
        return self.references[place].known1 & (self.weights[place] > 1)

    def by_motion(self) -> list[Sample]:
        """The held-out pairs with their reference flow, first those with the most pixels of small moving things."""
        places = sorted(range(len(self.pairs)), key=lambda one: -self.moving(one).sum())
        return [self.references[place] for place in places]

    def sizes(self, network: FlowNetwork) -> list[Size]:
        """A FastFlowNet's sizes on these frames, the fastest first; with the head if it has one."""
        side = min(min(pair.image1.shape[:2]) for pair in self.pairs)
        return sizes_for(network, side, bool(size_of(network).get("head")))

    def by_size(self, network: FlowNetwork, sizes: Sequence[Size]) -> list[float]:
        """Each size's error, in the geometric mean over the pairs.

        The reference blurs small moving things as a network on shrunk frames does. So a size's error is raised where
        it matches these things much worse than another size.
        """
        found = [self.measured(at_size(network, size)) for size in sizes]
        allowed = SHARPER * np.min([one.photometric for one in found], 0).clip(1)  # less is rounding
        return [geometric_mean(one.on_valid * np.maximum(one.photometric / allowed, 1)) for one in found]


def is_on_cuda(network: FlowNetwork) -> bool:
    """Whether its weights are on a CUDA device."""
    return any(weight.is_cuda for weight in network.parameters())


def with_visible(preset: Predictor, pair: Sample) -> tuple[np.ndarray, np.ndarray]:
    """A preset's flow of a pair, and the mask of the pixels that pass the forward-backward check."""
    both = preset.both(pair.image1, pair.image2)
    return np.asarray(both.flow12), np.asarray(both.visible1)


def completed(preset: Predictor, stages: Sequence[Stage], pair: Sample) -> Labels:
    """A preset's flow of a pair that may have the frame before, after the stages."""
    flow12, flow21 = both_ways(preset, pair.image1, pair.image2)
    estimated = Sample(pair.name, pair.image1, pair.image2, flow12, flow21=flow21, image0=pair.image0)
    labelled = LabelledPair.of(estimated, both_ways=partial(both_ways, preset))
    return through(stages, replace(labelled, labels={FORWARD: labelled.labels[FORWARD]})).labels[FORWARD]


def with_small_things(default: WithDefault, pair: Sample) -> Sample:
    """A pair whose flow has the default preset's correction on small moving things.

    Mirrored frames must show them too. Otherwise the default's blotches in rain and noise would count as such things,
    and a network that has unlearned them as worse.
    """
    assert pair.flow12 is not None
    maps = pair.image1, pair.image2, pair.flow12
    image1, image2, mirrored = (cv2.flip(one, -1) for one in maps)
    others = default.both_flows(*maps)[1], -cv2.flip(default.both_flows(image1, image2, -mirrored)[1], -1)
    flow = reference.median_of([pair.flow12, *others])
    return replace(pair, flow12=np.where(motion_weights(flow)[..., None] > 1, flow, pair.flow12))


def mean_over(errors: np.ndarray, mask: np.ndarray, weights: np.ndarray) -> float:
    """The weighted mean of errors (H,W) within a mask; 0 if the mask is empty."""
    return float(np.average(errors[mask], weights=weights[mask])) if mask.any() else 0


def photometric_error(pair: Sample, flow: np.ndarray, mask: np.ndarray) -> float:
    """The mean difference in gray levels between frame 1 and the warped frame 2 within a mask; 0 if it is empty."""
    return float(cv2.absdiff(pair.image1, sampled(pair.image2, flow))[mask].mean()) if mask.any() else 0


def kind_of(network: FlowNetwork) -> str:
    """A text of all that decides a network's time."""
    return f"{network.description()}{getattr(network, '_trained_for', None)}{list(network.children())}"


def as_users_call(network: FlowNetwork, fit: str, pair: Sample) -> FlowOf:
    """A network's flow, for timing. DIS and presets go without tensors, and are warmed up on a pair."""
    if not isinstance(network, DISFlow | AtSpeed):
        predictor = predictor_of(network) if fit == "pad" else Predictor(network, fit)
        if is_on_cuda(network):  # whose first call chooses and compiles kernels
            predictor(pair.image1, pair.image2)
        return predictor
    search = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)

    def dis(*images: np.ndarray) -> np.ndarray:
        return search.calc(*(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images), None)  # type: ignore[call-overload]

    flow_of: FlowOf = predictor_of(network) if isinstance(network, AtSpeed) else dis
    flow_of(pair.image1, pair.image2)
    return flow_of
