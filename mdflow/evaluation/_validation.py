"""The validator of `pretrain`, `distill` and `adapt`: figures that need no ground truth, and the rule for "better"."""

import copy
import hashlib
import math
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Self

import numpy as np

from mdflow.config import RunConfig
from mdflow.data.batches import _Covering, _covering
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, Sample, _Pairs, spread
from mdflow.evaluation import _five_frames, _two_frames
from mdflow.evaluation._five_frames import DRIFT, PHOTOMETRIC
from mdflow.evaluation._label_quality import RefinedFlow, is_clearly_worse, quality_of
from mdflow.evaluation._reference import FLOOR, REFERENCE, mean_error, with_reference
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.examine import Examiner
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.dis import SMALLEST
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks

Figures = Mapping[str, float]

SHORTER_SIDE = 544  # pixels: Sintel, KITTI and FlyingThings3D are validated as they are; 4K would take gigabytes
AS_GOOD = 1.01  # times a figure that must not rise
WELL_TRAINED = 0.8  # times DIS's error on rendered scenes: below it the full learning rate does more harm than good


@dataclass(frozen=True)
class Better:
    """The product of the `figures`, each plus `floor`, is below `share` of the other's, and none of `guarded` rose."""

    figures: tuple[str, ...]
    floor: float = 0.0
    share: float = 1.0
    guarded: tuple[str, ...] = ()

    def __call__(self, own: Figures, other: Figures) -> bool:
        """Whether the weights with the first figures are better."""
        rose = any(own[name] > AS_GOOD * other[name] for name in self.guarded)
        return self._product(own) < self.share * self._product(other) and not rose

    def ratio(self, own: Figures, other: Figures) -> float:
        """The first figures as a share of the others, in the geometric mean."""
        return (self._product(own) / self._product(other)) ** (1 / len(self.figures))

    def _product(self, found: Figures) -> float:
        product = math.prod(found[name] + self.floor for name in self.figures)
        return product if math.isfinite(product) else math.inf


# Of networks. The other figures on pairs are only reported: they often rise while the true error falls.
is_ahead = Better((REFERENCE,), FLOOR)
# Of refiners: weights that gain less are often worse in truth, and bad flow can be very good at one of the two figures.
is_clear_gain = Better((DRIFT, PHOTOMETRIC), share=0.9, guarded=(DRIFT, PHOTOMETRIC))
# Trained weights against their mean with the start: neither figure sees the motion boundaries that training blurs.
beats_halfway = Better((DRIFT, PHOTOMETRIC), share=0.93)


class Validation:
    """The figures of a network or a preset on held-out video; less is better. Its `pairs` are for pictures."""

    def __init__(self, pairs: Dataset, measure: Callable[[Predictor], dict[str, float]]) -> None:
        self.pairs, self.measure = pairs, measure
        self.references: list[Sample] = []
        self.by_preset: list[Sample] = []  # the references before `improve`
        self.errors: dict[bytes, float] = {}
        self.label_errors: dict[bytes, float] = {}
        self.known: dict[bytes, dict[str, float]] = {}

    @classmethod
    def on_pairs(cls, video: Dataset, count: int, size: tuple[int, int]) -> Self:
        """REFERENCE, by the default preset, on `count` pairs of any data set, at their `labelled_size`.

        Also SCORE, WARPED and RENDERED, at `size` (height, width).
        """
        size = max(size[0], 2 * SMALLEST), max(size[1], 2 * SMALLEST)
        large = spread(_Covering(video, labelled_size(size)), count)
        pairs = _Pairs(_covering(pair, size) for pair in large)
        labelled = _two_frames.with_exact_flow(pairs, count, size)
        whole = cls(pairs, partial(_two_frames.figures_on, pairs=pairs, labelled=labelled))
        whole.references = whole.by_preset = ranks._divided(partial(with_reference, Predictor(speed="balanced")), large)
        return whole

    @classmethod
    def on_windows(cls, names: Sequence[str], windows: Sequence[np.ndarray]) -> Self:
        """DRIFT and PHOTOMETRIC, of five frames (5,H,W,3) each: on two, a flow that matches the noise would win."""
        pairs = _Pairs(Sample(name, *frames[:2]) for name, frames in zip(names, windows, strict=True))
        return cls(pairs, partial(_five_frames.figures_on, windows=windows))

    def improve(self, networks: Sequence[FlowNetwork], refiner: bool) -> None:
        """Let pseudo-labels outvote the preset in the reference: the first that are not clearly worse than the best."""
        found = {digest_of(one): quality_of(RefinedFlow(one, refiner), self.by_preset) for one in networks}
        self.label_errors |= {digest: quality.error for digest, quality in found.items()}
        least = min(*self.label_errors.values(), mean_error(Predictor(speed="balanced"), self.by_preset))
        if good := [quality for quality in found.values() if not is_clearly_worse(quality.error, least)]:
            self.references, self.errors, self.known = good[0].references, {}, {}

    def label_error(self, network: FlowNetwork, refiner: bool) -> float:
        """The estimated error of a network's pseudo-labels, in pixels."""
        if ranks.any_of((digest := digest_of(network)) not in self.label_errors):
            self.label_errors[digest] = mean_error(RefinedFlow(network, refiner), self.by_preset)
        return self.label_errors[digest]

    def deciding(self, network: FlowNetwork) -> dict[str, float]:
        """REFERENCE alone, in a fraction of the time of all figures."""
        if ranks.any_of((digest := digest_of(network)) not in self.errors):
            self.errors[digest] = mean_error(Predictor(network), self.references)
        return {REFERENCE: self.errors[digest]}

    def __call__(self, network: FlowNetwork) -> dict[str, float]:
        """The figures of the weights as they are now; the same weights are measured once, by all ranks together."""
        if ranks.any_of((digest := digest_of(network)) not in self.known):
            bare, speed = (network.network, network.speed) if isinstance(network, AtSpeed) else (network, None)
            deciding = self.deciding(network) if self.references else {}
            self.known[digest] = self.measure(Predictor(bare, speed=speed)) | deciding
        return self.known[digest]

    def seconds_of(self, networks: Sequence[FlowNetwork]) -> float:
        """How long these take."""
        began = time.monotonic()
        for network in networks:
            self(network)
        return time.monotonic() - began


def digest_of(network: FlowNetwork) -> bytes:
    """A hash of all that decides a network's or a preset's flow."""
    network, speed = (network.network, network.speed) if isinstance(network, AtSpeed) else (network, None)
    digest = hashlib.sha256(f"{network.description()}{speed}".encode())
    for weights in network.state_dict().values():
        digest.update(weights.float().cpu().numpy().tobytes())
    for steps in network._refiners.values():
        digest.update(b"".join(step.tobytes() for step in steps.values()))
    return digest.digest()


def is_well_trained(network: FlowNetwork) -> bool:
    """Whether weights of unknown origin are well ahead of DIS on a few small rendered scenes."""
    scenes = spread(Synthetic(6, (128, 192), (2.0, 20.0), _two_frames.SEED, hard=0.3, texture_count=6), 6)
    own, dis = (mean_error(Predictor(one), scenes) for one in (copy.deepcopy(network), create("dis")))
    return own < WELL_TRAINED * dis


def labelled_size(frame: tuple[int, int]) -> tuple[int, int]:
    """What larger frames are shrunk to cover for pseudo-labels and reference flow: the refiner's network sees half."""
    return 2 * frame[0], 2 * frame[1]


def validated_size(config: RunConfig) -> tuple[int, int]:
    """What held-out frames are shrunk to cover for curves and panels."""
    least = 2 * SMALLEST if getattr(config, "minutes", None) or getattr(config, "offline", False) else SHORTER_SIDE
    return max(config.data.frame[0], least), max(config.data.frame[1], least)


def examiner_of(held_out: Dataset, config: RunConfig, by_labels: bool = False) -> Examiner:
    """What gives the curves and panels of a training while it runs."""
    return Examiner(_Covering(held_out, validated_size(config)), config.score_pairs, by_labels)
