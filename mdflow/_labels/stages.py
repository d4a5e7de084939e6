"""The stages that a pair's pseudo-labels pass, in training and in validation."""

from collections.abc import Iterable
from functools import partial

import torch

from mdflow._labels.frame_before import from_frame_before
from mdflow._labels.ground import from_ground, with_still_bonnet
from mdflow._labels.labels import LabelledPair, Stage
from mdflow._labels.mask import masked
from mdflow._labels.travel import Travel, with_ego_motion
from mdflow.config import DistillConfig


def stages_of(config: DistillConfig, camera: str, travel: Travel | None, device: torch.device) -> list[Stage]:
    """The stages of a turn with this config and `camera`, in their order. The confidence mask is always the last.

    Without `travel` the ground is not known, and only the frame before completes a travelling camera's labels.
    """
    stages: list[Stage] = []
    if config.complete_labels and camera == "travels" and not config.label_folder:
        stages += [partial(with_ego_motion, travel)] if travel else []
        stages += [from_frame_before]
        stages += [partial(from_ground, travel), partial(with_still_bonnet, travel)] if travel else []
    return [*stages, partial(masked, config.confidence, device)]


def through(stages: Iterable[Stage], pair: LabelledPair) -> LabelledPair:
    """The pair after each of the stages."""
    for stage in stages:
        pair = stage(pair)
    return pair
