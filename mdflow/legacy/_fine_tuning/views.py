"""Labelled footage as a network meets it in use: nearly whole frames at their own size, and through fine iterations.

Small crops of shrunk frames teach neither: fast things leave them, and the fine iterations do not run in training.
"""

import math
from collections.abc import Iterator
from itertools import count

import numpy as np
import torch
from torch import Tensor

from mdflow.config import AdaptConfig
from mdflow.data.augment.camera_motion import at_rest, filmed, is_steady, shaken
from mdflow.data.augment.self_warp import restaged
from mdflow.data.batches import Batch, Cached, cut, either_way, label_planes, planes
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, Sample
from mdflow.legacy._fine_tuning.freezing import rests_but_for_detail
from mdflow.legacy._fine_tuning.hard_examples import Disputed, around
from mdflow.legacy._fine_tuning.windows import Coarse, fair
from mdflow.networks._modes import for_training
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import inside_frame
from mdflow.ops.losses import supervised_loss
from mdflow.training.pseudo_labels.uncertainty import judged_loss

PIXELS = 480 * 1024  # of a frame, at most: larger footage is shrunk, or too few pairs would be seen
CLOSE = (128, 192)  # the part that goes through the fine iterations, which cost four times as much
ALONE = (192, 256)  # the same where no time goes to whole frames
WIDE = (320, 448)  # unused here; programs of earlier releases may import it
PARTS = ("image1", "image2", "flow12", "valid1")


def size_for(frame: tuple[int, int]) -> tuple[int, int]:
    """The size at which such frames are labelled and seen."""
    scale = min(math.sqrt(PIXELS / (frame[0] * frame[1])), 1)
    return round(scale * frame[0]), round(scale * frame[1])


def views(labels: Dataset, config: AdaptConfig, stride: int, start: int) -> Iterator[Batch]:
    """For each step from `start` on a "wide" and a "close" view, each of one pair: wide_image1 and so on.

    Some close views are of slow synthetic scenes, and some views of one frame that a camera moves: from labels alone
    the last tenth of a pixel would be lost.
    """
    stride, close = math.lcm(stride, 64), CLOSE if config.wide else ALONE
    slow = Cached(Synthetic(96, close, (0.5, 6), config.seed, texture_count=32))
    shaking = is_steady(labels) * config.shaken / (1 if config.wide else 2)  # of small views less is learned by heart
    moving = 0 if shaking else config.moved
    for number in count(start):
        rng = np.random.default_rng([config.seed, number, 11])
        rendered = rng.random() < config.scenes / 2
        wide, place = drawn(labels, config.focus, rng)
        # Never all of a frame: what always lies at the same place is learned by heart.
        height, width = (max((side - 1) // stride, 1) * stride for side in wide.image1.shape[:2])
        size = min(height, close[0]), min(width, close[1])
        part = wide if place is None else around(wide, place, size, rng)
        if rendered:
            part = either_way(slow[int(rng.integers(len(slow)))], rng)
        moved = rng.random() < moving and not rendered
        if moved:
            part = filmed(at_rest(part), rng)
        if rng.random() < moving / 2 and config.wide:
            wide = filmed(at_rest(wide), rng)
        if shaking and rng.random() < shaking:  # the one that is learned: windows of a wide view stand for a close one
            wide, part = (shaken(wide, rng), part) if config.wide else (wide, shaken(part, rng))
        overview = not config.wide and config.overview > 0 and rng.random() < config.overview
        wide = cut(shaken(wide, rng) if overview else wide, (height, width), False, rng)
        if config.wide and rng.random() < config.exact:
            wide = restaged(wide, rng)
        flags = {"own": torch.tensor(not (rendered or moved)), "overview": torch.tensor(overview)}
        yield named("wide", wide) | named("close", cut(part, size, False, rng)) | flags


def drawn(labels: Dataset, focus: float, rng: np.random.Generator) -> tuple[Sample, np.ndarray | None]:
    """Any pair, or with the chance `focus` a disputed one and a place in it."""
    if not isinstance(labels, Disputed):
        return either_way(labels[int(rng.integers(len(labels)))], rng), None
    return labels.draw(rng) if rng.random() < focus else (labels[int(rng.integers(len(labels)))], None)


def named(view: str, pair: Sample) -> Batch:
    """A batch of one pair, under a view's name."""
    parts = {"image1": planes(pair.image1), "image2": planes(pair.image2)} | label_planes(pair)
    return {f"{view}_{part}": parts[part][None] for part in PARTS}


def view_losses(network: FlowNetwork, config: AdaptConfig, batch: Batch, detail: bool = True) -> dict[str, Tensor]:
    """The weighted distance from the labels in each view; without `detail` of a FastFlowNet's coarse levels alone.

    Windows of the wide view stand for a close one of the footage.
    """
    plain, terms = config.supervised.model_copy(update={"exponent": 1.0}), {}
    last = config.supervised.model_copy(update={"level_weights": ()})
    if config.wide:
        image1, image2, flow, known = (batch[f"wide_{part}"].float() for part in PARTS)
        if network.windowed and (config.close or not detail) and not plain.level_weights:
            coarse = Coarse(network, image1, image2)
            terms["wide"] = config.wide * supervised_loss(coarse.flows, flow, known, plain)
            if detail and batch.get("own"):
                first, second = coarse.windows(flow, known, config.focus > 0)
                weight = first.cut(known) * fair(flow, first, second)
                close = supervised_loss(coarse.finish(first, second), first.cut(flow), weight, last)
                return terms | {"close": config.close * close}
        else:
            terms["wide"] = config.wide * judged_loss(network, image1, image2, flow, known, plain)
    elif batch.get("overview") and network.windowed and not rests_but_for_detail(network):
        image1, image2, flow, known = (batch[f"wide_{part}"].float() for part in PARTS)
        terms["wide"] = supervised_loss(Coarse(network, image1, image2).flows, flow, known, plain)
    # Of other networks the fine iterations would take most of the time.
    if detail and config.close and network.windowed:
        image1, image2, flow, known = (batch[f"close_{part}"] for part in PARTS)
        weight = known * inside_frame(flow)
        terms["close"] = config.close * judged_loss(network.eval(), image1, image2, flow, weight, last)
        for_training(network)
    return terms
