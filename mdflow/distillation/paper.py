"""The steps of `distill --recipe paper`, each of which labels, masks and augments its own batch."""

from functools import partial
from typing import Any

import torch
from torch import Tensor

from mdflow.config import DistillConfig, only_in
from mdflow.data.augment.geometry import cropped
from mdflow.data.batches import Batch
from mdflow.distillation.multi_frame import hidden_labels
from mdflow.distillation.turn import Turn
from mdflow.labels.confidence import reliable_mask
from mdflow.networks.modes import fewer_iterations
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import for_shrunk_frames
from mdflow.ops.occlusion import visible_inside
from mdflow.system.settings import flat
from mdflow.training.pretrain import cut_coloured, cut_crops
from mdflow.training.pseudo_labels.imitation import imitation_loss, pseudo_labels
from mdflow.training.pseudo_labels.uncertainty import sureness
from mdflow.training.runs.history import KEPT_SHARE
from mdflow.training.supervise import freeze_batch_norm
from mdflow.training.unsupervised import unsupervised_loss


def paper_step(
    turn: Turn, source: FlowNetwork, learner: FlowNetwork, config: DistillConfig, batch: Batch, progress: float
) -> dict[str, Tensor]:
    """The step of a turn. The batch's frames are shrunk already."""
    if turn.frozen_norm:
        freeze_batch_norm(learner)
    teach = teach_teacher if turn.photometric else teach_student
    with fewer_iterations(learner, turn.most_iterations()):
        return teach(for_shrunk_frames(source, config.data.resize), learner, config, batch, progress)


def teach_student(
    teacher: FlowNetwork, student: FlowNetwork, config: DistillConfig, batch: Batch, progress: float
) -> dict[str, Tensor]:
    """Stage 2: the student sees only augmented frames, and only the teacher's reliable labels.

    With config.multi_frame also labels of what the next frame hides, from the frame before (SMURF).
    """
    image1, image2 = batch["image1"], batch["image2"]
    flow12, flow21 = pseudo_labels(teacher, image1, image2)
    weight1 = reliable_mask(image1, image2, flow12, flow21, config.confidence)
    weight2 = reliable_mask(image2, image1, flow21, flow12, config.confidence)
    if config.multi_frame:
        visible1 = visible_inside(flow12, flow21)
        seen_before = hidden_labels(teacher, batch["image0"], image1, flow12, visible1, batch["known0"])
        flow12 = torch.where(seen_before[1] > 0, seen_before[0], flow12)
        weight1 = torch.maximum(weight1, config.multi_frame * seen_before[1])
    coloured = (batch["coloured1"], batch["coloured2"])
    labels, weights = (flow12, flow21), (weight1, weight2)
    loss = imitation_loss(student, coloured, labels, weights, batch, config.augment, config.supervised)
    return {"supervised": loss, KEPT_SHARE: weight1.mean()}


def teach_teacher(
    student: FlowNetwork, teacher: FlowNetwork, config: DistillConfig, batch: Batch, progress: float
) -> dict[str, Tensor]:
    """Stage 3: the light network learns from the student's labels and, on the clean frames, without labels.

    The labels are masked by the light network's own current occlusion, and if asked for weighted by how sure the
    student is of them (U2Flow). The second term is the paper's multi-target learning: it is what gave its best result.
    """
    crops, cut = cut_crops(batch, config.augment), partial(cropped, batch=batch, config=config.augment)
    labels12, labels21 = pseudo_labels(student, batch["image1"], batch["image2"])
    labels = (cut(labels12), cut(labels21))
    flows12, flows21 = teacher.both_directions(crops.image1, crops.image2)
    terms, weights = unsupervised_loss(crops, flows12, flows21, config.loss, progress, teacher.stepwise)
    terms = {name: config.unsupervised * value for name, value in terms.items()} if config.unsupervised else {}
    if config.confidence.deviation is not None:
        sure1, sure2 = sureness(student, batch["image1"], batch["image2"], config.confidence.deviation)
        weights = (weights[0] * cut(sure1), weights[1] * cut(sure2))
    judged = config.supervised.model_copy(update={"uncertainty": 0.0})  # the student alone foretells its error
    coloured = cut_coloured(batch, config.augment)
    supervised = imitation_loss(teacher, coloured, labels, weights, batch, config.augment, judged)
    return terms | {"supervised": config.labels * supervised, KEPT_SHARE: weights[0].mean()}


def without_effect(config: DistillConfig) -> dict[str, Any]:
    """The settings that only these steps read and that an offline config has changed, with their defaults."""
    usual, own = (flat(one.model_dump()) for one in (DistillConfig(), config))
    return {key: usual[key] for key in only_in("paper") if config.offline and own[key] != usual[key]}


def unread_by(turn: Turn) -> tuple[str, ...]:
    """The settings that a turn has, but that its step does not read."""
    mask = (f"confidence.{key}" for key in ("occlusion", "threshold", "quantile", "soft"))
    return (*mask, "multi_frame", "supervised.uncertainty") if turn.photometric else ("confidence.deviation",)
