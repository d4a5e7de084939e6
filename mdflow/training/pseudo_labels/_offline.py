"""Pseudo-labels that are made once for a turn, better than one pass of their teacher gives them."""

import time
from collections.abc import Iterator, Sequence
from itertools import count

import numpy as np
from torch import Tensor
from torch.utils.data import default_collate
from tqdm import trange

from mdflow.config import ConfidenceConfig, DistillConfig
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.batches import Batch
from mdflow.data.sample import Dataset, Sample, _Pairs
from mdflow.evaluation.examine import image_planes
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.inference.refiner.refinement import refine
from mdflow.networks.network import FlowNetwork
from mdflow.ops.selection import select
from mdflow.system import ranks
from mdflow.system.lanes import side_by_side
from mdflow.training._spread import Spread
from mdflow.training.pseudo_labels.confidence import reliable_mask
from mdflow.training.pseudo_labels.uncertainty import judged_loss

FEWEST = 4  # pairs that are labelled, however long it takes


class Labeller:
    """Labels up to `config.pairs` pairs that are `Spread` over a video, but not those at the places `held_out`.

    Of several ranks each labels its share of the pairs, and learns from that.
    """

    def __init__(self, video: Dataset, config: DistillConfig, held_out: Sequence[int] = ()) -> None:
        self.pairs, self.config = Spread(video, config.pairs, config.data.frame, held_out), config

    def __call__(self, networks: Sequence[FlowNetwork], most: int, seconds: float = np.inf) -> Dataset:
        """Pairs with masked flows both ways: up to `most`, and as many as can be made in `seconds`."""
        most = max(most // ranks.count(), FEWEST)
        predictors, end = [Predictor(network) for network in networks], time.monotonic() + seconds

        def unlabelled() -> Iterator[Sample]:
            for index in trange(min(most, len(self.pairs)), desc="pseudo-labels", disable=ranks.number() > 0 or None):
                if index >= FEWEST and time.monotonic() > end:
                    return
                yield self.pairs[index]

        return _Pairs(side_by_side(lambda pair: labelled(pair, predictors, self.config.confidence), unlabelled()))


def labelled(pair: Sample, predictors: Sequence[Predictor], confidence: ConfidenceConfig) -> Sample:
    """A pair with the networks' flow that fits best at each pixel, refined, and the confidence mask; both ways."""
    found = [predictor.both(pair.image1, pair.image2) for predictor in predictors]
    flow12 = best_flow(pair.image1, pair.image2, [np.asarray(one.flow12) for one in found])
    flow21 = best_flow(pair.image2, pair.image1, [np.asarray(one.flow21) for one in found])
    image1, image2 = image_tensor(pair.image1), image_tensor(pair.image2)
    forth, back = image_planes(flow12), image_planes(flow21)
    valid1 = reliable_mask(image1, image2, forth, back, confidence)[0, 0].numpy() > 0
    valid2 = reliable_mask(image2, image1, back, forth, confidence)[0, 0].numpy() > 0
    return Sample(pair.name, pair.image1, pair.image2, flow12=flow12, valid1=valid1, flow21=flow21, valid2=valid2)


def best_flow(image1: np.ndarray, image2: np.ndarray, flows: Sequence[np.ndarray]) -> np.ndarray:
    """Of flows (H,W,2) at each pixel the one along which the frames fit, after the variational refinement."""
    flow = flows[0]
    if len(flows) > 1:
        chosen = select(image_tensor(image1), image_tensor(image2), [image_planes(one) for one in flows])
        flow = chosen[0].permute(1, 2, 0).numpy()
    return refine(image1, image2, flow, points=2)


def hard_batches(labels: Dataset, config: DistillConfig, shift: int, start: int) -> Iterator[Batch]:
    """The endless stream of batches from step `start` on; `shift` is added to the seed."""
    views = HardViews(labels, config.augment.crop, config.seed)
    for step in count(start):
        first = (shift << 32) + step * config.batch_size
        yield default_collate([views[first + item] for item in ranks.share(config.batch_size)])


def label_terms(config: DistillConfig, network: FlowNetwork, batch: Batch) -> dict[str, Tensor]:
    """The loss of a step: the distance from the pseudo-labels, where the mask keeps them."""
    images, weight = (batch["image1"], batch["image2"]), batch["valid1"].float()
    return {"supervised": judged_loss(network, *images, batch["flow12"], weight, config.supervised)}
