"""Training with labels: a network's own published recipe, or the synthetic set's exact flow."""

from functools import partial

import torch
from torch import Tensor, nn

from mdflow.config import AugmentConfig, SuperviseConfig, SupervisedConfig
from mdflow.data.augment.copy_paste import collage_batches
from mdflow.data.batches import Batch, Covering, batches
from mdflow.data.sample import Dataset
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.validation import validated_size
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import as_flow_network
from mdflow.ops.geometry import inside_frame
from mdflow.training.augment import draw_geometry, erase
from mdflow.training.loop import train
from mdflow.training.pseudo_labels.uncertainty import judged_loss
from mdflow.training.runs.folder import RunFolder


def supervised_step(network: FlowNetwork, config: SuperviseConfig, batch: Batch) -> dict:
    """The loss of the augmented batch against its labels, augmented alike."""
    if config.freeze_batch_norm:
        freeze_batch_norm(network)
    if config.collages:
        images, weight = (batch["image1"], batch["image2"]), batch["valid1"].float()
        return {"supervised": judged_loss(network, *images, batch["flow12"], weight, config.loss)}
    return {"supervised": labelled_loss(network, batch, config.augment, config.loss)}


def labelled_loss(
    network: FlowNetwork, batch: Batch, augment: AugmentConfig, loss: SupervisedConfig, leaving: Tensor | None = None
) -> Tensor:
    """Distance of the network's flows of an augmented batch from its labels, augmented alike.

    leaving (B,1,1,1): how much the pixels of each pair count that leave the crop; none: as all others.
    """
    image1, image2 = batch["coloured1"], batch["coloured2"]
    geometry = draw_geometry(len(image1), image1.shape[-2:], augment, image1.device)
    target = geometry.flow12(batch["flow12"])
    weight = geometry.mask1(batch["valid1"])
    if leaving is not None:
        weight = weight * torch.where(inside_frame(target) > 0, 1, leaving)
    seen2 = erase(geometry.image2(image2), augment)
    return judged_loss(network, geometry.image1(image1), seen2, target, weight, loss)


def freeze_batch_norm(network: nn.Module) -> None:
    """Let batch normalisation use its running statistics and leave them as they are, until network.train()."""
    for module in network.modules():
        if isinstance(module, nn.BatchNorm2d):
            module.eval()


def run(config: SuperviseConfig, network: nn.Module, dataset: Dataset, held_out: Dataset, folder: RunFolder) -> None:
    """Train `network` in place on `dataset`, judged on `held_out`, both with labels."""
    learner = as_flow_network(network)
    train(
        learner=learner,
        step=lambda batch, progress: supervised_step(learner, config, batch),
        stream=partial(collage_batches if config.collages else partial(batches, labels=True), dataset, config),
        examine=Examiner(Covering(held_out, validated_size(config, learner)), config.score_pairs, by_labels=True),
        config=config,
        steps=config.steps,
        folder=folder,
        stage="supervise",
    )
