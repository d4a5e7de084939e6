"""The stages that a pair's pseudo-labels pass, in training and in validation.

A stage takes a `LabelledPair` and gives one, and several threads may call it at once. For each direction in
`pair.labels`, `labels.replaced` sets labels with their `Origin`, and `labels.without` drops some. Training learns the
added labels and validation completes its reference with them, but the mask and the photometric loss leave them alone.

With any stage, a drive's frames of up to 720p are labelled whole, and `pair.images` has the frames around the
pair. Validation has only the forward labels, and no frame behind the pair.
"""

from collections.abc import Iterable
from functools import partial

import numpy as np

from mdflow.config import DistillConfig
from mdflow.kernels.core_library import has_core
from mdflow.labels.default_flow import WithDefault
from mdflow.labels.drives.frame_before import from_frame_before
from mdflow.labels.drives.ground import from_ground, with_still_bonnet
from mdflow.labels.drives.travel import Survey, with_ego_motion
from mdflow.labels.labels import LabelledPair, Origin, Stage
from mdflow.ops.arrays import stays_inside


def stages_of(config: DistillConfig, camera: str, survey: Survey | None) -> list[Stage]:
    """The stages of a turn with this config and `camera`, in their order. The confidence mask comes behind them.

    Without a `survey` the ground is not known, and only the frame before completes a travelling camera's labels.
    The default preset corrects the labels that are left, if the run may use the refiner. Before the ground plane it
    would hide the standing road behind its own rough one, which the plane does not replace.
    """
    stages: list[Stage] = []
    completes = config.complete_labels and not config.label_folder
    if completes and camera == "travels":
        if survey:
            stages += [partial(with_ego_motion, survey)]
        stages += [from_frame_before, from_ground, with_still_bonnet]
    if completes and config.refiner and config.reference_flow is True and has_core():
        stages += [WithDefault()]
    return stages


def with_leaving_flow(pair: LabelledPair) -> LabelledPair:
    """The only stage behind a strong network. It keeps the flow that leaves the frame, which the mask cannot check.

    A network learns that flow only from labels, at the edge of every pan.
    """
    for direction, labels in pair.labels.items():
        leaves = ~stays_inside(labels.flow) & np.isfinite(labels.flow).all(2)
        pair = pair.with_labels(direction, labels.replaced(leaves, labels.flow, Origin.UNCHECKED))
    return pair


def through(stages: Iterable[Stage], pair: LabelledPair) -> LabelledPair:
    """The pair after each of the stages."""
    for stage in stages:
        pair = stage(pair)
    return pair
