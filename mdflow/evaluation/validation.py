"""Validation without ground truth: whether weights are trained, and the curves of a training."""

import copy
import hashlib
import math
import tempfile
import zlib
from collections.abc import Mapping
from pathlib import Path

import numpy as np

from mdflow.config import RunConfig
from mdflow.data.batches import Covering
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, spread
from mdflow.evaluation.examine import PANEL_ROWS, Examination, Examiner
from mdflow.evaluation.ratios import mean_distance
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.dis import SMALLEST
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import binning_of, for_shrunk_frames, size_of

Figures = Mapping[str, float]

SHORTER_SIDE = 544  # pixels: Sintel, KITTI and FlyingThings3D are validated as they are; 4K would take gigabytes
FEWEST_PIXELS = 400_000  # of all held-out pairs together, which even the shortest training may validate on
SEED = 2_000_003  # of no training
WELL_TRAINED = 0.8  # times DIS's error on rendered scenes: below it the full learning rate does more harm than good


def predictor_of(network: FlowNetwork) -> Predictor:
    """The predictor of a network, or of the preset that it wraps.

    A network that is trained for a preset runs from its file as users run it, in the core, also if it learns on a GPU.
    """
    if not getattr(network, "_trained_for", None):
        return network.predictor() if isinstance(network, AtSpeed) else Predictor(network)
    with tempfile.TemporaryDirectory() as folder:
        save_network(file := Path(folder, "result.safetensors"), network)
        return Predictor(checkpoint=file)


def digest_of(network: FlowNetwork) -> bytes:
    """A hash of all that decides a network's or a preset's flow."""
    if isinstance(network, AtSpeed):
        return network.speed.encode()
    digest = hashlib.sha256(f"{network.description()}{getattr(network, '_trained_for', None)}".encode())
    for weights in network.state_dict().values():
        digest.update(zlib.crc32(weights.float().cpu().numpy().tobytes()).to_bytes(4))  # SHA-256 of all is slow
    return digest.digest()


def is_well_trained(network: FlowNetwork) -> bool:
    """Whether weights of unknown origin are well ahead of DIS on a few small rendered scenes."""
    scenes = spread(Synthetic(6, (128, 192), (2.0, 20.0), SEED, hard=0.3, texture_count=6), 6)
    ways = Predictor(for_shrunk_frames(copy.deepcopy(network))), Predictor(create("dis"))
    own, dis = (mean_distance([np.asarray(way(one.image1, one.image2)) for one in scenes], scenes) for way in ways)
    return own < WELL_TRAINED * dis


def validated_size(config: RunConfig, network: FlowNetwork | None = None) -> tuple[int, int]:
    """What held-out frames are shrunk to cover for curves and panels; larger for a network that shrinks them itself."""
    least = 2 * SMALLEST if getattr(config, "minutes", None) or getattr(config, "offline", False) else SHORTER_SIDE
    shrink = size_of(network).get("shrink", 1) * binning_of(network) if network is not None else 1
    return shrink * max(config.data.frame[0], least), shrink * max(config.data.frame[1], least)


def affordable_pixels(config: RunConfig) -> int:
    """How many held-out pixels a training by steps validates on at most: as many as it learns from."""
    return max(config.steps * config.batch_size * math.prod(config.augment.crop), FEWEST_PIXELS)


class OnShrunkFrames(Examiner):
    """An examiner whose frames may be smaller than the video's."""

    def __call__(self, network: FlowNetwork) -> Examination:
        return super().__call__(for_shrunk_frames(network))


def examiner_of(held_out: Dataset, config: RunConfig) -> Examiner:
    """What gives the curves and panels of a training without labels; by the clock, of the panel's pairs alone."""
    pairs = min(config.score_pairs, PANEL_ROWS) if getattr(config, "minutes", None) else config.score_pairs
    return OnShrunkFrames(Covering(held_out, validated_size(config)), pairs)
