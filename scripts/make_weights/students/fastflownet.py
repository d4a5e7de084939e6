"""The default's FastFlowNet: the shipped one, trained further on rendered drives, and then on all kinds of video."""

import math
from itertools import islice
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.data.batches import Batch
from mdflow.networks.modes import for_training
from mdflow.networks.sizes import set_size
from mdflow.ops.geometry import enlarge
from scripts.make_weights.students import Stage
from scripts.make_weights.students.all_video import STRIDE, all_video
from scripts.make_weights.students.descent import Losses, descend, soap
from scripts.make_weights.students.drives import Drives, flow_loss
from scripts.make_weights.students.pairs import batches

LEVEL_WEIGHTS = 0.05, 0.1, 0.2, 0.5, 1.0  # from the coarsest level to the finest
ALL_VIDEO_WEIGHTS = 0.05, 0.15, 0.4, 1.25, 0.8  # the same for all video
WITH_FINEST = 0.4  # share of its samples that pass the finest decoder, which takes half of a step's time
DRIVE_WEIGHT = 1.6  # of a drive among its samples: blank scenes that stand still make it forget the road
SMALL, LARGE = (45_000, 130_000), (130_000, 330_000)  # pixels of the frames as the network sees them
SMALL_CROP, LARGE_CROP = 90_000, 180_000


def sample_loss(network: Any, batch: Batch) -> Tensor:
    """The errors of all levels. The root keeps a fast sample from deciding a step."""
    flows = network(batch["image1"], batch["image2"])
    errors = [weight * flow_loss(flow, batch) for weight, flow in zip(LEVEL_WEIGHTS, flows, strict=False)]
    return (torch.stack(errors).sum() + 0.5).sqrt()


def all_video_loss(network: Any, batch: Batch, finest_decoder: bool) -> Tensor:
    """As `sample_loss`, with or without the finest decoder. Level 3 counts most, and is judged on the finest cells."""
    levels = islice(network.decode(*network.encode_pair(batch["image1"], batch["image2"]), None), 4 + finest_decoder)
    flows = [flow * (network.div_flow / 2**level) for level, flow in levels]
    flows[3] = enlarge(2 * flows[3], 2)
    errors = [weight * flow_loss(flow, batch) for weight, flow in zip(ALL_VIDEO_WEIGHTS, flows, strict=False)]
    return (torch.stack(errors).sum() + 0.5).sqrt()


def for_shrunk_frames(network: Any) -> None:
    """Let the network train on frames as it sees them after shrinking, whose sides are multiples of STRIDE."""
    set_size(network, {"shrink": 2, "fine_iterations": 0})
    for_training(network).stride, network.border = STRIDE, "replicate"
    network.options["border"] = network.border


def train_all_video(network: Any, stage: Stage) -> None:
    """All weights, without a head. Each step has drives, general scenes or real video, and a blank scene."""
    set_size(network, {"head": False})
    for_shrunk_frames(network)
    network.preprocessing = network.options["preprocessing"] = "each"
    steps, rng = all_video(stage), np.random.default_rng([stage.seed, 4])

    def losses() -> Losses:
        samples = next(steps)
        finest = rng.choice(list(samples), math.ceil(WITH_FINEST * len(samples)), replace=False)
        found = {name: all_video_loss(network, one, name in finest) for name, one in samples.items()}
        return {name: DRIVE_WEIGHT * loss if "drive" in name else loss for name, loss in found.items()}

    descend(losses, [soap(network)], stage)


def train_roads(network: Any, stage: Stage) -> None:
    """All weights. A step has a large and a small frame of a drive, and a third sample that may be a general scene."""
    for_shrunk_frames(network)
    drives, others = Drives(stage, reuse=5), batches(stage, 1, synthetic=0.7)

    def drive(pixels: tuple[int, int], most: int) -> Batch:
        return drives.pair().scaled(pixels, drives.rng).batch(most, STRIDE, drives.rng)

    def losses() -> Losses:
        is_drive = drives.rng.random() >= stage.synthetic
        samples = {
            "large": drive(LARGE, LARGE_CROP),
            "small": drive(SMALL, SMALL_CROP),
            "third": drive(SMALL, SMALL_CROP) if is_drive else next(others),
        }
        return {name: sample_loss(network, batch) for name, batch in samples.items()}

    descend(losses, [soap(network)], stage)
