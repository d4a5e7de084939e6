"""How `pretrain` and `distill` validate networks: by their distance from a reference flow on held-out pairs.

The reference is the median of three different pipelines: `fast`, `balanced`, and a network's pseudo-labels. Over all
pixels that stay in the frame it ranks sizes well. But on blank surfaces it errs as the shipped weights do, and so takes
a gain there for a loss. Trained weights are therefore judged where it is reliable, and on all pixels by how far their
flow is from their own flow on mirrored frames.
"""

import math
import time
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property, partial
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data.augment._label_samples import labelling_shrink
from mdflow.data.sample import Sample
from mdflow.evaluation._five_frames import FlowOf
from mdflow.evaluation._label_quality import FITS, RefinedFlow, is_clearly_worse
from mdflow.evaluation._reference import VIEWS, flow_in_view, geometric_mean, with_reference
from mdflow.evaluation._validation import digest_of
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.networks._one_decoder import has_one_decoder
from mdflow.networks._sizes import OPTIONS, Size, at_size, size_of, sizes_for
from mdflow.networks.dis import DISFlow
from mdflow.networks.network import FlowNetwork
from mdflow.ops._arrays import length, stays_inside
from mdflow.system import ranks
from teachers import load

NEAR = 1.05  # times the least error, within which the faster size is taken
AGREED = 3.0  # pixels from the reference, within which all of its flows lie where it is reliable
CLOSE = 0.9, 1.25  # ratios of two errors on those pixels, between which mirrored frames are asked too
FEW = 4  # of more pairs than these, every second one judges pseudo-labels and a student, which is slow
THINNED = np.s_[2::4, 2::4]
REMEMBERED = 32  # sets of weights


class Measured(NamedTuple):
    """The mean distance from the reference, that of each pair on its reliable pixels, and the THINNED flows."""

    error: float
    reliable: np.ndarray
    flows: Sequence[np.ndarray]


class ByReference:
    """Errors in pixels, and times. All ranks measure together, and the same weights only once.

    The pseudo-labels in the reference are those of the first of `labellers` that are not clearly worse than the best,
    or else the shipped FastFlowNet's.
    """

    def __init__(self, pairs: Sequence[Sample], labellers: Iterable[FlowNetwork] = (), refiner: bool = True) -> None:
        self.pairs, self.refiner = pairs, refiner
        self.few = slice(None, None, 2 if len(pairs) > FEW else 1)
        self.errors: dict[tuple[bytes, str], Measured] = {}
        self.mirrored: dict[bytes, list[float]] = {}
        self.times: dict[tuple[str, str], float] = {}
        fast = self.flows(Predictor(speed="fast"))
        balanced, visible = zip(*ranks._divided(partial(with_visible, Predictor(speed="balanced")), pairs), strict=True)
        labels = {digest_of(one): self.flows(RefinedFlow(one, refiner)) for one in labellers}
        self.label_errors = {digest: self.from_preset(flows[self.few]) for digest, flows in labels.items()}
        least = min(*self.label_errors.values(), self.from_preset(balanced[self.few])) if labels else 0
        good = [labels[digest] for digest, error in self.label_errors.items() if not is_clearly_worse(error, least)]
        third = good[0] if good else self.flows(RefinedFlow(load("fastflownet"), refiner=True))
        self.references = [with_median(*each) for each in zip(pairs, fast, balanced, third, strict=True)]
        self.reliable = [reliable(*each) for each in zip(self.references, visible, fast, balanced, third, strict=True)]

    def flows(self, flow_of: FlowOf, part: slice = slice(None)) -> list[np.ndarray]:
        """Of each pair."""
        return ranks._divided(lambda pair: flow_of(pair.image1, pair.image2), self.pairs[part])

    @cached_property
    def by_preset(self) -> list[Sample]:
        """What pseudo-labels are compared with: the reference has a vote of theirs."""
        return ranks._divided(partial(with_reference, Predictor(speed="balanced")), self.pairs[self.few])

    def from_preset(self, flows: Sequence[np.ndarray]) -> float:
        """The distance of flows from that."""
        return finite(geometric_mean([distance(*both) for both in zip(flows, self.by_preset, strict=True)]))

    def label_error(self, network: FlowNetwork) -> float:
        """The estimated error of a network's pseudo-labels."""
        if ranks.any_of((digest := digest_of(network)) not in self.label_errors):
            self.label_errors[digest] = self.from_preset(self.flows(RefinedFlow(network, self.refiner), self.few))
        return self.label_errors[digest]

    def fit(self, halved: bool) -> str:
        """How frames meet a network; `halved`: at the size at which it labels."""
        return FITS[labelling_shrink(self.pairs[0].image1) if halved else 1]

    def knows(self, network: FlowNetwork, fit: str = "pad") -> bool:
        """Whether these weights have been measured."""
        return not ranks.any_of((digest_of(network), fit) not in self.errors)

    def measured(self, network: FlowNetwork, fit: str = "pad") -> Measured:
        """Of its present weights."""
        if not self.knows(network, fit):
            self.measure([network], fit)
        return self.errors[digest_of(network), fit]

    def error(self, network: FlowNetwork, fit: str = "pad") -> float:
        """The mean distance of its flow from the reference."""
        return self.measured(network, fit).error

    def compared(self, network: FlowNetwork, other: FlowNetwork, fit: str = "pad") -> tuple[float, float]:
        """The figures that decide between two sets of weights. A student on shrunk frames is not worth the mirror."""
        both = [self.measured(one, fit).reliable for one in (network, other)]
        if fit == "pad" and CLOSE[0] < geometric_mean(both[0]) / max(geometric_mean(both[1]), 1e-9) < CLOSE[1]:
            both = [both[0] + self.from_mirrored(network), both[1] + self.from_mirrored(other)]
        return finite(geometric_mean(both[0])), finite(geometric_mean(both[1]))

    def from_mirrored(self, network: FlowNetwork) -> list[float]:
        """For each pair the distance of its flow from its flow on frames that are mirrored both ways."""
        flows, flow_of = self.measured(network).flows, Predictor(network)

        def on(place: int) -> float:
            pair = self.references[place]
            apart, inside = length(flow_in_view(flow_of, pair, VIEWS[0])[THINNED] - flows[place]), pair.known1[THINNED]
            return float(apart[inside].sum() / max(inside.sum(), 1))

        if ranks.any_of((digest := digest_of(network)) not in self.mirrored):
            self.mirrored[digest] = ranks._divided(on, range(len(flows)))
        return self.mirrored[digest]

    def seconds(self, network: FlowNetwork, fit: str = "pad") -> float:
        """The median time for a pair, when it was last measured with any weights."""
        if (kind_of(network), fit) not in self.times:
            self.measure([network], fit)
        return self.times[kind_of(network), fit]

    def measure(self, networks: Sequence[FlowNetwork], fit: str = "pad") -> None:
        """Run networks by turns, so that what disturbs the machine disturbs all alike."""
        ways = [as_users_call(one, fit, self.pairs[0]) for one in networks]

        def on(place: int, flow_of: FlowOf) -> tuple[float, float, float, np.ndarray]:
            pair, began = self.references[place], time.perf_counter()
            flow = flow_of(pair.image1, pair.image2)
            seconds, error = time.perf_counter() - began, length(flow - pair.flow12)
            return seconds, error[pair.known1].mean(), error[self.reliable[place]].mean(), flow[THINNED].copy()

        places = range(len(self.pairs))[slice(None) if fit == "pad" else self.few]
        found = ranks._divided(lambda place: [on(place, way) for way in ways], places)
        self.errors = dict(list(self.errors.items())[-REMEMBERED:])
        for network, own in zip(networks, zip(*found, strict=True), strict=True):
            seconds, errors, on_reliable, flows = zip(*own, strict=True)
            self.errors[digest_of(network), fit] = Measured(finite(np.mean(errors)), np.array(on_reliable), flows)
            self.times[kind_of(network), fit] = float(np.quantile(seconds, 0.5, method="lower"))

    def sizes(self, network: FlowNetwork) -> list[Size]:
        """Those that a FastFlowNet can have on these frames, the fastest first."""
        return sizes_for(network, min(min(pair.image1.shape[:2]) for pair in self.pairs))

    def best_size(self, network: FlowNetwork, typed: Mapping[str, object]) -> Size:
        """The fastest whose error is near the least; a `shrink` from an earlier run stays if its error is.

        Options that were `typed` stay as the network has them, and so does all on frames that are too small to shrink.
        """
        own, sizes = size_of(network), self.sizes(network)
        if all(size["shrink"] == 1 for size in sizes):
            return own
        if has_one_decoder(network):  # it has much to learn, and what the fine iteration gives shows only later
            sizes = [size for size in sizes if size["fine_iterations"]]
        fixed = {name: own[name] for name in OPTIONS if name in typed}
        sizes = [{**size, **fixed} for size in [own] * (own["shrink"] > 1) + sizes]
        errors = [self.error(at_size(network, size)) for size in sizes]
        return next(size for size, error in zip(sizes, errors, strict=True) if error <= NEAR * min(errors))


def with_median(pair: Sample, one: np.ndarray, two: np.ndarray, three: np.ndarray) -> Sample:
    """The pair with the median of three flows, valid where that stays in the frame."""
    median = np.clip(three, np.minimum(one, two), np.maximum(one, two))
    inside = stays_inside(median)
    return Sample(pair.name, pair.image1, pair.image2, median, inside if inside.any() else None)


def with_visible(preset: Predictor, pair: Sample) -> tuple[np.ndarray, np.ndarray]:
    """Its flow, and where that passes the forward-backward check."""
    both = preset.both(pair.image1, pair.image2)
    return np.asarray(both.flow12), np.asarray(both.visible1)


def reliable(reference: Sample, visible: np.ndarray, *flows: np.ndarray) -> np.ndarray:
    """The visible pixels at which no flow is far from the reference; all, if there is none."""
    found = reference.known1 & visible & np.all([length(one - reference.flow12) < AGREED for one in flows], 0)
    return found if found.any() else reference.known1


def distance(flow: np.ndarray, pair: Sample) -> float:
    """The EPE on a labelled pair."""
    return float(length(flow - pair.flow12)[pair.known1].mean())


def finite(error: float) -> float:
    """Flow that is not a number is behind everything."""
    return float(error) if math.isfinite(error) else math.inf


def kind_of(network: FlowNetwork) -> str:
    """All that decides its time."""
    return f"{network.description()}{list(network.children())}"


def as_users_call(network: FlowNetwork, fit: str, pair: Sample) -> FlowOf:
    """Its flow. DIS and presets go without tensors, and are warm: they keep their buffers from pair to pair."""
    if not isinstance(network, DISFlow | AtSpeed):
        return Predictor(network, fit)
    search = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)

    def dis(*images: np.ndarray) -> np.ndarray:
        return search.calc(*(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images), None)  # type: ignore[call-overload]

    flow_of: FlowOf = Predictor(network.network, speed=network.speed) if isinstance(network, AtSpeed) else dis
    flow_of(pair.image1, pair.image2)
    return flow_of
