"""Which of two networks is ahead, by evidence that needs no ground truth from the user."""

import hashlib
import time
from collections.abc import Mapping, Sequence
from statistics import geometric_mean

import numpy as np

from mdflow.config import RunConfig
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment.camera_motion import at_rest
from mdflow.data.batches import _Covering, _covering
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, Sample, _Pairs, spread
from mdflow.evaluation.examine import Examiner, errors_of, image_planes
from mdflow.evaluation.quality import label_free_scores
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.networks.dis import SMALLEST
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side

Figures = Mapping[str, float]

SCORE, WARPED, RENDERED = "score", "warped", "rendered"
SEED = 2_000_003  # of no training
EACH = 2  # warped frames, and rendered scenes, for each real pair
FLOOR = 0.05  # pixels added to an error, so that a pair which is nearly exact does not decide a geometric mean
SHORTER_SIDE = 544  # pixels: Sintel, KITTI and FlyingThings3D are validated as they are; 4K would take gigabytes
FORGETTING = 1.01  # times its start's error on the rendered scenes: what a result may have


class Validation:
    """Three figures of a network on `count` pairs of a video, shrunk to cover `size` (height, width); less is better.

    SCORE: the label-free score of the pairs. WARPED: the EPE on their frames under a known warp, with things pasted in.
    RENDERED: the EPE on synthetic scenes, which stand for all other video. EPEs are geometric means over pairs.
    """

    def __init__(self, video: Dataset, count: int, size: tuple[int, int]) -> None:
        size = max(size[0], 2 * SMALLEST), max(size[1], 2 * SMALLEST)
        self.pairs = _Pairs(_covering(pair, size) for pair in spread(video, count))
        views = HardViews(_Pairs(map(at_rest, self.pairs)), size, SEED)
        scenes = Synthetic(EACH * count, size, (0.5, size[1] / 10), SEED, hard=0.3, texture_count=EACH * count)
        self.labelled = {
            WARPED: [views.sample(number) for number in range(EACH * count)],
            RENDERED: spread(scenes, len(scenes)),
        }
        self.known: dict[bytes, dict[str, float]] = {}

    def __call__(self, network: FlowNetwork) -> dict[str, float]:
        """The figures of a network as it is now; the same weights are measured once."""
        digest = hashlib.sha256(str(network.description()).encode())
        for weights in network.state_dict().values():
            digest.update(weights.float().cpu().numpy().tobytes())
        if digest.digest() not in self.known:
            self.known[digest.digest()] = self._measure(network)
        return self.known[digest.digest()]

    def seconds_of(self, networks: Sequence[FlowNetwork]) -> float:
        """How long these take."""
        began = time.monotonic()
        for network in networks:
            self(network)
        return time.monotonic() - began

    def _measure(self, network: FlowNetwork) -> dict[str, float]:
        predictor = Predictor(network)

        def score(pair: Sample) -> float:
            both = predictor.both(pair.image1, pair.image2)
            images = image_tensor(pair.image1), image_tensor(pair.image2)
            flows = image_planes(np.asarray(both.flow12)), image_planes(np.asarray(both.flow21))
            return label_free_scores(*images, *flows)[SCORE]

        figures = {SCORE: float(np.mean(list(side_by_side(score, self.pairs))))}
        for name, pairs in self.labelled.items():
            errors = [error[pair.known1].mean() for pair, error in errors_of(network, pairs) if pair.known1.any()]
            figures[name] = float(np.exp(np.log(np.add(errors, FLOOR)).mean()) - FLOOR)
        return figures


def validated_size(config: RunConfig) -> tuple[int, int]:
    """What held-out frames are shrunk to cover."""
    least = 2 * SMALLEST if getattr(config, "minutes", None) or getattr(config, "offline", False) else SHORTER_SIDE
    return max(config.data.frame[0], least), max(config.data.frame[1], least)


def examiner_of(held_out: Dataset, config: RunConfig, by_labels: bool = False) -> Examiner:
    """What gives the curves and panels of a training while it runs."""
    return Examiner(_Covering(held_out, validated_size(config)), config.score_pairs, by_labels)


def ratio(figures: Figures, others: Figures) -> float:
    """One network's figures as a share of another's, in the geometric mean; infinite if they are not finite."""
    if not np.isfinite(list(figures.values())).all():
        return np.inf
    if not np.isfinite(list(others.values())).all():
        return 0.0
    return geometric_mean((figures[name] + FLOOR) / (others[name] + FLOOR) for name in (SCORE, WARPED, RENDERED))


def is_ahead(figures: Figures, others: Figures) -> bool:
    """Whether a network with these figures has something to teach one with the others."""
    return ratio(figures, others) < 1


def improves_on(figures: Figures, start: Figures) -> bool:
    """Whether trained weights are ahead of those that they started from, without having forgotten other scenes."""
    return is_ahead(figures, start) and not figures[RENDERED] > FORGETTING * start[RENDERED]
