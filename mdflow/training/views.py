"""Labelled footage as a network meets it in use: nearly whole frames at their own size, and through fine iterations.

Small crops of shrunk frames teach neither: fast things leave them, and the fine iterations do not run in training.
"""

import math
from collections.abc import Iterator
from itertools import count

import numpy as np
from torch import Tensor

from mdflow.config import AdaptConfig
from mdflow.data.batches import Batch, Cached, cut, either_way, label_planes, planes
from mdflow.data.collages import WithThings
from mdflow.data.sample import Dataset
from mdflow.data.synthetic import Synthetic
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import inside_frame
from mdflow.training.disagreement import Disputed, around
from mdflow.training.pseudo_labels.uncertainty import judged_loss

PIXELS = 480 * 1024  # of a frame, at most: larger footage is shrunk, or too few pairs would be seen
CLOSE = (128, 192)  # the part that goes through the fine iterations, which cost four times as much
ALONE = (192, 256)  # the same where no time goes to whole frames
WIDE = (320, 448)  # of the synthetic scenes among the whole frames
PARTS = ("image1", "image2", "flow12", "valid1")


def size_for(frame: tuple[int, int]) -> tuple[int, int]:
    """The size at which such frames are labelled and seen."""
    scale = min(math.sqrt(PIXELS / (frame[0] * frame[1])), 1)
    return round(scale * frame[0]), round(scale * frame[1])


def views(labels: Dataset, config: AdaptConfig, stride: int, start: int) -> Iterator[Batch]:
    """For each step from `start` on a "wide" and a "close" view, each of one pair: wide_image1 and so on.

    Some close views are of slow synthetic scenes: from labels alone the last tenth of a pixel would be lost.
    Some wide ones are of fast scenes, or the coarsest levels would expect the footage's motion in every large frame.
    """
    stride, close = math.lcm(stride, 64), CLOSE if config.wide else ALONE
    slow = Cached(Synthetic(96, close, (0.5, 6), config.seed, texture_count=32))
    scenes = Synthetic(40, WIDE, (2, 56), config.seed + 1, hard=0.3, texture_count=32)
    fast = WithThings(Cached(scenes), WIDE, config.seed)
    for number in count(start):
        rng = np.random.default_rng([config.seed, number, 11])
        batch: Batch = {}
        for name in ("wide", "close"):
            if isinstance(labels, Disputed) and rng.random() < config.focus:
                pair, place = labels.draw(rng)
            else:
                pair, place = either_way(labels[int(rng.integers(len(labels)))], rng), None
            # Never all of a frame: what always lies at the same place is learned by heart.
            height, width = (max((side - 1) // stride, 1) * stride for side in pair.image1.shape[:2])
            if name == "close":
                height, width = min(height, close[0]), min(width, close[1])
                if rng.random() < config.scenes / 2:
                    pair = either_way(slow[int(rng.integers(len(slow)))], rng)
                elif place is not None:
                    pair = around(pair, place, (height, width), rng)
            elif config.wide and rng.random() < config.scenes / 2:
                pair = fast[int(rng.integers(len(fast)))]
                height, width = min(height, WIDE[0]), min(width, WIDE[1])
            pair = cut(pair, (height, width), False, rng)
            parts = {"image1": planes(pair.image1), "image2": planes(pair.image2)} | label_planes(pair)
            batch |= {f"{name}_{part}": parts[part][None] for part in PARTS}
        yield batch


def view_losses(network: FlowNetwork, config: AdaptConfig, batch: Batch) -> dict[str, Tensor]:
    """The weighted distance from the labels in each view."""
    plain, terms = config.supervised.model_copy(update={"exponent": 1.0}), {}
    if config.wide:
        image1, image2, flow, known = (batch[f"wide_{part}"] for part in PARTS)
        terms["wide"] = config.wide * judged_loss(network, image1, image2, flow, known.float(), plain)
    # Of other networks the fine iterations would take most of the time.
    if config.close and isinstance(network, FastFlowNet):
        image1, image2, flow, known = (batch[f"close_{part}"] for part in PARTS)
        last = config.supervised.model_copy(update={"gamma": 0.5, "level_weights": ()})
        weight = known * inside_frame(flow)
        terms["close"] = config.close * judged_loss(network.eval(), image1, image2, flow, weight, last)
        network.train()
    return terms
