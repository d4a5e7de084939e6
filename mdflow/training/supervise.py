"""Training with labels: a network's own published recipe, or the synthetic set's exact flow."""

from functools import partial

from torch import nn

from mdflow.config import SuperviseConfig
from mdflow.data.augment.copy_paste import collage_batches
from mdflow.data.batches import Batch, Covering, batches
from mdflow.data.sample import Dataset
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.validation import validated_size
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import as_flow_network
from mdflow.training.augment import draw_geometry, erase
from mdflow.training.loop import train
from mdflow.training.pseudo_labels.uncertainty import judged_loss
from mdflow.training.runs.folder import RunFolder


def supervised_step(network: FlowNetwork, config: SuperviseConfig, batch: Batch) -> dict:
    """The loss of the augmented batch against its labels, augmented alike."""
    if config.freeze_batch_norm:
        freeze_batch_norm(network)
    if config.collages:  # which the loader has augmented
        images, target, weight = (batch["image1"], batch["image2"]), batch["flow12"], batch["valid1"].float()
    else:
        image1, image2 = batch["coloured1"], batch["coloured2"]
        geometry = draw_geometry(len(image1), image1.shape[-2:], config.augment, image1.device)
        images = geometry.image1(image1), erase(geometry.image2(image2), config.augment)
        target, weight = geometry.flow12(batch["flow12"]), geometry.mask1(batch["valid1"])
    return {"supervised": judged_loss(network, *images, target, weight, config.loss)}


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
